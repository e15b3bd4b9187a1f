package costs

import (
	"fmt"
	"runtime"

	"lockstep/storage"
)

// quantity is one way to tell how much a daemon has worked. All but cpuTime are counts, which no other process can change.
type quantity int

const (
	allocated quantity = iota
	sent
	diskBytes
	fileCalls
	charged
	cpuTime
	quantities
)

// units names each quantity. A job may take its spare beyond any bound, because a ratio of small figures says nothing.
var units = [quantities]struct {
	name  string
	spare int64
}{
	allocated: {"bytes allocated", 8 * kib},
	sent:      {"bytes sent", 2 * kib},
	diskBytes: {"bytes read and written", 4 * kib},
	fileCalls: {"calls of the file system", 16},
	charged:   {"bytes of charged work", 8 * kib},
	cpuTime:   {"ns of CPU time", 20_000},
}

type work [quantities]int64

// tally adds up the work of each daemon. Counting allocations stops the world, so a tally takes either the counts or
// the CPU time. A nil tally takes nothing.
type tally struct {
	timed bool
	of    map[string]*work // by daemon
}

func (t *tally) add(d *daemon, q quantity, n int64) {
	if t == nil || t.timed != (q == cpuTime) {
		return
	}
	if t.of[d.name] == nil {
		t.of[d.name] = new(work)
	}
	t.of[d.name][q] += n
}

// during charges a daemon with what do takes.
func (t *tally) during(d *daemon, do func()) {
	switch {
	case t == nil:
		do()
	case t.timed:
		before := threadTime()
		do()
		t.add(d, cpuTime, int64(threadTime()-before))
	default:
		calls, bytes := d.fileCalls(), allocatedBytes()
		do()
		t.add(d, allocated, allocatedBytes()-bytes)
		t.add(d, fileCalls, d.fileCalls()-calls)
	}
}

func (t *tally) addDisk(d *daemon, r *storage.Result) {
	bytes := len(r.Op.Blob) + len(r.Bytes)
	for _, piece := range r.Op.Data {
		bytes += len(piece)
	}
	t.add(d, diskBytes, int64(bytes))
}

func (d *daemon) fileCalls() int64 {
	if d.files == nil {
		return 0
	}
	return int64(d.files.OpCount())
}

var memStats runtime.MemStats

// allocatedBytes is exact, unlike the runtime's metric, which counts whole spans.
func allocatedBytes() int64 {
	runtime.ReadMemStats(&memStats)
	return int64(memStats.TotalAlloc)
}

// least has each daemon's lowest figures over several runs of a job. It thus leaves out the run that has met a periodic
// task, a growing map or a collection.
type least struct {
	of   map[string]work
	runs [2]int // counted, timed
}

func (l *least) note(c *cluster, t *tally) {
	if l.of == nil {
		l.of = map[string]work{}
	}
	runs := &l.runs[0]
	if t.timed {
		runs = &l.runs[1]
	}
	for _, d := range c.daemons {
		var now work
		if t.of[d.name] != nil {
			now = *t.of[d.name]
		}
		lowest := l.of[d.name]
		for q := range quantities {
			if t.timed == (q == cpuTime) && (*runs == 0 || now[q] < lowest[q]) {
				lowest[q] = now[q]
			}
		}
		l.of[d.name] = lowest
	}
	*runs++
}

// beyond lists a daemon's figures that are more than factor times the usual ones.
func (l *least) beyond(usual *least, daemon string, factor int64) (excess []string) {
	for q, unit := range units {
		small, large := usual.of[daemon][q], l.of[daemon][q]
		if quantity(q) == charged && small == 0 && factor > unrelatedFactor {
			continue // a walk that fits into one step is not charged
		}
		most := factor*small + unit.spare
		if quantity(q) == cpuTime && factor > unrelatedFactor {
			most += most / 2 // a walk through the large table also misses the processor's caches
		}
		if large > most {
			excess = append(excess, fmt.Sprintf("%d -> %d %s", small, large, unit.name))
		}
	}
	return excess
}
