package dledger

import (
	pb "go.etcd.io/raft/v3/raftpb"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/internal/raftnode"
)

// raftDriver is what a follower needs of the member that runs Raft.
type raftDriver interface {
	leaderID() ha.BrokerID
	startRaft()
	step(msg *pb.Message)
	dropHeld()
	rememberLog()
}

// follower copies the leader's entries into the commit log.
type follower struct {
	*replica
	raft raftDriver

	matched index        // the log is known to equal the leader's up to here
	offered batch        // the entries of the append that Raft is looking at
	pending batch        // accepted entries that wait for a truncation
	origin  ha.LogOffset // where the log begins anew once it is discarded; 0: it stays
	gap     ha.LogOffset // what it then misses in front of origin
	fetch   fetch
	lag     lag
}

// newTerm forgets what was known of the last leader's log.
func (f *follower) newTerm(commit index) { f.matched, f.fetch = commit, fetch{} }

// Matched is the offset up to which a follower takes its log to equal that of the term's leader, or 0.
func (m *Member) Matched() (term ha.MasterEpoch, end ha.LogOffset) {
	if f := &m.follower; m.role.Following() && !f.rewriting() && !m.window.unanchored() && m.window.has(f.matched) {
		end = m.window.at(f.matched).End
	}
	return m.window.term(), end
}

// rewriting reports that the commit log does not match the window yet.
func (f *follower) rewriting() bool {
	return f.log.Cutting() || len(f.pending.entries) > 0 || f.origin != 0
}

// congested reports that the log takes no further entries now.
func (f *follower) congested() bool {
	blocked, _ := f.store.Shortage()
	return blocked || f.store.Moved() || f.rewriting() || int64(f.log.End()-f.log.Durable()) > f.o.HATransferWindow
}

// receiveHeartbeat steps a heartbeat. Raft believes its commit index unchecked, which is
// wrong for a log that was lost or restored, so it is capped at what is known to match.
// stated is where the leader last said that its log ends.
func (f *follower) receiveHeartbeat(msg *pb.Message, fetchTo index, stated position) {
	term, commit := ha.MasterEpoch(msg.GetTerm()), index(msg.GetCommit())
	if f.disproved(msg) {
		return
	}
	msg.Commit = nil
	if term == f.window.term() {
		msg.Commit = new(uint64(min(commit, f.matched)))
	}
	f.raft.step(msg)
	if term != f.window.term() {
		return
	}
	if !f.fetch.heard && stated.term == term {
		f.fetch.stated = stated.index
	}
	f.fetch.target, f.fetch.heard = fetchTo, true
	if commit < fetchTo && fetchTo <= f.matched {
		f.repeatAck(msg)
	}
}

// disproved reports whether the leader's message shows that this store has lost entries.
func (f *follower) disproved(msg *pb.Message) bool {
	return ha.MasterEpoch(msg.GetTerm()) >= f.window.term() && f.guard.Audit(msg, &f.window) != raftnode.NoLoss
}

// repeatAck acknowledges the matched entries again, by stepping an empty append. Raft recovers
// from a lost acknowledgement by resending, but the leader cannot resend what has left its memory.
func (f *follower) repeatAck(heartbeat *pb.Message) {
	if f.rewriting() || f.window.unanchored() {
		return
	}
	last := f.window.at(f.matched)
	f.raft.step(&pb.Message{Type: pb.MsgApp.Enum(), From: heartbeat.From, To: heartbeat.To, Term: heartbeat.Term,
		Index: new(uint64(last.Index)), LogTerm: new(uint64(last.Term))})
}

// receiveAppend steps an append whose entries are in b.
func (f *follower) receiveAppend(msg *pb.Message, b batch) error {
	term, prev := ha.MasterEpoch(msg.GetTerm()), position{ha.MasterEpoch(msg.GetLogTerm()), index(msg.GetIndex())}
	if err := b.follows(prev, term); err != nil {
		return err
	}
	if term > f.window.term() { // a deposed leader first cuts its open entry
		f.raft.step(&pb.Message{Type: pb.MsgHeartbeat.Enum(), From: msg.From, To: msg.To, Term: msg.Term})
	}
	if term == f.window.term() {
		f.lag.note(f.matched, index(msg.GetCommit()), f.env.Now.Mono, f.o.SlaveTimeout)
	}
	if f.congested() || f.window.unanchored() || f.role.Master() {
		return nil
	}
	msg.Entries = toRaft(b.entries)
	if f.disproved(msg) {
		return nil
	}
	matches := term == f.window.term() && f.window.has(prev.index) && positionOf(f.window.at(prev.index)) == prev
	if matches {
		if err := f.window.sameOffsets(prev.index, b); err != nil {
			return err
		}
		if prev.index >= f.window.commit {
			f.matched = max(f.matched, prev.index+index(len(b.entries)))
		}
	}
	f.offered, _ = b.split(len(b.entries))
	f.raft.step(msg)
	f.offered = batch{}
	f.placePending()
	return nil
}

// accept takes the offered entries from an index on, in place of those that conflict.
func (f *follower) accept(from index) {
	_, f.pending = f.offered.split(int(from - f.offered.entries[0].Index))
	if from <= f.window.last().Index {
		f.window.truncate(from - 1)
		f.raft.dropHeld() // they speak of the entries that go
		f.cutTornEntry()
	}
	f.window.entries = append(f.window.entries, f.pending.entries...)
}

// cutTornEntry truncates the records behind the last entry.
func (f *follower) cutTornEntry() {
	if end := f.window.last().End; end < f.log.End() {
		f.log.WantCut(end)
	}
}

// placePending appends accepted entries to the commit log. If a record is bad, none of
// them was acknowledged yet, and Raft starts again without them.
func (f *follower) placePending() {
	b := f.pending
	if len(b.entries) == 0 || f.log.Cutting() {
		return
	}
	f.pending = batch{}
	if !f.place(b) {
		f.window.truncate(b.entries[0].Index - 1)
		f.window.commit = min(f.window.commit, f.window.last().Index)
		f.cutTornEntry()
		f.raft.startRaft()
	}
}

// place verifies and appends whole entries, and reports whether all were good.
func (f *follower) place(b batch) bool {
	rest, why := f.log.Arrive(b.bytes)
	if why != "" || len(rest) > 0 {
		f.env.Emit(event.Event{Kind: event.ChunkRefused, Broker: f.raft.leaderID(), Epoch: f.window.term(), Off: b.start, Off2: f.log.End(), Text: why})
		return false
	}
	f.recordEpochs(b.entries)
	return true
}

// recordEpochs adds the entries' terms to the log's epoch list.
func (f *follower) recordEpochs(entries []entry) {
	for _, e := range entries {
		if e.Term > f.log.Epochs().Last().Epoch {
			f.log.AddEpoch(ha.EpochStart{Epoch: e.Term, Start: e.TermStart})
			f.env.Emit(event.Event{Kind: event.EpochRecorded, Broker: f.raft.leaderID(), Epoch: e.Term, Off: e.TermStart})
		}
	}
}
