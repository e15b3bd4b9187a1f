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

// If a controller goes on blindly (see logDoubt), its quorum may begin a second branch of the log, while an absent
// controller holds the first. This file keeps the two branches apart (V5): they share no term, and the one that a
// majority follows survives.

// majorityField of a Raft message says that its sender leads, and that a majority has taken an entry of its term.
const majorityField protowire.Number = 1004

// A blind controller skips leastSkip terms, and a drawn number more. The lost branch may have skipped
// from the same term, so a fixed number would lead both to the same one.
const (
	leastSkip = 256
	// wideTerms are those in which skips are drawn from a wide range.
	wideTerms = 1 << 30
	// leastSpread is the range behind them.
	leastSpread = 4096
)

// skipSpread is the range from which a skip is drawn, and so one over the chance that two branches meet. It is
// about a million. A lease's generation has only 32 bits for the term, so it shrinks after thousands of skips.
func skipSpread(term uint64) uint64 {
	left := wideTerms - min(term, wideTerms)
	return max(left>>10, leastSpread)
}

// termAfterLoss is where a recovered cluster begins. Brokers follow the highest term, and the lost
// controllers may have held elections, and skipped, since the known one.
func termAfterLoss(known uint64) uint64 {
	const elections, skips = 100_000, 32
	return known + elections + skips*(leastSkip+skipSpread(known))
}

// divergedPeers are the leaders without a majority whose logs contradict what this controller has applied.
type divergedPeers struct {
	ids []uint64
	// applied is this controller's applied index when it met them. Once it applies more, it has heard a leader with a
	// majority. That leader deals with them, so the list is dropped.
	applied uint64
}

// skipTerms leaves the terms in which this controller may have voted, and returns its new term. Raft has
// no call for that, but takes any higher term from an answer. A leader of the old term steps down when it hears of it.
func (rf *Raft) skipTerms(now node.Now, from uint64) uint64 {
	self := rf.Local.RaftID
	term := from + leastSkip + prng.Hash(uint64(now.Wall), self)%skipSpread(from)
	err := rf.rn.Step(&pb.Message{Type: pb.MsgAppResp.Enum(), From: new(self), To: new(self), Term: new(term)})
	if errors.Is(err, raft.ErrStepPeerNotFound) { // it is no member, so nobody counts on it
		return from
	}
	invariant.That(err == nil, "raft refused a higher term: %v", err)
	rf.campaign()
	return term
}

// announceMajority adds majorityField to an encoded Raft message.
func (rf *Raft) announceMajority(message []byte) []byte {
	if !rf.Ready() || rf.state.Level < feature.LostEntries || !rf.majorityVerified() {
		return message
	}
	return protowire.AppendBytes(protowire.AppendTag(message, majorityField, protowire.BytesType), nil)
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

func hasMajority(m *pb.Message) bool {
	_, found := unknownField(m, majorityField)
	return found
}

// fromDivergedPeer reports whether a diverged peer asks for a vote, or sends as a leader without a majority.
func (rf *Raft) fromDivergedPeer(m *pb.Message) bool {
	if rf.diverged.applied != rf.Applied {
		rf.diverged = divergedPeers{}
	}
	kind := m.GetType()
	asks := kind == pb.MsgPreVote || kind == pb.MsgVote || raftnode.FromLeader(kind)
	return asks && !hasMajority(m) && slices.Contains(rf.diverged.ids, m.GetFrom())
}

// handleOtherBranch deals with a leader that has another entry at an applied index. If that leader has a majority, this
// controller gives up its store. Otherwise the leader may be alone on its branch, and gets no more support from here.
func (rf *Raft) handleOtherBranch(m *pb.Message, index uint64) {
	if hasMajority(m) || rf.state.Level < feature.LostEntries {
		rf.discard(fmt.Sprintf("the leader has another entry %d than this controller has committed: "+
			"the disk of another controller lost confirmed writes", index))
		return
	}
	rf.diverged = divergedPeers{append(rf.diverged.ids, m.GetFrom()), rf.Applied}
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
		newerThanApplied := errors.Is(err, raft.ErrCompacted) && theirs.Term > rf.appliedTerm
		if differs || newerThanApplied {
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
