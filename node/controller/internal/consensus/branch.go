package consensus

import (
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"

	"lockstep/internal/feature"
	"lockstep/internal/invariant"
	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/controller/internal/state"
	"lockstep/node/internal/raftnode"
)

// A quorum with a blind member may begin a second branch of the log, while an absent controller holds the
// first. This file keeps the two apart (V5): they share no term, and the one that a majority follows survives.

// followedField of a Raft message says that its sender leads, and that a majority has taken an entry of its term.
const followedField protowire.Number = 1004

// A blind controller skips leastSkip terms, and a drawn number below skipSpread more. The lost
// branch may have skipped from the same term, so a fixed number would lead both to the same one.
const (
	leastSkip  = 256
	skipSpread = 4096
)

// strangers are the peers whose logs contradict what this controller has applied.
type strangers struct {
	ids     []uint64
	applied uint64 // once more is applied, a leader with a majority has been heard, and it deals with them
}

// skipTerms leaves the terms in which this controller may have voted, and returns its new term. Raft has
// no call for that, but takes any higher term from an answer. A leader of the old term steps down when it hears of it.
func (rf *Raft) skipTerms(now node.Now, from uint64) uint64 {
	self := rf.Local.RaftID
	term := from + leastSkip + prng.Hash(uint64(now.Wall), self)%skipSpread
	err := rf.rn.Step(&pb.Message{Type: pb.MsgAppResp.Enum(), From: new(self), To: new(self), Term: new(term)})
	if errors.Is(err, raft.ErrStepPeerNotFound) { // it is no member, so nobody counts on it
		return from
	}
	invariant.That(err == nil, "raft refused a higher term: %v", err)
	rf.campaign()
	return term
}

// announceFollowed adds followedField to an encoded Raft message.
func (rf *Raft) announceFollowed(message []byte) []byte {
	if !rf.Ready() || rf.state.Level < feature.LostEntries || !rf.majorityVerified() {
		return message
	}
	return protowire.AppendBytes(protowire.AppendTag(message, followedField, protowire.BytesType), nil)
}

// majorityVerified reports whether a majority has matched on its present connections. The followers of a
// leader that was frozen may have been rolled back since.
func (rf *Raft) majorityVerified() bool {
	voters, matched := rf.Conf.GetVoters(), 0
	for _, id := range voters {
		if id == rf.Local.RaftID || rf.verified(id) {
			matched++
		}
	}
	return 2*matched > len(voters)
}

func followed(m *pb.Message) bool {
	_, found := unknownField(m, followedField)
	return found
}

// shuns reports whether a message asks this controller to support a stranger.
func (rf *Raft) shuns(m *pb.Message) bool {
	if rf.strangers.applied != rf.Applied {
		rf.strangers = strangers{}
	}
	kind := m.GetType()
	asks := kind == pb.MsgPreVote || kind == pb.MsgVote || raftnode.FromLeader(kind)
	return asks && !followed(m) && slices.Contains(rf.strangers.ids, m.GetFrom())
}

// meetOtherBranch answers a leader that has another entry at an applied index. If it has a majority, this
// controller gives up its store. Otherwise it may be the only one on its branch, and gets no more support.
func (rf *Raft) meetOtherBranch(m *pb.Message, index uint64) {
	if followed(m) || rf.state.Level < feature.LostEntries {
		rf.discard(fmt.Sprintf("the leader has another entry %d than this controller has committed: the disk of another controller lost confirmed writes", index))
		return
	}
	rf.strangers = strangers{append(rf.strangers.ids, m.GetFrom()), rf.Applied}
}

// contradiction finds an entry of the leader that differs from one that is applied here. Raft rules that
// out, and would acknowledge the entry without looking at it. An entry that is only committed proves
// nothing: the durable log may still hold the one that it replaces.
func (rf *Raft) contradiction(m *pb.Message) (index uint64, found bool) {
	for _, theirs := range raftnode.Named(m) {
		if theirs.Index > rf.Applied {
			break
		}
		term, err := rf.log.Term(theirs.Index)
		differs := err == nil && term != theirs.Term
		if differs || errors.Is(err, raft.ErrCompacted) && theirs.Term > rf.appTerm {
			return theirs.Index, true
		}
	}
	return rf.Applied, rf.snapshotOfOtherBranch(m)
}

// snapshotOfOtherBranch compares a snapshot that lies beyond the applied entries, and so names none of them.
func (rf *Raft) snapshotOfOtherBranch(m *pb.Message) bool {
	if m.GetType() != pb.MsgSnap || m.GetSnapshot().GetMetadata().GetIndex() <= rf.Applied {
		return false
	}
	theirs, err := state.DecodeState(m.GetSnapshot().GetData())
	return err == nil && !theirs.Lineage.MayContinue(rf.state.Lineage)
}
