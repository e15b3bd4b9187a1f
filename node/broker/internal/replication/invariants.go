package replication

import (
	"slices"

	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/ack"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/internal/syncset"
	"lockstep/node/wire"
)

// Check asserts what must hold of replication between two steps.
func (ms *Master) Check() {
	ms.quorum.checkWaiters()
	ms.checkReplicas()
	ms.checkCatchupReads()
	ms.quorum.checkSet()
	ms.slave.check()
}

// checkCatchupReads asserts their count. A former master that starts over never learns the end of a late one.
func (ms *Master) checkCatchupReads() {
	counted := ms.catchupReads == ms.env.OpenOps(env.OwnerCatchup)
	invariant.That(counted || ms.log.DropsResults(), "the count of catch-up reads differs from those under way")
}

// checkWaiters asserts the order of the queue.
func (qm *Quorum) checkWaiters() {
	q := &qm.waiters.queue
	for s := q.First; s+1 < q.Next; s++ {
		x, y := q.At(s), q.At(s+1)
		invariant.That(x.End <= y.End && x.Deadline <= y.Deadline, "waiters out of order: %d@%d before %d@%d", x.End, x.Deadline, y.End, y.Deadline)
	}
	if q.Len() > 0 {
		invariant.That(q.At(q.Next-1).End <= qm.log.End(), "a waiter for %d, the log ends at %d", q.At(q.Next-1).End, qm.log.End())
	}
}

// checkReplicas asserts what each session may claim.
func (ms *Master) checkReplicas() {
	now := ms.env.Now.Mono
	for i, r := range ms.replicas {
		invariant.That(ms.env.KindOf(r.session) == env.SessionReplica, "the session of slave %d was given up", r.self.Broker)
		if r.phase != replicaStarted {
			continue
		}
		invariant.That(r.proven == ms.quorum.set.Proves(r.self), "slave %d: proven %v", r.self.Broker, r.proven)
		invariant.That(ms.role.Serving(), "a slave's session outlived the authority of epoch %d", ms.role.Epoch())
		invariant.That(r.verified <= r.acked && r.acked <= r.sent && r.sent <= ms.log.End(), "slave %d: verified %d, acked %d, sent %d, end %d",
			r.self.Broker, r.verified, r.acked, r.sent, ms.log.End())
		invariant.That(r.pace.confirmed <= r.pace.echoed && r.pace.echoed <= now, "slave %d has confirmed a frame that it has not seen", r.self.Broker)
		invariant.That(!r.joining.active || !r.learner, "learner %d joins the set", r.self.Broker)
		for _, o := range ms.replicas[:i] {
			invariant.That(o.phase != replicaStarted || o.self.Broker != r.self.Broker, "two sessions of broker %d transfer", r.self.Broker)
		}
	}
}

// checkSet asserts the relations of the sets.
func (qm *Quorum) checkSet() {
	s := &qm.set
	if !qm.role.Serving() {
		invariant.That(len(s.Proposals) == 0 && len(s.Committed) == 0, "a set without authority")
		return
	}
	invariant.That(s.Committed.Has(qm.store.BrokerID()), "the committed set %v lacks its master %d", s.Committed, qm.store.BrokerID())
	invariant.That(len(s.Proposals) <= syncset.MaxProposals, "%d unresolved proposals", len(s.Proposals))
	qm.checkClocks()
	if s.dirty {
		return
	}
	for _, set := range qm.possibleSets() {
		for _, id := range set {
			invariant.That(s.effective.Has(id), "broker %d may be in the set, and is not awaited", id)
		}
		for _, id := range s.certain {
			invariant.That(set.Has(id), "broker %d is counted, and the set may be %v", id, set)
		}
	}
	count := 0
	for _, r := range qm.master.replicas {
		invariant.That(!r.joining.active || s.effective.Has(r.self.Broker), "slave %d joins, and is not awaited", r.self.Broker)
		if qm.votes(r) {
			count++
			invariant.That(s.ackOf(r.self.Broker) == r.acked, "slave %d acknowledged %d, %d counts", r.self.Broker, r.acked, s.ackOf(r.self.Broker))
		}
	}
	invariant.That(count == len(s.acks), "%d acknowledgements count, of %d sessions", len(s.acks), count)
}

