package raftnode

import (
	"fmt"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"lockstep/internal/invariant"
	"lockstep/storage/raftstore"
)

// MaxNumber bounds terms and indexes, so that each has a successor.
const MaxNumber = 1 << 62

// Encode appends m to body.
func Encode(body []byte, m *pb.Message) []byte {
	body, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(body, m)
	invariant.That(err == nil, "raft message does not encode: %v", err)
	return body
}

// Decode reads a message that arrived on the connection between two members. It refuses
// other end points, local message types and malformed entries.
func Decode(payload []byte, from, to uint64) (*pb.Message, error) {
	m := &pb.Message{}
	if err := proto.Unmarshal(payload, m); err != nil {
		return nil, fmt.Errorf("raft message does not decode: %w", err)
	}
	if m.GetFrom() != from || m.GetTo() != to {
		return nil, fmt.Errorf("raft message from %d to %d on the session of %d to %d", m.GetFrom(), m.GetTo(), from, to)
	}
	if raft.IsLocalMsg(m.GetType()) || len(m.GetResponses()) > 0 || m.GetType() == pb.MsgProp {
		return nil, fmt.Errorf("raft message %s may not come from a peer", m.GetType())
	}
	if high := max(m.GetTerm(), m.GetLogTerm(), m.GetIndex(), m.GetCommit(), m.GetRejectHint(), m.GetVote()); high > MaxNumber {
		return nil, fmt.Errorf("raft message %s names %d: terms and indexes are 0 to %d", m.GetType(), high, uint64(MaxNumber))
	}
	return m, checkEntries(m)
}

// checkEntries refuses entries that Raft would panic on.
func checkEntries(m *pb.Message) error {
	for i, e := range m.GetEntries() {
		outOfSequence := m.GetType() == pb.MsgApp && e.GetIndex() != m.GetIndex()+1+uint64(i)
		if outOfSequence || len(e.GetData()) > raftstore.MaxEntryBytes {
			return fmt.Errorf("raft message %s: entry %d does not follow", m.GetType(), e.GetIndex())
		}
		if e.GetTerm() > MaxNumber {
			return fmt.Errorf("raft message %s: entry %d of term %d: terms are 0 to %d", m.GetType(), e.GetIndex(), e.GetTerm(), uint64(MaxNumber))
		}
	}
	if at := m.GetSnapshot().GetMetadata(); max(at.GetTerm(), at.GetIndex()) > MaxNumber {
		return fmt.Errorf("raft snapshot of term %d at %d: both are 0 to %d", at.GetTerm(), at.GetIndex(), uint64(MaxNumber))
	}
	return nil
}

// FromLeader reports whether only a leader sends messages of type t.
func FromLeader(t pb.MessageType) bool {
	return t == pb.MsgApp || t == pb.MsgHeartbeat || t == pb.MsgSnap
}
