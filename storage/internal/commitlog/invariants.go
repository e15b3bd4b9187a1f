package commitlog

import (
	"slices"

	"lockstep/internal/invariant"
)

// Check asserts that the segments cover the log, and that no sync could miss a write. Nothing may be under way.
func (l *Log) Check() {
	l.mu.Lock()
	defer l.mu.Unlock()
	invariant.That(l.min <= l.end && l.durable <= l.end, "the log is [%d, %d), and synced up to %d", l.min, l.end, l.durable)
	next := l.min
	for _, s := range l.segs {
		invariant.That(s.base == next && !s.dead, "the segment at %d is listed where that at %d belongs", s.base, next)
		invariant.That(s.refs == 0, "the segment at %d keeps %d references", s.base, s.refs)
		invariant.That(s.file == nil || slices.Contains(l.open, s), "the segment at %d is open, and not counted", s.base)
		invariant.That(s.file != nil || !s.dirty, "the segment at %d was closed before its sync", s.base)
		next += l.size
	}
	invariant.That(l.end <= next, "the log ends at %d, its segments at %d", l.end, next)
}
