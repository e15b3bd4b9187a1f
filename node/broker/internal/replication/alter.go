package replication

import (
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/role"
	"lockstep/node/wire"
)

// desired is the set this master wants now, with the incarnation of each member.
// A member whose session closed goes at once only while the rest still reaches the
// floor; below it the usual grace applies, or a short reset would empty the set
// (P6, P15).
func (qm *Quorum) desired() (ha.IDs, wire.Members) {
	s := &qm.set
	want, members := ha.NewIDs(qm.store.BrokerID()), wire.Members{qm.store.Self()}
	stay := len(s.committed)
	for i := range s.clocks {
		if s.clocks[i].lagging {
			stay--
		}
	}
	for _, id := range s.committed {
		c := s.clock(id)
		if id == qm.store.BrokerID() || c == nil || c.lagging {
			continue
		}
		m, ok := s.proven.Find(id)
		if !ok {
			continue // named by somebody else; it has to pass the join test first
		}
		if c.gone && stay > qm.authority.Floor() || c.suspect != "" && stay > qm.Needed() {
			stay--
			continue
		}
		want, members = want.With(id), append(members, m)
	}
	for _, r := range qm.master.replicas {
		if r.joining.passed {
			want, members = want.With(r.self.Broker), replaceMember(members, r.self)
		}
	}
	return s.unheard.leaveOut(qm.env.Now.Mono, want, members, qm.Needed())
}

// replaceMember names m as its broker's incarnation.
func replaceMember(list wire.Members, m ha.Incarnation) wire.Members {
	for i := range list {
		if list[i].Broker == m.Broker {
			list[i] = m
			return list
		}
	}
	return append(list, m)
}

// settleProposals asks for the desired set. One request is under way at most; an
// unanswered one stays in the union for good, and is overcome by proposing again
// at the same base: whatever commits first raises the set epoch and so refuses
// the others (P3).
func (qm *Quorum) settleProposals() {
	s := &qm.set
	for i := range s.proposals {
		if c := &s.proposals[i].call; c.Open && (c.Expired(qm.env.Now.Mono, qm.o.ControllerRequestTimeout) || c.Session != qm.link.LeaderSession()) {
			c.Open = false // unknown outcome: it stays in the union
			qm.link.SuspectLeader()
		}
		if s.proposals[i].call.Open {
			return
		}
	}
	if qm.env.Now.Mono < s.retry || qm.link.LeaderSession() == 0 || qm.role.Stop() >= role.StopHandover {
		return
	}
	if len(s.proposals) == 0 && !qm.setChanges() && !qm.policyOutdated() {
		return
	}
	want, members := qm.desired()
	if !qm.keepsCopies(want) {
		return
	}
	p := qm.proposalFor(want, members)
	p.open++
	p.call.Begin(qm.env.NextOpaque(), qm.link.LeaderSession(), qm.env.Now.Mono)
	s.dirty = true
	qm.env.Request(p.call.Session, p.call.Opaque, wire.ReqAlterSyncStateSet, wire.AlterSyncStateSetRequest{
		BrokerName: qm.o.BrokerName, ClusterName: qm.o.BrokerClusterName, MasterBrokerID: qm.store.BrokerID(), MasterEpoch: qm.role.Epoch(),
		InvokeTime: qm.env.Now.Wall, Identity: qm.store.Identity(), Members: p.members, Floor: qm.log.Confirm(), MinInSync: int32(qm.o.MinInSync()),
		Policy: qm.env.Policy.Stated(), ReplicaLease: qm.wantsReplicaLease(p.set),
	}, wire.MarshalBody(wire.SyncStateSetBody{SyncStateSet: p.set, SyncStateSetEpoch: s.epoch}))
	qm.env.Emit(event.Event{Kind: event.AlterProposed, Broker: qm.store.BrokerID(), Epoch: qm.role.Epoch(), SetEpoch: s.epoch, Set: p.set})
}

// setChanges reports, without allocating, whether the desired set differs from the
// committed one.
func (qm *Quorum) setChanges() bool {
	s := &qm.set
	for i := range s.clocks {
		if c := &s.clocks[i]; c.lagging || c.gone || c.suspect != "" {
			return qm.wantsOther()
		}
	}
	for _, r := range qm.master.replicas {
		if r.joining.passed {
			return qm.wantsOther()
		}
	}
	return len(s.proven) != len(s.committed) && qm.wantsOther()
}

