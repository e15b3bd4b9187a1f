package consensus

import (
	"slices"

	"go.etcd.io/raft/v3"

	"lockstep/internal/invariant"
	"lockstep/node/controller/internal/codec"
	"lockstep/node/controller/internal/config"
	"lockstep/storage/raftstore"
)

// CheckRaft asserts what must hold of Raft between batches.
func (rf *Raft) CheckRaft() {
	invariant.That(len(rf.pending) <= config.MaxPending+codec.MaxGroups, "%d proposals pending", len(rf.pending))
	invariant.That(len(rf.reads) <= config.MaxReads, "%d reads waiting", len(rf.reads))
	for _, p := range rf.pending {
		invariant.That(p.origin.Sequence <= rf.sequence, "proposal from the future")
	}
	if rf.rn == nil {
		return
	}
	st := rf.rn.BasicStatus()
	invariant.That(rf.Applied <= st.GetCommit(), "applied %d beyond committed %d", rf.Applied, st.GetCommit())
	invariant.That((rf.lead != nil) == (st.RaftState == raft.StateLeader), "leadership does not follow raft")
	if rf.env.Exit != nil || rf.discarded != "" {
		return
	}
	rf.guard.Check()
	stored := rf.store.durable
	invariant.That(stored.Term == st.GetTerm() && stored.Vote == st.GetVote(), "the vote is %d in term %d, and the store was given %+v",
		st.GetVote(), st.GetTerm(), stored)
	invariant.That(rf.snapped <= rf.Applied && rf.matched.Term <= st.GetTerm(), "a snapshot at %d and a match %+v; applied is %d, the term %d",
		rf.snapped, rf.matched, rf.Applied, st.GetTerm())
	saving := slices.ContainsFunc(rf.store.inFlight, func(op storeOp) bool { return op.request.Kind == raftstore.KindSave })
	invariant.That(saving == rf.saving, "a snapshot is being saved: %v, awaited: %v", saving, rf.saving)
}
