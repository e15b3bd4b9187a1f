package storage

import "lockstep/internal/invariant"

// check asserts what must hold of a store after an operation has succeeded, while no other is under way.
// Only a simulated disk has it called. midCut says that a cut has run out of space, and is yet to cut the queues.
func (s *Store) check(op *Op, midCut bool) {
	if op.Lane == LaneRead || s.stoppedAt != nil || s.stopped.Load() {
		return
	}
	s.log.Check()
	if s.readOnly != nil || s.log.Usable() != nil { // a failed store may have stopped in the middle of a cut
		return
	}
	floor, first, end := s.floor.Mark(), s.log.MinOffset(), s.log.EndOffset()
	invariant.That(int64(max(floor.Durable, floor.Confirm, floor.Dispatched)) <= end, "the floor is %+v, and the log ends at %d", floor, end)
	invariant.That(int64(floor.Durable) <= max(first, s.log.DurableEnd()), "the floor is %+v, and the log is synced up to %d", floor, s.log.DurableEnd())
	invariant.That(floor.Anchor <= floor.Dispatched, "the floor %+v has its anchor behind its queues", floor)
	frequent := op.Kind == OpAppend || op.Kind == OpSync || op.Kind == OpQueue
	if !frequent && !midCut {
		s.queues.Check(end)
		s.keys.Check()
	}
	if op.Kind == OpTruncate {
		invariant.That(end == int64(op.Off), "the log ends at %d after a cut at %d", end, op.Off)
	}
}
