// Package raftnode is what controllers and DLedger brokers share of Raft: the settings
// and message delivery of etcd-raft, the guard of a store's vote, and the frames that carry
// its messages over wire.Raft connections. Each of them brings its own log storage and handshake.
package raftnode

import (
	"errors"
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"lockstep/internal/invariant"
)

// Node is a Raft member that a machine drives from its own loop.
type Node struct {
	*raft.RawNode
	id uint64
}

// New starts a member with asynchronous storage, pre-vote and the leader's quorum check.
// The caller sets identity, storage, timers and size limits.
func New(c raft.Config) (*Node, error) {
	c.AsyncStorageWrites, c.CheckQuorum, c.PreVote = true, true, true
	c.DisableProposalForwarding, c.StepDownOnRemoval = true, true
	c.ReadOnlyOption, c.Logger = raft.ReadOnlySafe, raftLogger{}
	rn, err := raft.NewRawNode(&c)
	if err != nil {
		return nil, err
	}
	return &Node{rn, c.ID}, nil
}

// Deliver steps the messages that are addressed to this member and sends the others.
func (n *Node) Deliver(ms []*pb.Message, send func(*pb.Message)) {
	for _, m := range ms {
		if m.GetTo() != n.id {
			send(m)
		} else if err := n.Step(m); err != nil && !errors.Is(err, raft.ErrStepPeerNotFound) { // it may have been removed meanwhile
			invariant.That(false, "raft refused its own %s: %v", m.GetType(), err)
		}
	}
}

// ReportSent tells Raft whether m was handed to a connection.
func (n *Node) ReportSent(m *pb.Message, sent bool) {
	status := raft.SnapshotFinish
	if !sent {
		n.ReportUnreachable(m.GetTo())
		status = raft.SnapshotFailure
	}
	if m.GetType() == pb.MsgSnap {
		n.ReportSnapshot(m.GetTo(), status)
	}
}

// Transferee returns the eligible voter with the longest log, or 0. Only a leader calls it.
func (n *Node) Transferee(eligible func(id uint64, pr tracker.Progress) bool) uint64 {
	var best, match uint64
	n.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if id != n.id && !pr.IsLearner && pr.Match >= match && eligible(id, pr) {
			best, match = id, pr.Match
		}
	})
	return best
}
