package dedup

import (
	"slices"

	"lockstep/internal/ha"
	"lockstep/internal/invariant"
)

// Check asserts that the two tables share the log between them, and that no mark lies beyond its end.
func (x *Index) Check() {
	l := &x.load
	invariant.That(l.end <= x.log.End(), "marks are loaded up to %d, and the log ends at %d", l.end, x.log.End())
	invariant.That(l.step >= loadForward || x.loaded.len() == 0, "%d marks are loaded before the load has begun", x.loaded.len())
	invariant.That(x.Len() <= x.o.DeduplicationMaxMessages, "%d marks are remembered", x.Len())
	invariant.That(l.hinted <= l.end, "the hint passes %d, and the log of the start ends at %d", l.hinted, l.end)
	x.loaded.check(l.hinted, l.end)
	x.recent.check(l.end, x.log.End())
}

// marksChecked is how many of a table's newest marks one check looks at.
const marksChecked = 16

// check asserts that the marks lie in [from, to) in the order of the log, and that a search finds them.
func (t *table) check(from, to ha.LogOffset) {
	if t.len() == 0 {
		return
	}
	invariant.That(t.at(t.first).log >= from, "a mark at %d is in the table that begins at %d", t.at(t.first).log, from)
	for i := range uint64(min(t.len(), marksChecked)) {
		e := t.at(t.next - 1 - i)
		invariant.That(e.log < to, "a mark at %d, and the log or the next mark ends the table at %d", e.log, to)
		to = e.log
		var room [4]*entry
		invariant.That(slices.Contains(t.appendEqual(room[:0], &e.print), e), "the mark at %d cannot be found", e.log)
	}
	invariant.That(len(t.hosts) > 0 && t.hosts[0].from <= t.at(t.first).log, "the oldest mark has no host")
}
