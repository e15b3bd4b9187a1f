package harness

import (
	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node/broker"
)

// classicRoles are the brokers whose files the operator has changed: true for a master.
// By default the first broker of a group is its master.
type classicRoles struct{ master map[string]bool }

// SetClassicRole changes a broker's file. It takes effect at the next start.
func (r *Run) SetClassicRole(node string, master bool) {
	roles := State[classicRoles](r)
	if roles.master == nil {
		roles.master = map[string]bool{}
	}
	roles.master[node] = master
}

// configureClassic gives a broker its role. A slave's brokerId is the number of its node.
func (r *Run) configureClassic(node string, o *broker.Options) {
	if r.Truth.mode != broker.ModeClassic {
		return
	}
	o.Mode, o.BrokerID = broker.ModeClassic, nodeNumber(node)
	if master, changed := State[classicRoles](r).master[node]; master || !changed && o.BrokerID == 1 {
		o.BrokerID = 0
	}
	if r.Setup.Mode != broker.ModeClassic { // see SetMode
		o.BrokerRole, o.AllAckInSyncStateSet, o.InSyncReplicas, o.MinInSyncReplicas = broker.AsyncMaster, false, 1, 1
	}
}

// SetMode changes the mode in which brokers start, for a migration. A setup of controller
// mode runs classic mode with ASYNC_MASTER.
func (r *Run) SetMode(mode broker.Mode) {
	r.Truth.mode = mode
	s := r.Setup
	if mode != s.Mode {
		s.Mode, s.All, s.Count, s.Min = mode, false, 1, 1
	}
	for g := range s.Groups {
		r.Judge.Ledger.SetPolicy(GroupName(g), s.policy())
	}
}

// policy is what the setup's acknowledgements promise.
func (s *Setup) policy() checker.Policy {
	p := checker.Policy{All: s.All, Count: s.Count, Min: s.Min, Class: s.Class, Async: s.Flush == broker.AsyncFlush, Reserved: s.surelyKept(), Unclean: s.Unclean, Majority: s.Mode == broker.ModeDLedger}
	if s.Mode == broker.ModeClassic {
		p.All, p.LocalReads = false, true
		if s.All { // nobody commits the set, so only its floor is promised
			p.Count = s.Min
		}
	}
	return p
}

// classicChoice lists whose logs the operator could choose from. A master that restarts
// has only its own; a promotion has those of the running brokers.
func (j *Judge) classicChoice(group string, master, before ha.BrokerID) ha.IDs {
	choice := ha.NewIDs(master)
	for _, id := range j.truth.Brokers(group) {
		if master != before && j.truth.up(j.truth.Node(group, id)) {
			choice = choice.With(id)
		}
	}
	return choice
}
