package consensus

import (
	"fmt"
	"strings"

	"lockstep/node"
	"lockstep/node/controller/internal/env"
	"lockstep/node/controller/internal/peers"
	"lockstep/node/wire"
)

// NotLeader answers a request that only the leader may serve, with where to go.
func (rf *Raft) NotLeader(id node.SessionID, f *wire.Frame) {
	remark := "The controller is not in leader state"
	switch {
	case rf.Local.Phase != peers.PhaseMember:
		remark += ": " + rf.Why
	case rf.lead != nil:
		remark += ": this controller has just been elected and is catching up"
	case rf.Leader == 0:
		remark += ": no leader is known, a quorum of controllers may be missing"
	default:
		remark += ": the leader is " + rf.LeaderNode()
	}
	rf.env.Reply(id, f, env.Answer{Code: wire.CodeNotLeader, Remark: remark})
}

// LeaderNode is the configured id of the leader, "" when none is known.
func (rf *Raft) LeaderNode() string {
	v, _ := rf.state.Voter(rf.Leader)
	return v.Node
}

// Metadata answers with the controllers and their leader.
func (rf *Raft) Metadata(id node.SessionID, f *wire.Frame) {
	m := wire.ControllerMetadata{Group: rf.o.ControllerGroup, IsLeader: rf.Ready(), Term: rf.term}
	if rf.Leader != 0 && !rf.mesh.Removed() {
		m.LeaderID = rf.LeaderNode()
	}
	var peers []string
	for _, p := range rf.mesh.Members() {
		peers = append(peers, p.Node+":"+p.Addr)
		if p.Node == m.LeaderID && m.LeaderID != "" {
			m.LeaderAddress = p.Addr
		}
	}
	m.Peers = strings.Join(peers, ";")
	rf.env.Reply(id, f, env.Answer{Ext: wire.EncodeExt(m)})
}

// LeaderDetail says who leads, or why nobody does.
func (rf *Raft) LeaderDetail() string {
	switch {
	case rf.Local.Phase != peers.PhaseMember:
		return rf.Why
	case rf.mesh.Removed():
		return rf.o.SelfID + " " + peers.RemovedRemedy
	case rf.Leader == 0:
		why := fmt.Sprintf("no leader in term %d: a quorum of %d controllers may be missing", rf.term, len(rf.Conf.GetVoters())/2+1)
		if missing := rf.mesh.Unanswered(); missing != "" {
			why += "; no answer from " + missing
		}
		return why
	}
	return fmt.Sprintf("%s leads term %d", rf.LeaderNode(), rf.term)
}

// RaftGauges reports Raft's numbers for metrics.
func (rf *Raft) RaftGauges(report func(name string, value float64)) {
	report("controller_term", float64(rf.term))
	report("controller_applied_index", float64(rf.Applied))
	report("controller_pending_proposals", float64(len(rf.pending)))
	report("controller_pending_reads", float64(len(rf.reads)))
	report("controller_store_operations", float64(len(rf.store.inFlight)))
	if rf.Conf != nil {
		report("controller_voters", float64(len(rf.Conf.GetVoters())))
	}
}
