package costs

import (
	"os"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/internal/prng"
	"lockstep/internal/sample"
	"lockstep/node"
)

const (
	// A large table has so many times the usual rows.
	growth = 10
	// Work may grow by unrelatedFactor, or by relatedFactor if it concerns all rows.
	unrelatedFactor = 2
	relatedFactor   = unrelatedFactor * growth
	// A row keeps at most so many bytes of memory, unless its table says otherwise.
	usualRowBytes = 2 * kib
	// A job runs shortRuns times, or once if it is long. While it exceeds a bound, that is repeated up to mostTries times.
	shortRuns = 2
	mostTries = 5
	// CI tries one table in sampledTables, with one job in sampledJobs.
	sampledTables = 6
	sampledJobs   = 10
)

// knownGrowth are the pairs of table and job that an earlier release has failed, and that counts can show.
var knownGrowth = regexp.MustCompile(`^(` + strings.Join([]string{
	`FIFO topics: create a FIFO topic`,
	`filters of a group: a message for waiting pops`,
	`groups that never commit: memory`,
}, "|") + `)$`)

// memoryJob stands for the check of what a row keeps.
const memoryJob = "memory"

func TestWorkFollowsItsJob(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // stopping the world then waits for no other thread
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	depth, pattern := sample.DepthOf(t), regexp.MustCompile(*only)
	shared, tried := everyJob(t), 0
	for _, tb := range tables {
		wanted := func(job string) bool {
			name := tb.name + ": " + job
			sampled := depth == sample.CI && prng.HashString(tb.name)%sampledTables == 0 && prng.HashString(name)%sampledJobs == 0
			return pattern.MatchString(name) && (*only != "" || depth == sample.Nightly || sampled || knownGrowth.MatchString(name))
		}
		jobs := slices.DeleteFunc(slices.Concat(tb.jobs, shared), func(j job) bool { return !wanted(j.name) })
		if len(jobs) == 0 && !wanted(memoryJob) {
			continue
		}
		tried++
		t.Run(tb.name, func(t *testing.T) {
			runtime.LockOSThread() // for -times
			defer runtime.UnlockOSThread()
			if wanted(memoryJob) {
				tb.checkMemory(t)
			}
			for len(jobs) > 0 {
				jobs = tb.tryJobs(t, jobs)
			}
		})
	}
	if tried == 0 {
		t.Errorf("no pair of table and job matches %q", *only)
	}
}

// filled is a cluster with the fixtures and some rows of a table.
type filled struct {
	*cluster
	fixtures *fixtures
	born     node.Time
	runs     int // of all jobs
}

func (tb *table) filled(t *testing.T, rows int) *filled {
	c := (&cluster{t: t, secure: tb.secure, lasting: true, rows: rows}).start()
	f := &filled{cluster: c, fixtures: c.addFixtures(), born: c.now.Mono}
	if rows > 0 {
		tb.fill(c, rows)
		c.pass(settleTime)
	}
	if !tb.holds(f) {
		t.Fatalf("%s: the filler has not made %d rows, by %s", tb.name, rows, tb.gauge)
	}
	return f
}

// settleTime lets the daemons store and announce what a filler has added.
const settleTime = 35 * time.Second

// holds reports whether a cluster still works, and has its rows for one more job.
func (tb *table) holds(f *filled) bool {
	rows := 0.0
	for _, d := range f.daemons {
		rows += gauge(d.machine, tb.gauge)
	}
	leaderless := gauge(f.daemon("controller").machine, "controller_groups_without_master") > 0
	return f.takesSends() && !leaderless && f.now.Mono.Sub(f.born) < longPoll-idleTime && (tb.gauge == "" || int(rows) >= f.rows)
}

// tryJobs judges jobs in one pair of clusters. Some jobs take away what others need, so it returns those that need a new pair.
func (tb *table) tryJobs(t *testing.T, jobs []job) (left []job) {
	usual, large := tb.filled(t, tb.usual), tb.filled(t, growth*tb.usual)
	for n, j := range jobs {
		if n > 0 && (!tb.holds(usual) || !tb.holds(large)) {
			return append(left, jobs[n:]...)
		}
		if !tb.try(t, j, usual, large, n == 0) {
			left = append(left, j)
		}
		if j.ends && tb.volatile {
			return append(left, jobs[n+1:]...)
		}
	}
	return left
}

