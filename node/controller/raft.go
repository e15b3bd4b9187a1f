package controller

import (
	"fmt"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/internal/raftnode"
	"lockstep/storage/raftstore"
)

// Bounds of raft traffic, so that one append always fits the store's and the
// frame's limits.
const (
	maxRaftMessage  = 256 << 10
	maxRaftInflight = 16
	maxUncommitted  = 4 << 20
)

// startRaft makes the raft member from what the store holds.
func (c *Controller) startRaft(rec raftstore.Recovered) error {
	c.log = raft.NewMemoryStorage()
	c.conf = &pb.ConfState{}
	if s := rec.Snapshot; s != nil {
		if err := c.restore(snapshotToRaft(s)); err != nil {
			return err
		}
		c.snapped = s.Index
	}
	if err := c.log.SetHardState(hardToRaft(rec.Hard)); err != nil {
		return fmt.Errorf("controller log: %w", err)
	}
	if err := c.log.Append(entriesToRaft(rec.Entries)); err != nil {
		return fmt.Errorf("controller log: %w", err)
	}
	c.replayed = rec.Hard.Commit
	c.store.durable = rec.Hard
	rn, err := raftnode.New(raft.Config{
		ID: c.raftID, ElectionTick: c.o.ElectionTicks, HeartbeatTick: c.o.HeartbeatTicks,
		Storage: c.log, Applied: c.applied,
		MaxSizePerMsg: maxRaftMessage, MaxInflightMsgs: maxRaftInflight, MaxUncommittedEntriesSize: maxUncommitted,
	})
	if err != nil {
		return fmt.Errorf("controller raft: %w", err)
	}
	c.rn, c.phase, c.why = rn, phaseMember, ""
	c.term = rec.Hard.Term
	return nil
}

// restore replaces state and log by a snapshot.
func (c *Controller) restore(s *pb.Snapshot) error {
	state, err := decodeState(s.GetData())
	if err != nil {
		return fmt.Errorf("controller snapshot at %d: %w", s.GetMetadata().GetIndex(), err)
	}
	if err := c.log.ApplySnapshot(s); err != nil {
		return fmt.Errorf("controller snapshot at %d: %w", s.GetMetadata().GetIndex(), err)
	}
	c.state = state
	c.applied, c.appTerm = s.GetMetadata().GetIndex(), s.GetMetadata().GetTerm()
	c.conf = s.GetMetadata().GetConfState()
	c.followSettings()
	c.followMembers()
	return nil
}

// drainRaft performs everything raft wants and reports whether there was anything.
func (c *Controller) drainRaft(now node.Now) bool {
	if c.rn == nil || c.exit != nil || !c.rn.HasReady() {
		return false
	}
	for c.rn.HasReady() && c.exit == nil {
		rd := c.rn.Ready()
		c.followRole(now)
		for _, rs := range rd.ReadStates {
			c.barrierReached(rs)
		}
		for _, m := range rd.Messages {
			c.route(now, m)
		}
	}
	return true
}

// route delivers a message of raft: to the store, to the state, or to a peer.
func (c *Controller) route(now node.Now, m *pb.Message) {
	switch m.GetTo() {
	case raft.LocalAppendThread:
		c.storeAppend(m)
	case raft.LocalApplyThread:
		for _, e := range m.GetEntries() {
			c.applyEntry(now, e)
		}
		c.respond(m.GetResponses())
	default:
		c.sendRaft(m)
	}
}

// respond delivers the messages that waited for a local write or an apply.
func (c *Controller) respond(ms []*pb.Message) { c.rn.Deliver(ms, c.sendRaft) }

// applyEntry applies one committed entry.
func (c *Controller) applyEntry(now node.Now, e *pb.Entry) {
	invariant.That(e.GetIndex() == c.applied+1, "entry %d applied after %d", e.GetIndex(), c.applied)
	c.applied, c.appTerm = e.GetIndex(), e.GetTerm()
	c.news()
	if e.GetType() != pb.EntryNormal {
		c.applyMembership(now, e)
		return
	}
	if len(e.GetData()) == 0 {
		return // a new leader's first entry
	}
	c.applyCommand(now, e, e.GetData())
}

// applyCommand applies the command that an entry carries and reports whether it took effect.
func (c *Controller) applyCommand(now node.Now, e *pb.Entry, data []byte) bool {
	o, cmd, err := decodeCommand(data)
	if err != nil {
		// Every controller meets the same bytes; going on would let them differ.
		c.leave(node.ExitRefused, fmt.Sprintf("log entry %d: %v", e.GetIndex(), err))
		return false
	}
	out := c.state.apply(cmd)
	if e.GetIndex() > c.replayed {
		for _, ev := range out.events {
			ev.Count = int64(e.GetIndex())
			c.emit(ev)
		}
	}
	if out.ok() {
		c.followCommand(unwrap(cmd))
	}
	c.recordApplied(now, unwrap(cmd), out)
	c.resolve(now, o, out)
	return out.ok()
}