func (qm *Quorum) wantsOther() bool {
	want, members := qm.desired()
	if !want.Equal(qm.set.committed) {
		return true
	}
	for _, m := range members {
		if !qm.set.provenAs(m) {
			return true // a member's new incarnation passed the test
		}
	}
	return false
}

// proposalFor returns the entry of exactly this proposal, or makes one. The last place
// is kept for the master alone: the others may name lives that have ended since, which
// the controllers refuse for ever, and only what they can accept resolves the base.
func (qm *Quorum) proposalFor(want ha.IDs, members wire.Members) *proposal {
	s := &qm.set
	if p := s.proposal(want, members); p != nil {
		return p
	}
	if len(s.proposals) >= maxProposals-1 {
		want, members = ha.NewIDs(qm.store.BrokerID()), wire.Members{qm.store.Self()}
		if p := s.proposal(want, members); p != nil {
			return p
		}
	}
	s.proposals = append(s.proposals, proposal{set: want, members: members})
	return &s.proposals[len(s.proposals)-1]
}

// proposal returns the unresolved entry of exactly this proposal, or nil.
func (s *syncSet) proposal(want ha.IDs, members wire.Members) *proposal {
	for i := range s.proposals {
		if p := &s.proposals[i]; p.set.Equal(want) && sameMembers(p.members, members) {
			return p
		}
	}
	return nil
}

func sameMembers(a, c wire.Members) bool {
	for _, m := range a {
		if x, ok := c.Find(m.Broker); !ok || x != m {
			return false
		}
	}
	return len(a) == len(c)
}

// AlterAnswer takes the controllers' answer to a proposal. It counts only for the
// proposal it answers, at the base that proposal was made at: a new base or epoch
// has cleared the list, so a late answer finds nothing.
func (qm *Quorum) AlterAnswer(s node.SessionID, f *wire.Frame) bool {
	var p *proposal
	for i := range qm.set.proposals {
		if qm.set.proposals[i].call.Answers(s, f) {
			p = &qm.set.proposals[i]
		}
	}
	if p == nil {
		return false
	}
	p.call.Open = false
	code := f.Head.Code
	if code == wire.CodeSuccess {
		qm.set.named = p.members
		qm.alterDone(f)
		qm.set.named = nil
		return true
	}
	qm.env.Emit(event.Event{Kind: event.AlterRefused, Broker: qm.store.BrokerID(), Epoch: qm.role.Epoch(), SetEpoch: qm.set.epoch, Code: code, Text: f.Head.Remark})
	if id, ok := wire.NotAliveBroker(&f.Head); ok && id != qm.store.BrokerID() {
		qm.set.unheard.add(qm.env.Now.Mono, id)
	}
	if definiteRefusal(code) {
		qm.alterRefused(p)
	}
	qm.set.retry = qm.env.Now.Mono.Add(refusedProposalPause)
	if code == wire.CodeNotLeader {
		qm.link.LeaderDenies()
	} else {
		qm.link.PollNow()
	}
	return true
}

// alterDone adopts the set as committed. An answer that does not read leaves the
// outcome unknown: the union stays, and the next poll tells.
func (qm *Quorum) alterDone(f *wire.Frame) {
	var h wire.AlterSyncStateSetResponse
	var body wire.SyncStateSetBody
	if f.Header(&h) != nil || wire.UnmarshalBody(f.Body, &body) != nil {
		qm.set.retry = qm.env.Now.Mono.Add(refusedProposalPause)
		qm.link.PollNow()
		return
	}
	v := *qm.authority.View()
	v.Set, v.SetEpoch = ha.NewIDs(body.SyncStateSet...), max(h.NewSyncStateSetEpoch, body.SyncStateSetEpoch)
	v.Level, v.PolicyWanted, v.ReplicaLease = h.GroupLevel, h.PolicyWanted, h.ReplicaLease
	if h.MinInSync > 0 {
		v.MinInSync, v.Floor, v.Retained = h.MinInSync, h.Floor, h.Retained
	}
	if len(h.Members) > 0 {
		v.Members = h.Members
	}
	qm.link.BelieveAnswer(v)
}

