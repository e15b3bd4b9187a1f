package consensus

import (
	"fmt"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/controller/internal/peers"
	"lockstep/node/controller/internal/state"
	"lockstep/node/internal/raftnode"
	"lockstep/node/wire"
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
func (rf *Raft) startRaft(rec raftstore.Recovered) error {
	rf.log = raft.NewMemoryStorage()
	rf.Conf, rf.guard, rf.doubt = &pb.ConfState{}, rf.newGuard(), logDoubt{}
	if s := rec.Snapshot; s != nil {
		if err := rf.restore(snapshotToRaft(s)); err != nil {
			return err
		}
		rf.snapped = s.Index
	}
	if err := rf.log.SetHardState(hardToRaft(rec.Hard)); err != nil {
		return fmt.Errorf("controller log: %w", err)
	}
	if err := rf.log.Append(entriesToRaft(rec.Entries)); err != nil {
		return fmt.Errorf("controller log: %w", err)
	}
	rf.replayed = rec.Hard.Commit
	rf.store.durable = rec.Hard
	rn, err := raftnode.New(raft.Config{
		ID: rf.Local.RaftID, ElectionTick: rf.o.ElectionTicks, HeartbeatTick: rf.o.HeartbeatTicks,
		Storage: rf.log, Applied: rf.Applied,
		MaxSizePerMsg: maxRaftMessage, MaxInflightMsgs: maxRaftInflight, MaxUncommittedEntriesSize: maxUncommitted,
	})
	if err != nil {
		return fmt.Errorf("controller raft: %w", err)
	}
	rf.rn, rf.Local.Phase, rf.Why = rn, peers.PhaseMember, ""
	rf.term = rec.Hard.Term
	rf.followVoters()
	return nil
}

// restore replaces state and log by a snapshot.
func (rf *Raft) restore(s *pb.Snapshot) error {
	restored, err := state.DecodeState(s.GetData())
	if err != nil {
		return fmt.Errorf("controller snapshot at %d: %w", s.GetMetadata().GetIndex(), err)
	}
	if err := rf.log.ApplySnapshot(s); err != nil {
		return fmt.Errorf("controller snapshot at %d: %w", s.GetMetadata().GetIndex(), err)
	}
	*rf.state = restored
	rf.Applied, rf.appliedTerm = s.GetMetadata().GetIndex(), s.GetMetadata().GetTerm()
	rf.Conf = s.GetMetadata().GetConfState()
	rf.followSettings()
	rf.followVoters()
	rf.mesh.FollowMembers()
	return nil
}

// DrainRaft performs everything raft wants and reports whether there was anything.
func (rf *Raft) DrainRaft(now node.Now) bool {
	if rf.rn == nil || rf.env.Exit != nil || rf.discarded != "" || !rf.rn.HasReady() {
		return false
	}
	for rf.rn.HasReady() && rf.env.Exit == nil {
		rf.followRole(now)
		if rf.lead != nil {
			rf.SettleDoubt(now) // in one write with the term's first entry, so that a crash cannot forget the doubt
		}
		rd := rf.rn.Ready()
		for _, rs := range rd.ReadStates {
			rf.barrierReached(rs)
		}
		for _, m := range rd.Messages {
			rf.route(now, m)
		}
	}
	return true
}

// route delivers a message of raft: to the store, to the state, or to a peer.
func (rf *Raft) route(now node.Now, m *pb.Message) {
	switch m.GetTo() {
	case raft.LocalAppendThread:
		rf.storeAppend(m)
	case raft.LocalApplyThread:
		for _, e := range m.GetEntries() {
			rf.applyEntry(now, e)
		}
		rf.respond(m.GetResponses())
	default:
		rf.sendRaft(m)
	}
}

// respond delivers the messages that waited for a local write or an apply.
func (rf *Raft) respond(ms []*pb.Message) { rf.rn.Deliver(ms, rf.sendRaft) }

// applyEntry applies one committed entry.
func (rf *Raft) applyEntry(now node.Now, e *pb.Entry) {
	invariant.That(e.GetIndex() == rf.Applied+1, "entry %d applied after %d", e.GetIndex(), rf.Applied)
	rf.Applied, rf.appliedTerm = e.GetIndex(), e.GetTerm()
	rf.env.News()
	if e.GetType() != pb.EntryNormal {
		rf.applyMembership(now, e)
		return
	}
	if len(e.GetData()) == 0 {
		return // a new leader's first entry
	}
	rf.applyCommand(now, e, e.GetData())
}

// applyCommand applies the command that an entry carries and reports whether it took effect.
func (rf *Raft) applyCommand(now node.Now, e *pb.Entry, data []byte) bool {
	o, cmd, err := state.DecodeCommand(data)
	if err != nil {
		// Every controller meets the same bytes; going on would let them differ.
		rf.env.Leave(node.ExitRefused, fmt.Sprintf("log entry %d: %v", e.GetIndex(), err))
		return false
	}
	apply := rf.state.Apply
	if rf.env.Audited {
		apply = rf.state.ApplyAudited
	}
	out := apply(cmd)
	if e.GetIndex() > rf.replayed {
		for _, ev := range out.Events {
			ev.Count = int64(e.GetIndex())
			rf.env.Emit(ev)
		}
	}
	if out.OK() {
		rf.followCommand(state.Unwrap(cmd))
	}
	rf.duties.RecordApplied(state.Unwrap(cmd), out)
	rf.resolve(now, o, out)
	return out.OK()
}

// followCommand updates what this controller derives from the replicated state.
func (rf *Raft) followCommand(cmd state.Command) {
	switch cmd.(type) {
	case *state.Configure:
		rf.followSettings()
	case *state.ChangeMember:
		rf.mesh.FollowMembers()
	case *state.Doubt:
		rf.state.NoteFork(rf.appliedTerm)
		rf.doubtApplied()
	}
}

// applyMembership follows a committed change of the voters.
func (rf *Raft) applyMembership(now node.Now, e *pb.Entry) {
	var cc pb.ConfChangeI
	if e.GetType() == pb.EntryConfChange {
		cc = &pb.ConfChange{}
	} else {
		cc = &pb.ConfChangeV2{}
	}
	if err := proto.Unmarshal(e.GetData(), cc.(proto.Message)); err != nil {
		rf.env.Leave(node.ExitRefused, fmt.Sprintf("log entry %d: membership change: %v", e.GetIndex(), err))
		return
	}
	// An operator's change carries a command. Any other is the leader's own: a readmission or a promotion.
	context := cc.AsV2().GetContext()
	if len(context) > 0 && context[0] == state.CommandContext {
		if !rf.applyCommand(now, e, context[1:]) {
			return
		}
	} else if err := rf.state.AdmitController(context); err != nil {
		rf.env.Leave(node.ExitRefused, fmt.Sprintf("log entry %d: membership change: %v", e.GetIndex(), err))
		return
	}
	rf.Conf, rf.changed = rf.rn.ApplyConfChange(cc), e.GetIndex()
	rf.followChangedVoters()
	if rf.lead != nil {
		rf.lead.changeAt = 0
	}
	rf.env.Emit(event.Event{Kind: event.MembersChanged, Set: rf.voterNumbers(), Count: int64(e.GetIndex())})
}

func (rf *Raft) voterNumbers() ha.IDs {
	ids := make([]ha.BrokerID, 0, len(rf.Conf.GetVoters()))
	for _, v := range rf.Conf.GetVoters() {
		ids = append(ids, state.NumberOf(v))
	}
	return ha.NewIDs(ids...)
}

// followRole compares raft's role with the machine's and starts or ends a term of
// leadership.
func (rf *Raft) followRole(now node.Now) {
	st := rf.rn.BasicStatus()
	leads := st.RaftState == raft.StateLeader
	if rf.lead != nil && (!leads || rf.lead.term != st.GetTerm()) {
		rf.endLeadership()
	}
	if leads && rf.lead == nil {
		rf.lead, rf.hasLed = &leadership{term: st.GetTerm(), since: now.Mono}, true
		rf.duties.BeginTerm(rf.lead.term, now.Mono)
	}
	if st.Lead != rf.Leader || (st.GetTerm() != rf.term && st.Lead != 0) {
		rf.env.Emit(event.Event{Kind: event.LeaderChanged, Broker: state.NumberOf(st.Lead), Count: int64(st.GetTerm())})
	}
	rf.Leader, rf.term = st.Lead, st.GetTerm()
}

// Ready reports whether this node may act and answer as the leader: everything
// committed before its term is applied.
func (rf *Raft) Ready() bool {
	return rf.lead != nil && rf.env.Exit == nil && rf.appliedTerm == rf.lead.term
}

// sendRaft sends m to its peer, or tells raft that it could not.
func (rf *Raft) sendRaft(m *pb.Message) {
	rf.noteAck(m)
	body := rf.announceLevel(raftnode.Encode(raftnode.NewBody(0), m))
	body = rf.announceMajority(rf.announceBlind(rf.announceHeard(m, body)))
	rf.rn.ReportSent(m, rf.mesh.SendPeer(m.GetTo(), body))
}

// receiveRaft steps a message of a verified peer. The message itself is not trusted: its sender and receiver must
// be those of the session, and it may not claim that this node holds an entry that it lacks.
func (rf *Raft) receiveRaft(now node.Now, s *peers.Session, body []byte) error {
	m, err := raftnode.Decode(body, s.RaftID, rf.Local.RaftID)
	if err != nil {
		return err
	}
	snap := m.GetSnapshot()
	if m.GetType() == pb.MsgSnap && snap != nil {
		if _, err := state.DecodeState(snap.GetData()); err != nil {
			return err
		}
	}
	rf.noteLevel(s, m)
	if !rf.admit(now, s, m) {
		return nil
	}
	st := rf.rn.BasicStatus()
	if m.GetFrom() == st.Lead && m.GetTerm() == st.GetTerm() && raftnode.FromLeader(m.GetType()) {
		rf.silence = 0
	}
	// Raft returns an error for a message that it ignores, such as a response from a removed peer.
	if err := rf.rn.Step(m); err != nil {
		return nil
	}
	rf.considerTransfer(now.Mono, s, m)
	return nil
}

// Leads reports whether Raft has made this node the leader. It may still be catching up.
func (rf *Raft) Leads() bool { return rf.lead != nil }

// Running reports whether this node takes part in Raft.
func (rf *Raft) Running() bool { return rf.rn != nil }

// CurrentTerm is the newest Raft term that this node knows.
func (rf *Raft) CurrentTerm() uint64 { return rf.term }

// PeerFrame takes a frame of another controller. After an error the session has to end.
func (rf *Raft) PeerFrame(now node.Now, id node.SessionID, f *wire.Frame) error {
	s := rf.mesh.Sessions[id]
	if s == nil || rf.discarded != "" {
		return nil
	}
	kind, payload, err := raftnode.Open(f)
	if err != nil {
		return err
	}
	if kind != peers.FrameRaft {
		rf.env.News()
	}
	verified := !s.Dialed && s.RaftID != 0
	switch {
	case kind == peers.FrameRaft && verified && rf.rn != nil:
		if rf.mesh.EndIfSuperseded(now.Mono, id) {
			return nil
		}
		s.Peer.SpokeAt = now.Mono
		rf.tickIdle(now.Mono)
		return rf.receiveRaft(now, s, payload)
	case kind == peers.FrameSettings && verified:
		return rf.receiveSettings(s, payload)
	case kind == peers.FrameReport && s.Dialed && s.Peer != nil:
		return rf.receiveReport(s, payload)
	}
	err = rf.mesh.Handshake(id, s, kind, payload)
	if kind == peers.FrameHello && err == nil {
		rf.sendReport(id, s)
	}
	rf.noticeReplacement()
	return err
}
