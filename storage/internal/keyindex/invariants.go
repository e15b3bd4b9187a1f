package keyindex

import "lockstep/internal/invariant"

// Check asserts that neither runs nor directories overlap, and that the run in memory describes its keys.
// A lookup skips a run by that description.
func (x *Index) Check() {
	x.mu.Lock()
	defer x.mu.Unlock()
	for i := 1; i < len(x.ranges); i++ {
		invariant.That(x.ranges[i-1].to <= x.ranges[i].from, "the key runs at %d and %d overlap", x.ranges[i-1].from, x.ranges[i].from)
	}
	for i := 1; i < len(x.directories); i++ {
		before, after := x.directories[i-1], x.directories[i]
		invariant.That(before.to() <= after.from(), "the key directories at %d and %d overlap", before.from(), after.from())
	}
	if len(x.entries) == 0 {
		return
	}
	run := x.active
	newest := run.from + int64(x.entries[len(x.entries)-1].position)
	invariant.That(newest <= run.last && run.last < run.to, "the key run %+v has a key of the record at %d", run, newest)
	invariant.That(run.oldest <= run.newest, "the key run %+v has keys, and no store time", run)
}