// alterRefused drops a proposal when each of its sends was refused: then it can
// never commit. Slaves it would have let in wait a while.
func (qm *Quorum) alterRefused(p *proposal) {
	p.open--
	for _, r := range qm.master.replicas {
		if r.joining.active && p.set.Has(r.self.Broker) {
			qm.stopJoining(r)
			r.joining.pause = qm.env.Now.Mono.Add(refusedProposalPause)
		}
	}
	if p.open > 0 {
		return
	}
	s := &qm.set
	for i := range s.proposals {
		if &s.proposals[i] == p {
			s.proposals = append(s.proposals[:i], s.proposals[i+1:]...)
			break
		}
	}
	s.dirty = true
}

// definiteRefusal reports whether the code is an evaluation of the proposal itself,
// after which it cannot commit. Everything else, a leader's change of mind
// included, leaves it possible.
func definiteRefusal(code int32) bool {
	switch code {
	case wire.CodeFencedMasterEpoch, wire.CodeFencedSetEpoch, wire.CodeInvalidMaster, wire.CodeInvalidReplicas,
		wire.CodeBrokerNotAlive, wire.CodeAlterSetFailed:
		return true
	}
	return false
}

// AdoptSet takes a committed set of this epoch with a higher set epoch, however it
// was heard of. It ends every proposal at the old base.
func (qm *Quorum) AdoptSet(set ha.IDs, epoch ha.SetEpoch) {
	s := &qm.set
	if epoch <= s.epoch || !set.Has(qm.store.BrokerID()) {
		return
	}
	proven := wire.Members{qm.store.Self()}
	for _, id := range set {
		if id == qm.store.BrokerID() {
			continue
		}
		if m, ok := qm.adoptedAs(id, set, epoch); ok {
			proven = append(proven, m)
		}
	}
	old := s.committed
	s.committed, s.epoch, s.proven, s.proposals, s.dirty = set, epoch, proven, nil, true
	qm.noteProven()
	qm.env.Changed()
	clocks := s.clocks
	s.clocks = nil
	qm.resetClocks()
	for _, c := range clocks {
		if n := s.clock(c.id); n != nil && old.Has(c.id) {
			*n = c
		} else if n == nil && c.suspect != "" {
			qm.noteDropped(c.id, c.suspect)
		}
	}
	for i := range s.clocks {
		// A member that came in just now has a session, or it is gone already.
		c := &s.clocks[i]
		c.gone = c.gone || !qm.transfersTo(c.id)
		if !old.Has(c.id) {
			c.lagging = false
		}
	}
	qm.env.Emit(event.Event{Kind: event.SetAdopted, Broker: qm.store.BrokerID(), Epoch: qm.role.Epoch(), SetEpoch: epoch, Set: set})
}

// adoptedAs is the incarnation under which a member of the adopted set is proven:
// the one named by the proposal that made the set. Heard of by a poll, that may be
// any of several; each incarnation they name has passed the join test here, so the
// one that has a session now speaks for the member. Without a proposal it is the
// one that was proven before.
func (qm *Quorum) adoptedAs(id ha.BrokerID, set ha.IDs, epoch ha.SetEpoch) (ha.Incarnation, bool) {
	s := &qm.set
	if m, ok := s.named.Find(id); ok {
		return m, true
	}
	named, found := ha.Incarnation{}, false
	for i := range s.proposals {
		p := &s.proposals[i]
		if m, ok := p.members.Find(id); ok && p.set.Equal(set) && epoch == s.epoch+1 && (!found || !qm.hasSession(named)) {
			named, found = m, true
		}
	}
	if found {
		return named, true
	}
	if m, ok := s.proven.Find(id); ok && s.committed.Has(id) {
		return m, true
	}
	return ha.Incarnation{}, false
}

// hasSession reports whether exactly this incarnation transfers.
func (qm *Quorum) hasSession(m ha.Incarnation) bool {
	for _, r := range qm.master.replicas {
		if r.phase == replicaStarted && r.self == m {
			return true
		}
	}
	return false
}

// transfersTo reports whether the proven incarnation of a member has a session.
func (qm *Quorum) transfersTo(id ha.BrokerID) bool {
	m, ok := qm.set.proven.Find(id)
	return ok && qm.hasSession(m)
}
