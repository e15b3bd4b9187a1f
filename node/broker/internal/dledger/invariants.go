package dledger

import (
	"bytes"

	pb "go.etcd.io/raft/v3/raftpb"

	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/replog"
	"lockstep/storage"
)

// Check asserts that the window describes the log, and that the role and the vote fit it.
func (m *Member) Check() {
	w := &m.window
	invariant.That(w.has(w.confirmed) && w.has(w.commit) && w.confirmed <= w.commit,
		"entries %d to %d, confirmed %d, committed %d", w.first().Index, w.last().Index, w.confirmed, w.commit)
	invariant.That(w.confirmed-w.first().Index <= keptEntries, "the window keeps %d confirmed entries", w.confirmed-w.first().Index)
	for i := max(1, len(w.entries)-entriesChecked); i < len(w.entries); i++ {
		prev, e := w.entries[i-1], w.entries[i]
		follows := e.Index == prev.Index+1 && e.End > prev.End && e.Term >= prev.Term && e.Level >= prev.Level
		invariant.That(follows && (e.Term == prev.Term) == (e.TermStart < prev.End), "entry %+v follows %+v", e, prev)
	}
	invariant.That(w.last().Term <= w.term(), "an entry of term %d in term %d", w.last().Term, w.term())
	m.guard.Check()
	if !m.active() {
		return
	}
	if m.role.Master() {
		invariant.That(m.leader == m.id && m.role.Epoch() == w.term() && w.vote.For == m.id && w.vote.Intact,
			"a master of epoch %d with leader %d and the vote %+v", m.role.Epoch(), m.leader, w.vote)
	}
	if m.follower.rewriting() {
		return
	}
	invariant.That(m.role.Master() || m.log.End() == w.last().End, "the log ends at %d, its last entry at %d", m.log.End(), w.last().End)
	invariant.That(w.unanchored() || m.log.Epochs().Last().Epoch >= w.last().Term, "the last entry has term %d, and the epochs are %v", w.last().Term, m.log.Epochs())
	invariant.That(m.follower.matched <= w.last().Index, "entry %d has matched, and the last is %d", m.follower.matched, w.last().Index)
}

// entriesChecked is how many of the newest entries one check compares with their predecessors.
const entriesChecked = 32

// audit is a second record of the vote file.
type audit struct {
	// issued is the vote that went to the disk last, as blob. durable is the newest that the disk has confirmed.
	issued, durable storage.RaftVote
	blob            []byte
	// opened is the end of the last whole entry that recovery has found.
	opened ha.LogOffset
}

// BeginAudit has each change of the vote and each cut checked from now on.
func (m *Member) BeginAudit() {
	m.audit = &audit{issued: m.window.vote, durable: m.window.vote, opened: m.window.last().End}
	m.env.Audit.OnDisk = append(m.env.Audit.OnDisk, m.auditOperation)
}

// durableVote is the vote that a crash would leave.
func (m *Member) durableVote() storage.RaftVote {
	if a := m.audit; bytes.Equal(a.blob, m.env.Audit.Saved(storage.NameRaftVote)) {
		a.durable = a.issued
	}
	return m.audit.durable
}

// auditOperation asserts that the vote file gives up its promise before the log does, and regains it before the claim.
func (m *Member) auditOperation(op *storage.Op) {
	durable := m.durableVote()
	switch {
	case op.Kind == storage.OpSave && op.Name == storage.NameRaftVote:
		m.audit.issued, m.audit.blob = m.window.vote, op.Blob
		invariant.That(bytes.Equal(op.Blob, storage.EncodeRaftVote(m.window.vote)), "the vote file gets %q, and the vote is %+v", op.Blob, m.window.vote)
	case op.Kind == storage.OpSave && op.Name == storage.NameBrokenClaim:
		invariant.That(durable.Intact, "the claim is restored before the vote is")
	case op.Kind == storage.OpTruncate && m.env.Audit.Skipped && op.Off == m.audit.opened: // they held the next entry's trailer
	case op.Kind == storage.OpReset, op.Kind == storage.OpTruncate && op.Off < m.log.Confirm():
		invariant.That(!durable.Intact, "committed entries are cut from %d, and the vote file says that the store is intact", op.Off)
	}
}

