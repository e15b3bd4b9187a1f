package consumequeue

import "lockstep/storage/internal/record"

const noHole = -1

// repairWalk rewrites a run of damaged units while the log is walked. A hole is a damaged part of the log.
//
//	the walk meets                            it does
//	another queue's record, or an older one   go on, unless a hole explains the damage
//	the record of the next unit               rewrite the unit; end if it was right, or was the last
//	a later record, and no hole before it     write fillers for the offsets that the log skips, then as above
//	a later record behind a hole              note that the units between lie in the hole, then as above
//	a hole                                    remember it, and go on
type repairWalk struct {
	puller    *Puller
	queue     *Queue
	next, end int64 // the queue offsets that are left

	// first is what the run's first unit held. firstInHole says that it points into a hole, and so may be right.
	first       Unit
	firstInHole bool
	// unitLost says that the unit which the reader asked for holds nothing. Its record may lie behind any hole.
	unitLost bool
	// hole is where the first hole since the queue's previous record begins, or noHole.
	hole int64

	changed bool
	damage  error // of the hole that most likely has the next unit's record
}

// searches reports that no hole explains the failed read yet.
func (w *repairWalk) searches() bool { return !w.firstInHole || w.unitLost }

func (w *repairWalk) visitRecord(f *record.Found, _ int64) (goOn bool) {
	q, r := w.queue, &f.Record
	ofQueue := f.Kind == record.FoundRecord && r.QueueID == q.ID && string(r.Topic) == q.Topic
	if !ofQueue || r.QueueOffset < w.next {
		return w.searches()
	}
	if r.QueueOffset == w.next {
		w.damage = nil // the hole held records of other queues
	}
	e, ok := EntryOf(r)
	if !ok {
		return true
	}
	u := Unit{Log: int64(e.Log), Size: e.Size, Tag: e.Tag}
	switch {
	case e.Offset <= w.next:
	case w.hole != noHole:
		w.noteLost(e.Offset)
	case w.puller.refillGap(q, w.next, e.Offset, u):
		w.changed = true
	}
	w.next, w.hole = e.Offset+1, noHole
	if !w.puller.RewriteUnit(q, e.Offset, u) {
		return false
	}
	w.changed = true
	return w.next < w.end
}

func (w *repairWalk) visitHole(from, to int64, cause error) {
	if w.hole == noHole {
		w.hole = from
	}
	pointedAt := w.first.Size != 0 && from <= w.first.Log && w.first.Log < to
	// The hole that the unit points into is the best explanation, and otherwise the first.
	if !w.firstInHole && (w.damage == nil || pointedAt) {
		w.damage, w.firstInHole = cause, pointedAt
	}
}

// noteLost places the units up to a queue offset in the hole, if there is one.
func (w *repairWalk) noteLost(to int64) {
	if w.queue.noteLost(lostRun{w.next, to, w.hole}) {
		w.changed = true
	}
}