// try reports false if earlier jobs have changed what this one does. The first job of a pair is always judged.
func (tb *table) try(t *testing.T, j job, usual, large *filled, first bool) bool {
	factor := int64(unrelatedFactor)
	if tb.mayVisitAll(j.name) {
		factor = relatedFactor
	}
	if !j.long { // the first run creates what the others find
		got := usual.run(j, nil)
		if got == unanswered && tb.mayVisitAll(idleJob) { // its client waits while periodic tasks run
			factor = relatedFactor
		}
		large.run(j, nil)
		if own := slices.ContainsFunc(tb.jobs, func(o job) bool { return o.name == j.name }); own && got.code != 0 {
			t.Errorf("%s: %s gets %d %s", tb.name, j.name, got.code, got.text)
		} else if !own && !first && got.code != tb.freshCode(t, j) {
			return false
		}
	}
	var small, big least
	var findings []string
	for try := 0; try == 0 || (try < mostTries && len(findings) > 0); try++ {
		for _, timed := range []bool{false, true} {
			for run := 0; (run == 0 || (run < shortRuns && !j.long)) && (!timed || *times); run++ {
				if j.long && (!tb.holds(usual) || !tb.holds(large)) {
					*usual, *large = *tb.filled(t, usual.rows), *tb.filled(t, large.rows)
				}
				usual.measure(j, timed, &small)
				large.measure(j, timed, &big)
			}
		}
		findings = nil
		for _, d := range large.daemons {
			if excess := big.beyond(&small, d.name, factor); excess != nil {
				findings = append(findings, "at the "+d.name+" "+strings.Join(excess, ", "))
			}
		}
	}
	if findings != nil {
		t.Errorf("%s: %s: with %d rows in place of %d, more than %d times the work: %s", tb.name, j.name, large.rows, usual.rows, factor,
			strings.Join(findings, "; "))
	}
	return true
}

func (f *filled) measure(j job, timed bool, into *least) {
	t := &tally{timed: timed, of: map[string]*work{}}
	f.run(j, t)
	into.note(f.cluster, t)
}

// run does a job on a new connection, whose opening and closing do not count.
func (f *filled) run(j job, t *tally) outcome {
	k := f.connect(j.addr)
	f.pass(0)
	f.runs++
	f.tally = t
	got := j.run(k, f.fixtures, f.runs)
	f.tally = nil
	k.close()
	f.pass(0)
	return got
}

type freshJob struct {
	name   string
	secure bool
}

var freshCodes = map[freshJob]int32{}

// freshCode is the answer to a job in a cluster in which nothing else has happened.
func (tb *table) freshCode(t *testing.T, j job) int32 {
	key := freshJob{j.name, tb.secure}
	if _, known := freshCodes[key]; !known {
		freshCodes[key] = tb.filled(t, 0).run(j, nil).code
	}
	return freshCodes[key]
}

// checkMemory judges what the machines keep for each added row.
func (tb *table) checkMemory(t *testing.T) {
	retained := func(rows int) int64 {
		f := tb.filled(t, rows)
		with := liveHeap()
		for _, d := range f.daemons {
			d.machine = nil
		}
		defer runtime.KeepAlive(f)
		return with - liveHeap()
	}
	const spare = 256 * kib
	added := int64((growth - 1) * tb.usual)
	bytes, most := retained(growth*tb.usual)-retained(tb.usual), tb.rowBytes
	if most == 0 {
		most = usualRowBytes
	}
	t.Logf("%s: a row keeps %d bytes", tb.name, bytes/added)
	if bytes > most*added+spare {
		t.Errorf("%s: %s: a row keeps %d bytes, want at most %d", tb.name, memoryJob, bytes/added, most)
	}
}

// Each row of the page on limits has a filler, or a reason why it needs none.
func TestEveryTableHasAFiller(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/limits.md")
	if err != nil {
		t.Fatal(err)
	}
	unused := map[string]bool{}
	for _, tb := range tables {
		for _, row := range tb.limits {
			unused[row] = true
		}
	}
	for _, row := range slices.Concat(noTables, unfilled) {
		unused[row] = true
	}
	section := ""
	for line := range strings.Lines(string(page)) {
		if heading, ok := strings.CutPrefix(line, "## "); ok {
			section = strings.TrimSpace(heading)
		}
		if !strings.HasPrefix(line, "| ") || strings.HasPrefix(line, "| What |") || slices.Contains(sectionsWithoutTables, section) {
			continue
		}
		row, _, _ := strings.Cut(line[len("| "):], " |")
		if _, known := unused[row]; !known {
			t.Errorf("limits.md has %q: give it a filler in tables_test.go, or list it in limits_test.go", row)
		}
		unused[row] = false
	}
	for row, isUnused := range unused {
		if isUnused {
			t.Errorf("limits.md no longer has %q", row)
		}
	}
}