// checkClocks asserts that each member is timed, and is blamed only with a reason.
func (qm *Quorum) checkClocks() {
	if qm.o.Mode != config.ModeController {
		return
	}
	s := &qm.set
	invariant.That(len(s.clocks) == len(s.Committed)-1, "%d clocks for the set %v", len(s.clocks), s.Committed)
	for _, c := range s.clocks {
		behind := qm.env.Now.Mono.Sub(c.caughtUp)
		invariant.That(s.Committed.Has(c.id) && behind >= 0, "a clock of broker %d is %v old, and the set is %v", c.id, behind, s.Committed)
		invariant.That(!c.lagging || behind >= qm.o.HAMaxTimeSlaveNotCatchup, "member %d lags after %v", c.id, behind)
		if _, proven := s.Proven.Find(c.id); proven {
			r := qm.master.transferring(c.id)
			connected := r != nil && r.proven
			invariant.That(c.gone != connected, "member %d: connected %v, gone %v", c.id, connected, c.gone)
		}
	}
}

// check asserts that a slave's session is as far as its phase says.
func (sl *Slave) check() {
	u := &sl.up
	invariant.That(u.phase == upIdle || sl.role.Following(), "a %s is in phase %d with a master", sl.role.String(), u.phase)
	invariant.That((u.ask != 0) == (u.phase == upAsking) && (u.session != 0) == (u.phase > upAsking), "phase %d with the sessions %d and %d", u.phase, u.ask, u.session)
	invariant.That((u.welcome != nil) == (u.phase >= upCutting), "phase %d, welcomed: %v", u.phase, u.welcome != nil)
	if u.phase != upStarted {
		invariant.That(len(u.partial) == 0 && u.begins.Epoch == 0, "bytes of a master outlive its session")
		return
	}
	invariant.That(!sl.log.Cutting() && u.reported <= sl.log.Written(), "%d is acknowledged of a log that is written up to %d", u.reported, sl.log.Written())
	invariant.That(sl.Promised() >= u.reported, "%d is acknowledged, and %d is promised", u.reported, sl.Promised())
}

// audit is a second record of what a master has told producers and controllers.
type audit struct {
	// acknowledged is the highest end that was answered as proven in the epoch.
	epoch        ha.MasterEpoch
	acknowledged ha.LogOffset
	// sent has each proposal that has left and whose own refusal has not come.
	sent []sentProposal
}

type sentProposal struct {
	opaque int32
	epoch  ha.MasterEpoch
	base   ha.SetEpoch
	set    ha.IDs
}

// BeginAudit has each proposal checked from now on.
func (ms *Master) BeginAudit() {
	ms.quorum.audit = &audit{}
	ms.env.Audit.OnRequest = append(ms.env.Audit.OnRequest, ms.quorum.auditProposal)
}

// possibleSets lists each set that the controllers may have committed (P3). Under an audit it goes by what was sent.
func (qm *Quorum) possibleSets() []ha.IDs {
	sets := append(make([]ha.IDs, 0, 2), qm.set.Committed)
	if qm.audit == nil {
		for _, p := range qm.set.Proposals {
			sets = append(sets, p.Set)
		}
		return sets
	}
	qm.audit.sent = slices.DeleteFunc(qm.audit.sent, func(p sentProposal) bool { return p.epoch != qm.role.Epoch() || p.base != qm.set.Epoch })
	for _, p := range qm.audit.sent {
		sets = append(sets, p.set)
	}
	return sets
}

// auditProposal asserts that a new member holds all that was promised to anybody (P14).
func (qm *Quorum) auditProposal(opaque int32, header any) {
	h, ok := header.(wire.AlterSyncStateSetRequest)
	if !ok {
		return
	}
	promised := max(qm.role.BarrierEnd(), qm.log.Confirm())
	if qm.audit.epoch == qm.role.Epoch() {
		promised = max(promised, qm.audit.acknowledged)
	}
	var set ha.IDs
	for _, m := range h.Members {
		set = set.With(m.Broker)
		if !qm.set.Proves(m) {
			r := qm.master.transferring(m.Broker)
			invariant.That(r != nil && r.self == m && !r.learner, "%v is proposed, and does not copy this log as a member", m)
			invariant.That(r.acked >= promised, "%v is proposed with %d of %d promised bytes", m, r.acked, promised)
		}
	}
	invariant.That(h.Floor <= qm.log.Confirm(), "a proposal has the set offset %d, and %d is confirmed", h.Floor, qm.log.Confirm())
	qm.audit.sent = append(qm.audit.sent, sentProposal{opaque, h.MasterEpoch, qm.set.Epoch, set})
}

