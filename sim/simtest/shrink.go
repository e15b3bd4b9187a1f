package simtest

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/sim"
	"lockstep/sim/testbed/reduce"
	"lockstep/sim/testbed/report"
)

const (
	usualShrinkRuns = 2000
	maxShrinkRuns   = 100_000_000
	// shrinkSlack is how much later than in the first run a smaller plan may show the finding.
	shrinkSlack = 2 * time.Second
	// reportTime is left for the report when shrinking would outlast the time-out of go test.
	reportTime = 30 * time.Second
)

// shrinkLimit bounds shrinking. A number of runs gives the same plan on any machine; a time does not.
type shrinkLimit struct {
	runs int
	time time.Duration // 0 unless the user asked for one
}

func parseShrinkLimit(text string) (shrinkLimit, error) {
	if text == "" {
		return shrinkLimit{runs: usualShrinkRuns}, nil
	}
	if runs, err := strconv.Atoi(text); err == nil && runs >= 0 && runs <= maxShrinkRuns {
		return shrinkLimit{runs: runs}, nil
	}
	limit, err := time.ParseDuration(text)
	switch {
	case err != nil || limit < 0 || limit > maxDuration:
		return shrinkLimit{}, fmt.Errorf("simtest: %s=%q: write a number of runs such as 20000, a time of at most %v such as 5m, or 0 not to shrink",
			shrinkVariable, text, maxDuration)
	case limit == 0:
		return shrinkLimit{}, nil
	}
	return shrinkLimit{runs: maxShrinkRuns, time: limit}, nil
}

// longer is a value of the variable that shrinks for longer.
func (l shrinkLimit) longer() string {
	if l.time > 0 {
		return min(10*l.time, maxDuration).String()
	}
	return strconv.Itoa(min(max(10*l.runs, usualShrinkRuns), maxShrinkRuns))
}

// shrinker holds the smallest plan so far. After an error its steps do nothing.
type shrinker struct {
	ctx     context.Context
	worker  *worker
	names   []string
	until   time.Duration // see job
	bounded bool          // likewise
	subject reduce.Subject
	want    report.Signature

	plan       *sim.Plan
	runs, most int
	cutShort   bool // the last step met its limit
	err        error
}

// shrink first removes faults and settings while the noise keeps its rates. It then names each fault
// of the noise that is left in the plan and removes those too, and at last does so for the test's own
// choices. Each step may use a share of the runs, so that the later ones take place.
func (s *search) shrink(w *worker, plan *sim.Plan, found answer) (small *sim.Plan, cutShort bool, err error) {
	ctx, cancel := s.shrinkContext()
	defer cancel()
	k := &shrinker{ctx: ctx, worker: w, names: slices.Concat(s.servers, s.clients), plan: plan, most: s.shrinkLimit.runs, bounded: found.Bounded}
	if found.At > 0 {
		k.until = found.At + shrinkSlack
	}
	k.subject = reduce.Subject{Start: int64(warmUp), PhaseOption: durationSetting, Simpler: func(f sim.Fault) []sim.Fault { return simplerEntries(f, k.names) }}
	for _, name := range rateSettings {
		k.subject.Sizes = append(k.subject.Sizes, reduce.Size{Option: name, Values: []int{0, 20, 100}, Rate: true})
	}
	k.want = k.signature(plan)
	k.adoptWithout(rivalsSetting, roundsSetting)
	k.adoptFirst(job{Pin: drawnSettings})
	k.minimize(35)
	k.adoptFirst(job{Pin: drawnFaults})
	k.minimize(55)
	for k.mayRun(65) && k.adoptFirst(job{Partitions: true}) {
		k.minimize(65)
	}
	k.subject.Thorough = true
	if found.Chooses {
		k.minimize(75)
		k.subject.Thorough = false
		k.subject.Sizes = []reduce.Size{{Option: choicesSetting, Values: []int{0, 100, 300}}}
		k.minimize(80)
	}
	k.adoptFirst(job{Pin: drawnChoices})
	k.minimize(100)
	k.adoptWithout(rolesSetting)
	return k.plan, k.cutShort, k.err
}

