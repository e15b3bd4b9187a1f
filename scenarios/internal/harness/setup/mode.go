package setup

import (
	"slices"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/sim/testbed/report"
)

// FitMode removes the controllers and their leases from a mode that has none.
func (s *Setup) FitMode() {
	s.fitDLedger()
	if s.Mode != broker.ModeController {
		s.Controllers, s.Learners, s.Lease, s.Unclean = 0, 0, broker.LeaseOff, false
	}
}

// leastControllers is how many controllers the mode needs.
func (s *Setup) leastControllers() int {
	if s.Mode == broker.ModeController {
		return 1
	}
	return 0
}

// fitDLedger states Raft's promise in the ledger's terms: durable copies on a majority.
func (s *Setup) fitDLedger() {
	if s.Mode == broker.ModeDLedger {
		majority := s.Replicas/2 + 1
		s.All, s.Count, s.Min, s.Flush, s.Class = false, majority, majority, broker.SyncFlush, ha.ClassDurable
	}
}

// ContradictsMode reports a setting that the drawn mode would ignore.
func (s *Setup) ContradictsMode(set []report.Option) bool {
	fixedByRaft := []string{"allAckInSyncStateSet", "inSyncReplicas", "minInSyncReplicas", "flushDiskType", "ackClass", roleKey}
	return Given(set, "controllers") ||
		s.Mode == broker.ModeDLedger && slices.ContainsFunc(fixedByRaft, func(name string) bool { return Given(set, name) })
}

// Policy is what the setup's acknowledgements promise.
func (s *Setup) Policy() checker.Policy {
	p := checker.Policy{All: s.All, Count: s.Count, Min: s.Min, Class: s.Class, Async: s.Flush == broker.AsyncFlush, Reserved: s.surelyKept(), Strict: s.Strict, Unclean: s.Unclean, Majority: s.Mode == broker.ModeDLedger}
	if s.Mode == broker.ModeClassic {
		p.All, p.LocalReads = false, true
		if s.All { // nobody commits the set, so only its floor is promised
			p.Count = s.Min
		}
	}
	return p
}