// auditRefusal notes the controllers' answer to a proposal. Only their verdict on the proposal itself ends it.
func (qm *Quorum) auditRefusal(h *wire.Head) {
	unknown := []int32{wire.CodeNotLeader, wire.CodeSystemError, wire.CodeSystemBusy}
	if !slices.Contains(unknown, h.Code) {
		qm.audit.sent = slices.DeleteFunc(qm.audit.sent, func(p sentProposal) bool { return p.opaque == h.Opaque })
	}
}

// auditAdopted asserts that a set which the controllers have accepted is in force.
func (qm *Quorum) auditAdopted(f *wire.Frame) {
	var h wire.AlterSyncStateSetResponse
	if f.Head.Code == wire.CodeSuccess && f.Header(&h) == nil {
		known := qm.authority.View().SetEpoch
		invariant.That(known >= h.NewSyncStateSetEpoch, "the controllers have accepted set epoch %d, and the record has %d", h.NewSyncStateSetEpoch, known)
	}
}

// holders counts the brokers of a set that have the log up to end, going by the disk and by the sessions.
func (qm *Quorum) holders(set ha.IDs, end ha.LogOffset) (n int) {
	class := ha.ClassDurable
	if qm.o.FlushDiskType == config.AsyncFlush {
		class = ha.ClassReceived
	}
	own := qm.env.Audit.Vouched(class)
	invariant.That(own >= end, "%d is promised, and the master's own disk vouches for %d", end, own)
	for _, id := range set {
		r := qm.master.transferring(id)
		stranger := r == nil || !r.proven && qm.set.Committed.Has(id)
		slaveHolds := !stranger && r.acked >= end
		if id == qm.store.BrokerID() || slaveHolds {
			n++
		}
	}
	return n
}

// auditAnswer asserts that a success has the copies that the policy asks for, whichever set is committed.
func (qm *Quorum) auditAnswer(w *replog.Waiter) {
	invariant.That(qm.role.Serving() && w.Epoch == qm.role.Epoch(), "a %s of epoch %d acknowledges a write of epoch %d", qm.role.String(), qm.role.Epoch(), w.Epoch)
	invariant.That(w.Epoch > qm.env.Audit.Fenced, "a master acknowledges after it has reported the end of epoch %d", w.Epoch)
	invariant.That(qm.authority.LeaseHeld(), "a master acknowledges without a lease")
	for _, set := range qm.possibleSets() {
		need := max(qm.env.Policy.Count, 1)
		if qm.env.Policy.Kind == ack.AllInSyncSet {
			need = len(set)
		}
		have := qm.holders(set, w.End)
		invariant.That(len(set) >= qm.authority.Floor() && have >= need, "%d is acknowledged with %d of %d copies in the set %v", w.End, have, need, set)
	}
	if a := qm.audit; a.epoch != w.Epoch || a.acknowledged < w.End {
		a.epoch, a.acknowledged = w.Epoch, w.End
	}
}

// auditConfirm asserts that consumers see only what every possible successor holds (P6).
func (qm *Quorum) auditConfirm(end ha.LogOffset) {
	if end <= qm.log.Confirm() {
		return
	}
	invariant.That(len(qm.set.Committed) >= qm.authority.Floor(), "%d is confirmed by the set %v, below the floor", end, qm.set.Committed)
	for _, set := range qm.possibleSets() {
		invariant.That(qm.holders(set, end) == len(set), "%d is confirmed, and a member of %v lacks it", end, set)
	}
}