func (s *search) shrinkContext() (context.Context, context.CancelFunc) {
	limit := cmp.Or(s.shrinkLimit.time, math.MaxInt64)
	if !s.deadline.IsZero() {
		left := time.Until(s.deadline)
		limit = min(limit, max(left-reportTime, left/2))
	}
	return context.WithTimeout(context.Background(), limit)
}

// mayRun reports whether less than a share of the runs is used, in percent.
func (k *shrinker) mayRun(share int) bool {
	return k.err == nil && k.ctx.Err() == nil && k.runs < k.most*share/100
}

// run gives the report of a plan, with only the gist of its finding.
func (k *shrinker) run(p *sim.Plan) (*report.Report, error) {
	k.runs++
	a, err := k.worker.do(job{Plan: p.Format(), Until: k.until, Bounded: k.bounded})
	if a.Error != "" { // an edit has made the plan invalid
		return lost("%s", a.Error).Report, nil
	}
	if err == nil {
		a.Report.Reason = gist(a.Report.Reason, k.names)
	}
	return a.Report, err
}

func (k *shrinker) signature(p *sim.Plan) report.Signature {
	if k.err != nil {
		return ""
	}
	var rep *report.Report
	if rep, k.err = k.run(p); k.err != nil {
		return ""
	}
	return rep.Signature()
}

// adopt takes a plan if it shows the finding.
func (k *shrinker) adopt(p *sim.Plan) bool {
	same := p.Format() == k.plan.Format() || k.signature(p) == k.want
	if same {
		k.plan = p
	}
	return same && k.err == nil
}

// adoptWithout removes some settings, if the finding does not need them.
func (k *shrinker) adoptWithout(settings ...string) {
	plain := *k.plan
	plain.Settings = without(plain.Settings, settings...)
	k.adopt(&plain)
}

// adoptFirst takes the first plan that shows the finding, of those that a job derives from the present one.
func (k *shrinker) adoptFirst(j job) bool {
	if k.err != nil {
		return false
	}
	j.Plan, j.Until = k.plan.Format(), k.until
	j.Bounded = k.bounded
	var a answer
	a, k.err = k.worker.do(j)
	for _, text := range a.Plans {
		if p, err := sim.ParsePlan(text); err == nil && k.adopt(p) {
			return true
		}
	}
	return false
}

// minimize removes what it can until a share of the runs is used, in percent.
func (k *shrinker) minimize(share int) {
	k.cutShort = !k.mayRun(share)
	if k.cutShort {
		return
	}
	ctx, stop := context.WithCancel(k.ctx)
	defer stop()
	small, err := reduce.Minimize(ctx, k.subject, k.plan, func(_ context.Context, p *sim.Plan) (*report.Report, error) {
		rep, err := k.run(p)
		if !k.mayRun(share) {
			stop()
		}
		return rep, err
	})
	if k.err = err; err == nil {
		k.plan, k.cutShort = small.Plan, small.Ending == reduce.CutShort
	}
}

func simplerEntries(f sim.Fault, names []string) (list []sim.Fault) {
	if s, err := parseStrike(&f, names); err == nil {
		for _, simpler := range s.simpler() {
			list = append(list, *simpler.entry())
		}
	}
	return list
}

var (
	values = regexp.MustCompile(`"[^"]*"|\[.*\]|\{.*\}`)
	words  = regexp.MustCompile(`[\pL\d_.-]+`)
)

// gist keeps the words of a finding that do not change from run to run, so that a smaller plan
// may show the same bug with other nodes and values.
func gist(finding string, names []string) string {
	finding, _, _ = strings.Cut(finding, "\n")
	head, text, _ := strings.Cut(finding, ": ")
	var kept []string
	for _, word := range words.FindAllString(values.ReplaceAllString(text, " "), -1) {
		word = strings.TrimRight(word, ".")
		if len(word) > 2 && !strings.ContainsAny(word, "0123456789") && !slices.Contains(names, word) && !slices.Contains(kept, word) {
			kept = append(kept, word)
		}
	}
	return head + ": gist: " + strings.Join(kept, " ")
}
