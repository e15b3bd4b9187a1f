package repair

import (
	"slices"

	"lockstep/internal/invariant"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/repair/phase"
	"lockstep/storage"
)

// Check asserts that each hole, call and held read will come to an end.
func (s *Service) Check() {
	open := s.env.OpenOps(env.OwnerRepair)
	invariant.That(len(s.ops) <= open, "%d disk operations are awaited, and %d were issued", len(s.ops), open)
	invariant.That(s.atHole() == (s.recoverer.stopped != nil), "the recoverer is out of step with state %d", s.phase.State())
	invariant.That(s.phase.Checking() == (s.starter.check != nil), "the starter is out of step with state %d", s.phase.State())
	invariant.That(!s.peers.grown, "the holes have not learnt of a new peer")
	for _, h := range s.holes.list {
		invariant.That(!h.closed && s.holes.at(h.at) == h, "the hole at %d is closed, or listed twice", h.at)
		invariant.That(len(h.asking) == 0 || len(s.calls.open)+len(s.ops) > 0, "the hole at %d awaits %v, and nothing is under way", h.at, h.asking)
	}
	if r := s.recoverer.stopped; r != nil {
		invariant.That(r.hole.at == r.Hole.Damage.Log, "recovery has stopped at %d, and asks for %d", r.Hole.Damage.Log, r.hole.at)
		invariant.That(r.hole.closed || slices.Contains(s.holes.list, r.hole), "nobody is asked for the record at %d", r.hole.at)
	}
	for _, w := range s.held.list {
		invariant.That(w.reruns < maxReruns, "a read was repeated %d times", w.reruns)
	}
	for i, c := range s.calls.open {
		invariant.That(s.env.KindOf(c.session) == env.SessionRepair, "a call outlives its connection")
		invariant.That(i == 0 || s.calls.open[i-1].expires <= c.expires, "calls are out of order")
	}
}

// BeginAudit has each disk operation of a repair checked from now on.
func (s *Service) BeginAudit() { s.env.Audit.OnRepair = s.auditOperation }

// auditOperation asserts that recovery runs alone, and gives up a record only if it has none and has asked for one (R3).
func (s *Service) auditOperation(op *storage.Op) {
	reopening := s.atHole() && s.phase.Step() == phase.Closed
	if op.Kind != storage.OpReopen {
		invariant.That(!reopening || op.Kind == storage.OpSuspect, "an operation of kind %d runs beside a recovery", op.Kind)
		return
	}
	invariant.That(s.Halted() && len(s.ops) == 0, "a recovery runs beside %d other operations", len(s.ops))
	switch how := storage.Reopen(op.Name); how {
	case storage.ReopenCutting, storage.ReopenClearing, storage.ReopenExpiring:
		h := s.recoverer.stopped.hole
		invariant.That(!h.closed, "recovery gives up the record at %d, which it has repaired (%s)", h.at, how)
		invariant.That(h.asked != 0 || s.phase.Hole().Oldest, "recovery gives up the record at %d, and has asked nobody (%s)", h.at, how)
	}
}
