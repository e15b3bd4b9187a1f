// Package syncset holds a master's rules for its SyncStateSet: whose acknowledgements count, which
// sets it may propose, and what it adopts. They are pure, so that the exhaustive search of the
// elections runs the same code as the broker.
package syncset

import (
	"slices"

	"lockstep/internal/ha"
	"lockstep/node/wire"
)

// State is the SyncStateSet as its master knows it.
//
// What counts is the committed set and every proposal made at its set epoch whose own refusal has
// not arrived. A proposal without an answer may still commit, whatever a read of the same set epoch
// says, so only a higher set epoch ends it (P3).
type State struct {
	Self      ha.Incarnation
	Committed ha.IDs
	Epoch     ha.SetEpoch
	// Proven names the incarnation of each committed member that passed the join test under this
	// master. Acknowledgements count from exactly these (P2).
	Proven    wire.Members
	Proposals []Proposal
}

// Proposal is a set that the master asks for, with the incarnation of each member.
type Proposal struct {
	Set     ha.IDs
	Members wire.Members
	Sends   int // whose own refusal has not arrived
}

// MaxProposals bounds the distinct unresolved proposals of one set epoch.
const MaxProposals = 8

// Slave is a replication session that has agreed with the master where the transfer begins.
type Slave struct {
	Self    ha.Incarnation
	Acked   ha.LogOffset
	Learner bool
	Joining bool // it holds back acknowledgements already (P14)
	Passed  bool // it passes the join test now
}

// Start is the state of a new master, given the set of its election.
func Start(self ha.Incarnation, set ha.IDs, epoch ha.SetEpoch) State {
	if !set.Has(self.Broker) {
		set = ha.NewIDs(self.Broker) // a record that came without its set: only oneself is certain
	}
	return State{Self: self, Committed: set, Epoch: epoch, Proven: wire.Members{self}}
}

// Proves reports whether m is the incarnation of a committed member that passed the join test.
func (s *State) Proves(m ha.Incarnation) bool {
	proven, ok := s.Proven.Find(m.Broker)
	return ok && proven == m && s.Committed.Has(m.Broker)
}

// Least is the size of the smallest set that may be the committed one (P3).
func (s *State) Least() int {
	n := len(s.Committed)
	for i := range s.Proposals {
		n = min(n, len(s.Proposals[i].Set))
	}
	return n
}

// Proposes reports whether an unresolved proposal names the broker.
func (s *State) Proposes(id ha.BrokerID) bool {
	return slices.ContainsFunc(s.Proposals, func(p Proposal) bool { return p.Set.Has(id) })
}

// Bounds returns who must agree under all-in-sync, and who is a member under every outcome.
func (s *State) Bounds(slaves []Slave) (effective, certain ha.IDs) {
	effective, certain = s.Committed, s.Committed
	for i := range s.Proposals {
		set := s.Proposals[i].Set
		effective = effective.Union(set)
		certain = slices.DeleteFunc(slices.Clone(certain), func(id ha.BrokerID) bool { return !set.Has(id) })
	}
	for i := range slaves {
		if slaves[i].Joining {
			effective = effective.With(slaves[i].Self.Broker)
		}
	}
	return effective, certain
}

// Votes reports whether a session's acknowledgements count. It must be the proven incarnation of a
// committed member, or be on its way in under an id that has no committed member.
func (s *State) Votes(slave *Slave, effective ha.IDs) bool {
	id := slave.Self.Broker
	newcomer := !s.Committed.Has(id) && !slave.Learner && effective.Has(id)
	return s.Proves(slave.Self) || newcomer
}

// Adopt takes a committed set with a higher set epoch, and ends every proposal. named are the members
// of the proposal that made the set, if that is known. It reports whether it took the set.
func (s *State) Adopt(set ha.IDs, epoch ha.SetEpoch, named wire.Members, slaves []Slave) bool {
	if epoch <= s.Epoch || !set.Has(s.Self.Broker) {
		return false
	}
	proven := wire.Members{s.Self}
	for _, id := range set.Without(s.Self.Broker) {
		m, ok := named.Find(id)
		if !ok {
			m, ok = s.proposedAs(id, set, epoch, slaves)
		}
		if !ok && s.Committed.Has(id) {
			m, ok = s.Proven.Find(id)
		}
		if ok {
			proven = append(proven, m)
		}
	}
	s.Committed, s.Epoch, s.Proven, s.Proposals = set, epoch, proven, nil
	return true
}

// proposedAs is the incarnation of a member of a set that was heard of by a poll. Any of several
// proposals may have made that set. Each incarnation that they name has passed the join test, so the
// one that has a session now speaks for the member.
func (s *State) proposedAs(id ha.BrokerID, set ha.IDs, epoch ha.SetEpoch, slaves []Slave) (named ha.Incarnation, found bool) {
	for i := range s.Proposals {
		p := &s.Proposals[i]
		m, ok := p.Members.Find(id)
		mayHaveMadeSet := ok && p.Set.Equal(set) && epoch == s.Epoch+1
		if mayHaveMadeSet && (!found || !HasSession(slaves, named)) {
			named, found = m, true
		}
	}
	return named, found
}

// HasSession reports whether exactly this incarnation transfers.
func HasSession(slaves []Slave, m ha.Incarnation) bool {
	return slices.ContainsFunc(slaves, func(s Slave) bool { return s.Self == m })
}