// followCommand updates what this controller derives from the replicated state.
func (c *Controller) followCommand(cmd command) {
	switch cmd := cmd.(type) {
	case *configure:
		c.followSettings()
	case *changeMember:
		c.followMembers()
	case *clean:
		c.forgetCleaned(cmd)
	}
}

// applyMembership follows a committed change of the voters.
func (c *Controller) applyMembership(now node.Now, e *pb.Entry) {
	var cc pb.ConfChangeI
	if e.GetType() == pb.EntryConfChange {
		cc = &pb.ConfChange{}
	} else {
		cc = &pb.ConfChangeV2{}
	}
	if err := proto.Unmarshal(e.GetData(), cc.(proto.Message)); err != nil {
		c.leave(node.ExitRefused, fmt.Sprintf("log entry %d: membership change: %v", e.GetIndex(), err))
		return
	}
	if context := cc.AsV2().GetContext(); len(context) > 0 && context[0] == commandContext {
		if !c.applyCommand(now, e, context[1:]) {
			return
		}
	} else if err := c.state.admitController(context); err != nil {
		c.leave(node.ExitRefused, fmt.Sprintf("log entry %d: membership change: %v", e.GetIndex(), err))
		return
	}
	c.conf, c.changed = c.rn.ApplyConfChange(cc), e.GetIndex()
	if c.lead != nil {
		c.lead.changeAt = 0
	}
	c.emit(event.Event{Kind: event.MembersChanged, Set: c.voterNumbers(), Count: int64(e.GetIndex())})
}

func (c *Controller) voterNumbers() ha.IDs {
	ids := make([]ha.BrokerID, 0, len(c.conf.GetVoters()))
	for _, v := range c.conf.GetVoters() {
		ids = append(ids, numberOf(v))
	}
	return ha.NewIDs(ids...)
}

// followRole compares raft's role with the machine's and starts or ends a term of
// leadership.
func (c *Controller) followRole(now node.Now) {
	st := c.rn.BasicStatus()
	leads := st.RaftState == raft.StateLeader
	if c.lead != nil && (!leads || c.lead.term != st.HardState.GetTerm()) {
		c.endLeadership()
	}
	if leads && c.lead == nil {
		c.lead = newLeadership(st.HardState.GetTerm(), now.Mono)
	}
	if st.Lead != c.leader || st.HardState.GetTerm() != c.term && st.Lead != 0 {
		c.emit(event.Event{Kind: event.LeaderChanged, Broker: numberOf(st.Lead), Count: int64(st.HardState.GetTerm())})
	}
	c.leader, c.term = st.Lead, st.HardState.GetTerm()
}

// ready reports whether this node may act and answer as the leader: everything
// committed before its term is applied.
func (c *Controller) ready() bool {
	return c.lead != nil && c.exit == nil && c.appTerm == c.lead.term
}

// sendRaft sends m to its peer, or tells raft that it could not.
func (c *Controller) sendRaft(m *pb.Message) {
	c.rn.ReportSent(m, c.sendPeer(m.GetTo(), c.announceContact(m, c.announceLevel(raftnode.Encode(raftnode.NewBody(0), m)))))
}

// receiveRaft steps a message of a verified peer. The message may still be
// anything: its end points must be the session's, and it may not claim that this
// node holds what it does not.
func (c *Controller) receiveRaft(now node.Time, s *session, body []byte) error {
	m, err := raftnode.Decode(body, s.raftID, c.raftID)
	if err != nil {
		return err
	}
	if snap := m.GetSnapshot(); m.GetType() == pb.MsgSnap && snap != nil {
		if _, err := decodeState(snap.GetData()); err != nil {
			return err
		}
	}
	c.noteLevel(s, m)
	st := c.rn.BasicStatus()
	last, err := c.log.LastIndex()
	invariant.That(err == nil, "log end: %v", err)
	if m.GetType() == pb.MsgHeartbeat && m.GetTerm() >= st.HardState.GetTerm() && m.GetCommit() > max(last, st.HardState.GetCommit()) {
		// The leader knows that this node acknowledged more than it holds: its disk lost
		// what it had confirmed. Going on could vote away committed entries.
		c.leave(node.ExitSuspect, fmt.Sprintf("the log ends at %d but entry %d was acknowledged: the disk lost confirmed writes; move the store away, start empty and re-add this controller", last, m.GetCommit()))
		return nil
	}
	if m.GetFrom() == st.Lead && m.GetTerm() == st.HardState.GetTerm() && raftnode.FromLeader(m.GetType()) {
		c.silence = 0
	}
	// What raft does not want (a response from a removed peer) it ignores by an error.
	if err := c.rn.Step(m); err != nil {
		return nil
	}
	c.considerTransfer(now, s, m)
	return nil
}
