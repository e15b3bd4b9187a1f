package consensus

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"lockstep/node"
	"lockstep/node/controller/internal/state"
)

// A controller that lost its store comes back as a new member (P17): the leader
// replaces the old member number by a new one that first learns and then votes. The
// old number, which may have voted and acknowledged, never speaks again.

// SettleControllers proposes the next change of the controllers' membership, one at
// a time: replace a member that lost its store, or give a vote to one that has
// caught up. It reports whether it proposed.
func (rf *Raft) SettleControllers(now node.Now) bool {
	if now.Mono < rf.lead.changeAt || len(rf.Conf.GetVotersOutgoing()) > 0 {
		return false
	}
	cc := rf.promotion()
	if cc == nil {
		cc = rf.replacement(now.Mono)
	}
	if cc == nil {
		return false
	}
	rf.lead.changeAt = now.Mono.Add(rf.o.RequestTimeout)
	return rf.rn.ProposeConfChange(cc) == nil // refused: tried again later
}

// promotion gives a vote to a learner that holds everything applied here.
func (rf *Raft) promotion() *pb.ConfChangeV2 {
	if len(rf.Conf.GetLearners()) == 0 {
		return nil
	}
	progress := rf.rn.Status().Progress
	for _, id := range rf.Conf.GetLearners() {
		p, ok := progress[id]
		if ok && p.RecentActive && rf.verified(id) && p.Match >= rf.Applied {
			return &pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{change(pb.ConfChangeAddNode, id)}}
		}
	}
	return nil
}

// replacement swaps the member number of a peer that asks to be taken in anew. An empty store may be
// a wrong path or a second process, so the old member must be silent, and the new one must answer at
// its configured address.
func (rf *Raft) replacement(now node.Time) *pb.ConfChangeV2 {
	for _, p := range rf.mesh.Peers {
		old, member := rf.state.VoterOf(p.Node)
		asks := member && p.Rejoin != "" && p.Rejoin != old.Store && p.Welcome && p.Heard.Store == p.Rejoin
		if !asks || now < max(p.SpokeAt, rf.lead.since).Add(2*rf.o.ElectionTimeout()) || !rf.canSpare(now, old.RaftID) {
			continue
		}
		next := state.Voter{RaftID: old.RaftID + state.LifeStep, Node: p.Node, Store: p.Rejoin}
		return &pb.ConfChangeV2{Context: state.Readmission(next), Changes: []*pb.ConfChangeSingle{
			change(pb.ConfChangeRemoveNode, old.RaftID), change(pb.ConfChangeAddLearnerNode, next.RaftID),
		}}
	}
	return nil
}

// canSpare reports whether the other voters are a healthy majority of all, and no learner is catching up.
func (rf *Raft) canSpare(now node.Time, id uint64) bool {
	healthy, _ := rf.votersWithout(now, id)
	otherCatchesUp := func(learner uint64) bool {
		p := rf.mesh.PeerWith(learner)
		return learner != id && p != nil && p.Up && p.Rejoin == ""
	}
	return 2*healthy > len(rf.Conf.GetVoters()) && !slices.ContainsFunc(rf.Conf.GetLearners(), otherCatchesUp)
}

func change(kind pb.ConfChangeType, id uint64) *pb.ConfChangeSingle {
	return &pb.ConfChangeSingle{Type: kind.Enum(), NodeId: new(id)}
}

// MembersCalm reports whether no controller waits to be taken in.
func (rf *Raft) MembersCalm() bool {
	for _, p := range rf.mesh.Peers {
		if p.Rejoin != "" {
			return false
		}
	}
	return len(rf.Conf.GetLearners()) == 0 && len(rf.Conf.GetVotersOutgoing()) == 0
}
