package syncset

import (
	"slices"

	"lockstep/internal/ha"
	"lockstep/node/wire"
)

// Progress is how far a master's log has come.
type Progress struct {
	BarrierEnd   ha.LogOffset // of its epoch
	Confirm      ha.LogOffset
	Acknowledged ha.LogOffset // the highest end answered in this epoch; a count policy passes Confirm
}

// Passes is the join test: a slave must hold everything that was promised to anybody (P14).
func (p Progress) Passes(acked ha.LogOffset) bool {
	return acked >= max(p.Confirm, p.Acknowledged, p.BarrierEnd)
}

// Standing is what a master thinks of the members of its committed set.
type Standing struct {
	Lagging ha.IDs // they leave in any case
	Gone    ha.IDs // their sessions have closed; they leave while the rest reaches the floor
	Suspect ha.IDs // they leave while the rest suffices for a write (P26)
	Unheard ha.IDs // the controllers refuse every set that names them; the same, for joiners too
	Floor   int    // minInSyncReplicas
	Needed  int    // replicas that a write needs, with the master

	RollCall RollCall
}

// RollCall lists the slaves that a joiner may have replaced, because they have not answered since
// the newest slave connected. No set names one of them and takes in a new id (P21).
type RollCall struct {
	Absent  ha.IDs // without a session, or silent; they give way while the rest suffices for a write
	Awaited ha.IDs // the others, for whom the join waits
}

// Desired is the set that the master wants now. Below the floor a member without a session keeps
// the usual grace, or a short reset would empty the set (P6, P15).
func (s *State) Desired(st *Standing, slaves []Slave) Proposal {
	p := Proposal{Set: ha.NewIDs(s.Self.Broker), Members: wire.Members{s.Self}}
	stay := len(s.Committed) - len(st.Lagging)
	for _, id := range s.Committed {
		m, proven := s.Proven.Find(id) // one that somebody else named has to pass the join test first
		switch {
		case id == s.Self.Broker || st.Lagging.Has(id) || !proven:
		case st.Gone.Has(id) && stay > st.Floor, st.Suspect.Has(id) && stay > st.Needed:
			stay--
		default:
			p.put(m)
		}
	}
	for i := range slaves {
		if slaves[i].Passed {
			p.put(slaves[i].Self)
		}
	}
	s.applyRollCall(&p, st)
	for _, id := range st.Unheard {
		if len(p.Set) > st.Needed {
			p.remove(id)
		}
	}
	return p
}

// applyRollCall takes the absent slaves out of a proposal, or else its new ids.
func (s *State) applyRollCall(p *Proposal, st *Standing) {
	call := &st.RollCall
	out := slices.DeleteFunc(slices.Clone(call.Absent), func(id ha.BrokerID) bool { return !p.Set.Has(id) })
	tooFew := len(out) > 0 && len(p.Set)-len(out) < st.Needed
	if tooFew || slices.ContainsFunc(call.Awaited, p.Set.Has) {
		out = slices.DeleteFunc(slices.Clone(p.Set), s.Committed.Has)
	}
	for _, id := range out {
		p.remove(id)
	}
}

// put names m as its broker's incarnation.
func (p *Proposal) put(m ha.Incarnation) {
	if i := slices.IndexFunc(p.Members, func(x ha.Incarnation) bool { return x.Broker == m.Broker }); i >= 0 {
		p.Members[i] = m
		return
	}
	p.Set, p.Members = p.Set.With(m.Broker), append(p.Members, m)
}

func (p *Proposal) remove(id ha.BrokerID) {
	p.Set = p.Set.Without(id)
	p.Members = slices.DeleteFunc(p.Members, func(m ha.Incarnation) bool { return m.Broker == id })
}

// Changes reports whether a proposal differs from the committed set, or names a new incarnation.
func (s *State) Changes(p Proposal) bool {
	return !p.Set.Equal(s.Committed) || slices.ContainsFunc(p.Members, func(m ha.Incarnation) bool { return !s.Proves(m) })
}

// KeepsCopies reports whether a set may be proposed under a policy. With a count, it must hold every
// acknowledged record that many times, or on all its members. Elections rely on that (P21).
func (s *State) KeepsCopies(set ha.IDs, policy ha.AckPolicy, acknowledged ha.LogOffset, slaves []Slave) bool {
	copies := 1 // the master's
	for i := range slaves {
		r := &slaves[i]
		if member := (s.Proves(r.Self) || r.Passed) && set.Has(r.Self.Broker); member && r.Acked >= acknowledged {
			copies++
		}
	}
	return policy < 2 || copies >= min(int(policy), len(set))
}

// Propose records one send of a proposal, and returns what to send. The last place is kept for the
// master alone. The others may name incarnations that have ended since, which the controllers refuse
// for ever, and only a proposal that they accept ends the set epoch.
func (s *State) Propose(p Proposal) Proposal {
	if s.find(p) < 0 && len(s.Proposals) >= MaxProposals-1 {
		p = Proposal{Set: ha.NewIDs(s.Self.Broker), Members: wire.Members{s.Self}}
	}
	i := s.find(p)
	if i < 0 {
		i, s.Proposals = len(s.Proposals), append(s.Proposals, Proposal{Set: p.Set, Members: p.Members})
	}
	s.Proposals[i].Sends++
	return s.Proposals[i]
}

// Refused records the refusal of one send. A proposal whose every send was refused can never commit.
func (s *State) Refused(p Proposal) {
	i := s.find(p)
	if i < 0 {
		return
	}
	s.Proposals[i].Sends--
	if s.Proposals[i].Sends == 0 {
		s.Proposals = slices.Delete(s.Proposals, i, i+1)
	}
}

func (s *State) find(p Proposal) int {
	return slices.IndexFunc(s.Proposals, func(q Proposal) bool {
		differs := func(m ha.Incarnation) bool { return !slices.Contains(q.Members, m) }
		return q.Set.Equal(p.Set) && len(q.Members) == len(p.Members) && !slices.ContainsFunc(p.Members, differs)
	})
}
