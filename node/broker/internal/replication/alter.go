package replication

import (
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/role"
	"lockstep/node/internal/syncset"
	"lockstep/node/wire"
)

// desired is the set this master wants now.
func (qm *Quorum) desired() syncset.Proposal {
	s := &qm.set
	standing := syncset.Standing{Unheard: s.unheard.at(qm.env.Now.Mono), Floor: qm.authority.Floor(), Needed: qm.Needed()}
	standing.RollCall = qm.rollCall()
	for _, c := range s.clocks {
		if c.lagging {
			standing.Lagging = append(standing.Lagging, c.id)
		}
		if c.gone {
			standing.Gone = append(standing.Gone, c.id)
		}
		if c.suspect != "" {
			standing.Suspect = append(standing.Suspect, c.id)
		}
	}
	return s.Desired(&standing, qm.slaves())
}

// settleProposals asks for the desired set. One request is under way at most; an
// unanswered one stays in the union for good, and is overcome by proposing again
// at the same base: whatever commits first raises the set epoch and so refuses
// the others (P3).
func (qm *Quorum) settleProposals() {
	s := &qm.set
	if c := &s.call; c.Open && (c.Expired(qm.env.Now.Mono, qm.link.RequestTimeout()) || c.Session != qm.link.LeaderSession()) {
		c.Open = false // unknown outcome: it stays in the union
		qm.link.SuspectLeader()
	}
	if s.call.Open || qm.env.Now.Mono < s.retry || qm.link.LeaderSession() == 0 || qm.role.Stop() >= role.StopHandover {
		return
	}
	if len(s.Proposals) == 0 && !qm.setChanges() && !qm.policyOutdated() {
		return
	}
	// A member that holds a proposal up either catches up or is dropped for lagging.
	p := qm.desired()
	if !s.KeepsCopies(p.Set, qm.env.Policy.Stated(), qm.waiters.acknowledged, qm.slaves()) {
		return
	}
	p = s.Propose(p)
	if !qm.wantsReplicaLease(p.Set) {
		qm.authority.EndProlongation()
	}
	s.asked, s.dirty = p, true
	s.call.Begin(qm.env.NextOpaque(), qm.link.LeaderSession(), qm.env.Now.Mono)
	qm.env.Request(s.call.Session, s.call.Opaque, wire.ReqAlterSyncStateSet, wire.AlterSyncStateSetRequest{
		BrokerName: qm.o.BrokerName, ClusterName: qm.o.BrokerClusterName, MasterBrokerID: qm.store.BrokerID(), MasterEpoch: qm.role.Epoch(),
		InvokeTime: qm.env.Now.Wall, Identity: qm.store.Identity(), Members: p.Members, Floor: qm.log.Confirm(), MinInSync: int32(qm.o.MinInSync()),
		Policy: qm.env.Policy.Stated(), ReplicaLease: qm.wantsReplicaLease(p.Set),
	}, wire.MarshalBody(wire.SyncStateSetBody{SyncStateSet: p.Set, SyncStateSetEpoch: s.Epoch}))
	qm.env.Emit(event.Event{Kind: event.AlterProposed, Broker: qm.store.BrokerID(), Epoch: qm.role.Epoch(), SetEpoch: s.Epoch, Set: p.Set})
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
	return len(s.Proven) != len(s.Committed) && qm.wantsOther()
}

func (qm *Quorum) wantsOther() bool { return qm.set.Changes(qm.desired()) }

// AlterAnswer takes the controllers' answer to a proposal. It counts only for the
// proposal it answers, at the base that proposal was made at: a new base or epoch
// has ended the call, so a late answer finds nothing.
func (qm *Quorum) AlterAnswer(s node.SessionID, f *wire.Frame) bool {
	if !qm.set.call.Answers(s, f) {
		return false
	}
	p := qm.set.asked
	qm.set.call.Open = false
	code := f.Head.Code
	if qm.audit != nil {
		defer qm.auditAdopted(f)
	}
	if code == wire.CodeSuccess {
		qm.set.named = p.Members
		qm.alterDone(f)
		qm.set.named = nil
		return true
	}
	if qm.audit != nil {
		qm.auditRefusal(&f.Head)
	}
	qm.env.Emit(event.Event{Kind: event.AlterRefused, Broker: qm.store.BrokerID(), Epoch: qm.role.Epoch(), SetEpoch: qm.set.Epoch, Code: code, Text: f.Head.Remark})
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

// alterRefused takes the refusal of one send. Slaves that the proposal would have let in wait a while.
func (qm *Quorum) alterRefused(p syncset.Proposal) {
	for _, r := range qm.master.replicas {
		if r.joining.active && p.Set.Has(r.self.Broker) {
			qm.stopJoining(r)
			r.joining.pause = qm.env.Now.Mono.Add(refusedProposalPause)
		}
	}
	qm.set.Refused(p)
	qm.set.dirty = true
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
	old := s.Committed
	if !s.Adopt(set, epoch, s.named, qm.slaves()) {
		return
	}
	s.call.Open, s.dirty = false, true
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
		// A member that came in just now has a session, or it is gone already. So has a new
		// incarnation, which has inherited the clock of one that is gone.
		c := &s.clocks[i]
		c.gone = !qm.transfersTo(c.id)
		if !old.Has(c.id) {
			c.lagging = false
		}
	}
	qm.env.Emit(event.Event{Kind: event.SetAdopted, Broker: qm.store.BrokerID(), Epoch: qm.role.Epoch(), SetEpoch: epoch, Set: set})
}

// transfersTo reports whether the proven incarnation of a member has a session.
func (qm *Quorum) transfersTo(id ha.BrokerID) bool {
	m, ok := qm.set.Proven.Find(id)
	return ok && syncset.HasSession(qm.slaves(), m)
}