// auditFrame asserts that a chunk is labelled with its own place, and goes to a slave that can take it.
func (ms *Master) auditFrame(r *replica, h *wire.Replica, body []byte) {
	if h.Kind == wire.ReplicaRefuse {
		return
	}
	invariant.That(ms.role.Serving() && h.Term == ms.role.Epoch(), "a %s of epoch %d speaks as master of epoch %d", ms.role.String(), ms.role.Epoch(), h.Term)
	invariant.That(h.Confirm == ms.log.Confirm(), "a slave is told the confirm offset %d, which is %d", h.Confirm, ms.log.Confirm())
	if h.Kind != wire.ReplicaAppend {
		return
	}
	invariant.That(h.Member == ms.quorum.set.Proves(r.self), "slave %d is told that it is a member: %v", r.self.Broker, h.Member)
	if len(body) == 0 {
		return
	}
	end, segment := h.Offset+ha.LogOffset(len(body)), ha.LogOffset(ms.o.MappedFileSizeCommitLog)
	last := ms.log.Epochs().CutAt(end).Last()
	invariant.That(h.Epoch == last.Epoch && h.EpochStart == last.Start && last.Start <= h.Offset,
		"the chunk [%d, %d) is sent as of epoch %d, and the log has %v", h.Offset, end, h.Epoch, ms.log.Epochs())
	invariant.That(h.Offset/segment == (end-1)/segment, "the chunk [%d, %d) crosses a segment", h.Offset, end)
	invariant.That(int64(h.Offset-r.acked) < ms.o.HATransferWindow, "a chunk at %d goes to a slave that has acknowledged %d", h.Offset, r.acked)
}

// auditFrame asserts what must be durable before a slave says how far its log reaches.
func (sl *Slave) auditFrame(h *wire.Replica) {
	a := sl.env.Audit
	if sl.up.sample != nil {
		return // it speaks as an empty slave, and stores nothing
	}
	switch h.Kind {
	case wire.ReplicaAck:
		invariant.That(h.Offset <= a.Vouched(h.Class), "%d is acknowledged as %v; written is %d, durable %d", h.Offset, h.Class, a.Written, a.Durable)
		invariant.That(!h.Confirms || !sl.link.Withholds(), "a slave that is ordered to withhold confirms its master")
	case wire.ReplicaStart:
		_, log := a.SavedEpoch()
		invariant.That(log == sl.store.Lineage(), "a slave begins to copy the log of store %q, and has saved %q", sl.store.Lineage(), log)
		fallthrough
	case wire.ReplicaHello:
		invariant.That(h.Offset == a.Durable && h.Offset == sl.log.End(), "a slave names its end %d; the log ends at %d, and %d is durable", h.Offset, sl.log.End(), a.Durable)
	}
	if sl.o.Mode == config.ModeController {
		saved, _ := a.SavedEpoch()
		invariant.That(h.Term == sl.role.Epoch() && saved >= h.Term, "a slave of epoch %d speaks in epoch %d, and has saved epoch %d", sl.role.Epoch(), h.Term, saved)
	}
}

// AuditStep asserts that no producer, slave or master waits for something that this broker could give it now.
// deadline is the broker's.
func (ms *Master) AuditStep(deadline node.Time) {
	now := ms.env.Now.Mono
	if q := &ms.quorum.waiters.queue; q.Len() > 0 {
		invariant.That(deadline <= q.Front().Deadline, "the broker sleeps beyond a producer's time-out")
	}
	for _, r := range ms.replicas {
		if r.phase != replicaStarted || r.sent < ms.log.Min() {
			continue
		}
		due := r.spoken.Add(ms.o.HASendHeartbeatInterval)
		invariant.That(now < due && deadline <= due, "slave %d gets no heartbeat in time", r.self.Broker)
		if r.sent == ms.log.End() && r.confirm < ms.log.Confirm() {
			invariant.That(deadline <= r.spoken.Add(confirmDelay), "slave %d does not learn of the confirm offset in time", r.self.Broker)
		}
		mayGo := int64(r.sent-r.acked) < ms.o.HATransferWindow && ms.o.MaxHATransferByteInSecond == 0 && !r.misplaced
		inMemory := r.sent >= ms.log.Written()
		invariant.That(!mayGo || !inMemory || r.sent >= ms.sendable(), "slave %d was sent %d of %d", r.self.Broker, r.sent, ms.log.End())
	}
	if sl := ms.slave; sl.up.phase == upStarted {
		invariant.That(deadline <= sl.up.spoken.Add(sl.o.AckInterval()), "the master gets no heartbeat in time")
		invariant.That(sl.up.reported >= ms.env.Audit.Durable && !sl.up.owed, "%d is durable, and %d is acknowledged", ms.env.Audit.Durable, sl.up.reported)
		invariant.That(ms.log.Confirm() >= min(sl.up.confirm, ms.env.Audit.Durable), "the master has confirmed %d, and this slave %d", sl.up.confirm, ms.log.Confirm())
	}
}
