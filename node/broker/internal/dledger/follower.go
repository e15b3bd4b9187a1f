package dledger

import (
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker/internal/fifo"
)

// follower is the state of copying from a leader.
type follower struct {
	matched index        // the log is known to equal the leader's up to here
	offered batch        // the entries of the append that Raft is looking at
	pending batch        // accepted entries that wait for a truncation
	origin  ha.LogOffset // where the log begins anew once it is discarded; 0: it stays
	fetch   fetch
}

// newTerm forgets what was known of the last leader's log.
func (f *follower) newTerm(commit index) { f.matched, f.fetch = commit, fetch{} }

// rewriting reports that the commit log does not match the window yet.
func (m *Member) rewriting() bool {
	return m.log.Cutting() || len(m.follower.pending.entries) > 0 || m.follower.origin != 0
}

// congested reports that the log takes no further entries now.
func (m *Member) congested() bool {
	blocked, _ := m.store.Shortage()
	return blocked || m.rewriting() || int64(m.log.End()-m.log.Durable()) > m.o.HATransferWindow
}

// receiveHeartbeat steps a heartbeat. Raft believes its commit index unchecked, which is
// wrong for a log that was lost or restored, so it is capped at what is known to match.
func (m *Member) receiveHeartbeat(msg *pb.Message, fetchTo index) {
	term, commit := ha.MasterEpoch(msg.GetTerm()), index(msg.GetCommit())
	if term >= m.term() && commit > m.window.last().Index && m.window.vote.Intact {
		m.lostEntries(commit)
		return
	}
	msg.Commit = nil
	if term == m.term() {
		msg.Commit = new(uint64(min(commit, m.follower.matched)))
	}
	m.step(msg)
	if term == m.term() {
		m.follower.fetch.target = fetchTo
	}
}

// receiveAppend steps an append whose entries are in b.
func (m *Member) receiveAppend(msg *pb.Message, b batch) error {
	term, prev := ha.MasterEpoch(msg.GetTerm()), position{ha.MasterEpoch(msg.GetLogTerm()), index(msg.GetIndex())}
	if err := b.follows(prev, term); err != nil {
		return err
	}
	if term > m.term() { // a deposed leader first cuts its open entry
		m.step(&pb.Message{Type: pb.MsgHeartbeat.Enum(), From: msg.From, To: msg.To, Term: msg.Term})
	}
	if m.congested() || m.unanchored() || m.role.Master() {
		return nil
	}
	matches := term == m.term() && m.window.has(prev.index) && positionOf(m.window.at(prev.index)) == prev
	if matches {
		if err := m.sameOffsets(prev.index, b); err != nil {
			return err
		}
		if prev.index >= m.window.commit {
			m.follower.matched = max(m.follower.matched, prev.index+index(len(b.entries)))
		}
	}
	m.follower.offered, _ = b.split(len(b.entries))
	msg.Entries = toRaft(b.entries)
	m.step(msg)
	m.follower.offered = batch{}
	m.placePending()
	return nil
}

// sameOffsets checks that entries with equal index and term lie at equal offsets.
func (m *Member) sameOffsets(prev index, b batch) error {
	differs := func(e entry) bool {
		return m.window.has(e.Index) && m.window.at(e.Index).Term == e.Term && m.window.at(e.Index) != e
	}
	if m.window.at(prev).End != b.start || slices.ContainsFunc(b.entries, differs) {
		return fmt.Errorf("the leader has other records around entry %d: move this store directory away and start empty", prev)
	}
	return nil
}

// accept takes the offered entries from an index on, in place of those that conflict.
func (m *Member) accept(from index) {
	f := &m.follower
	_, f.pending = f.offered.split(int(from - f.offered.entries[0].Index))
	if from <= m.window.last().Index {
		m.window.truncate(from - 1)
		m.held = fifo.Queue[heldMessages]{} // they speak of the entries that go
		m.cutTornEntry()
	}
	m.window.entries = append(m.window.entries, f.pending.entries...)
}

// cutTornEntry truncates the records behind the last entry.
func (m *Member) cutTornEntry() {
	if end := m.window.last().End; end < m.log.End() {
		m.log.WantCut(end)
	}
}

// placePending appends accepted entries to the commit log. If a record is bad, none of
// them was acknowledged yet, and Raft starts again without them.
func (m *Member) placePending() {
	b := m.follower.pending
	if len(b.entries) == 0 || m.log.Cutting() {
		return
	}
	m.follower.pending = batch{}
	if !m.place(b) {
		m.window.truncate(b.entries[0].Index - 1)
		m.window.commit = min(m.window.commit, m.window.last().Index)
		m.cutTornEntry()
		m.startRaft()
	}
}

// place verifies and appends whole entries, and reports whether all were good.
func (m *Member) place(b batch) bool {
	rest, why := m.log.Arrive(b.bytes)
	if why != "" || len(rest) > 0 {
		m.env.Emit(event.Event{Kind: event.ChunkRefused, Broker: m.leader, Epoch: m.term(), Off: b.start, Off2: m.log.End(), Text: why})
		return false
	}
	m.recordEpochs(b.entries)
	return true
}

// recordEpochs adds the entries' terms to the log's epoch list.
func (m *Member) recordEpochs(entries []entry) {
	for _, e := range entries {
		if e.Term > m.log.Epochs().Last().Epoch {
			m.log.AddEpoch(ha.EpochStart{Epoch: e.Term, Start: e.TermStart})
			m.env.Emit(event.Event{Kind: event.EpochRecorded, Broker: m.leader, Epoch: e.Term, Off: e.TermStart})
		}
	}
}