// auditVote asserts that a vote is never taken back, and is regained only over a durable log (V4).
func (m *Member) auditVote(v storage.RaftVote) {
	was := m.window.vote
	invariant.That(v.Term >= was.Term, "the term falls from %d to %d", was.Term, v.Term)
	if v.Term == was.Term && was.For != 0 {
		spent := !was.Intact && v.For == m.id // by a recovery, which does not know whom it had voted for
		invariant.That(v.For == was.For || spent, "the vote of term %d goes from %d to %d", v.Term, was.For, v.For)
	}
	for i, generation := range v.Generations {
		invariant.That(generation >= was.Generations[i], "the generations fall from %v to %v", was.Generations, v.Generations)
	}
	if was.Intact || !v.Intact {
		return
	}
	floor, known := m.guard.Floor()
	invariant.That(known || len(m.peers.all) == 0, "the vote is regained before every member has reported")
	for _, e := range m.window.entries {
		if !positionOf(e).raft().Before(floor) {
			invariant.That(e.End <= m.env.Audit.Durable, "the vote is regained over a log that is durable up to %d, and must reach %d", m.env.Audit.Durable, e.End)
			return
		}
	}
	invariant.That(false, "the vote is regained over a log that ends at %+v, and must reach %+v", m.window.last(), floor)
}

// auditMessage asserts that a crash would keep what a Raft message promises.
func (m *Member) auditMessage(msg *pb.Message) {
	if msg.GetReject() {
		return
	}
	durable, term := m.durableVote(), ha.MasterEpoch(msg.GetTerm())
	votedFor := func(id ha.BrokerID) bool { return durable.Term > term || durable.Term == term && durable.For == id }
	switch msg.GetType() {
	case pb.MsgVote, pb.MsgApp, pb.MsgHeartbeat:
		invariant.That(votedFor(m.id), "%v of term %d leaves, and the vote file has %+v", msg.GetType(), term, durable)
	case pb.MsgVoteResp:
		invariant.That(votedFor(ha.BrokerID(msg.GetTo())), "a vote of term %d for %d leaves, and the vote file has %+v", term, msg.GetTo(), durable)
	case pb.MsgAppResp:
		if at := index(msg.GetIndex()); at > m.window.first().Index {
			stored := m.window.has(at) && m.window.at(at).End <= m.env.Audit.Durable
			invariant.That(stored, "entry %d is acknowledged, and the log is durable up to %d", at, m.env.Audit.Durable)
		}
	}
}

// auditAnswer asserts that a success is committed in its own term, and durable here.
func (m *Member) auditAnswer(w *replog.Waiter, verdict replog.Verdict) {
	if verdict != replog.Proven {
		return
	}
	committed := m.window.at(m.window.commit)
	invariant.That(w.Epoch == m.window.term() && committed.Term == w.Epoch, "a write of term %d is acknowledged in term %d", w.Epoch, m.window.term())
	invariant.That(w.End <= min(committed.End, m.env.Audit.Durable), "%d is acknowledged; committed is %d, durable %d", w.End, committed.End, m.env.Audit.Durable)
}

// AuditStep asserts that the member announces and shows only what is durable, and holds back nothing that is.
// deadline is the broker's.
func (m *Member) AuditStep(deadline node.Time) {
	if !m.active() {
		return
	}
	w, saved := &m.window, m.durableVote()
	for i, generation := range m.stores.durable {
		invariant.That(generation <= saved.Generations[i], "the generations %v are announced, and the vote file has %v", m.stores.durable, saved.Generations)
	}
	invariant.That(deadline <= m.nextTick, "the member sleeps beyond its next tick")
	if m.waiters.Len() > 0 {
		first := m.waiters.Front()
		invariant.That(first.End > m.log.Confirm() && deadline <= first.Deadline, "a producer waits for %d, and %d is confirmed", first.End, m.log.Confirm())
	}
	if m.follower.rewriting() || w.unanchored() {
		return
	}
	shown := min(w.at(w.commit).End, m.env.Audit.Durable)
	invariant.That(m.log.Confirm() <= max(shown, m.log.SavedConfirm()), "%d is confirmed, and %d is committed and durable", m.log.Confirm(), shown)
}
