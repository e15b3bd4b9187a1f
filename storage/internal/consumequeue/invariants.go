package consumequeue

import (
	"slices"

	"lockstep/internal/invariant"
)

// Check asserts that each queue's files cover its entries, and that none points behind a log that ends at
// logEnd. Nothing may be under way.
func (s *Set) Check(logEnd int64) {
	invariant.That(len(s.list) == len(s.byKey), "%d queues are listed, and %d can be looked up", len(s.list), len(s.byKey))
	invariant.That(s.start < s.filed && s.filed <= logEnd, "the queues have the record at %d and all below %d; the log ends at %d", s.start, s.filed, logEnd)
	for _, q := range s.list {
		q.checkFiles()
		invariant.That(q.head.log <= logEnd, "%s would pass over a record at the log's end %d: its head is at %d", q.dir, logEnd, q.head.log)
	}
	h := s.handles
	invariant.That(h.all.Len() == len(h.byName), "%d queue files are open, and %d can be looked up", h.all.Len(), len(h.byName))
	for e := h.all.Front(); e != nil; e = e.Next() {
		handle := e.Value.(*fileHandle)
		invariant.That(handle.refs == 0 && !handle.gone, "%s keeps %d references", handle.name, handle.refs)
	}
}

func (q *Queue) checkFiles() {
	invariant.That(0 <= q.min && q.min <= q.max && len(q.pending) == 0, "%s holds [%d, %d), and %d bytes of a batch", q.dir, q.min, q.max, len(q.pending))
	if q.unopened {
		invariant.That(len(q.held) == 0 || slices.Contains(q.set.holding, q), "nobody will write the entries that %s has in memory", q.dir)
		return
	}
	invariant.That(len(q.held) == 0 && slices.IsSorted(q.files), "%s is open, and has the files %v and %d bytes in memory", q.dir, q.files, len(q.held))
	invariant.That(q.min == q.max || slices.Contains(q.files, q.set.fileOf(q.max-1)), "%s ends at %d, and has the files %v", q.dir, q.max, q.files)
	for _, base := range q.dirty {
		invariant.That(slices.Contains(q.files, base), "%s will sync the file at %d, which is gone", q.dir, base)
	}
}
