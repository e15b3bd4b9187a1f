//go:build !raft36

package etcdraft

import (
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// From v3.7 on, etcd-raft's messages and their fields are pointers. In v3.6 they are values.
// These functions hide that, and api_raft36.go has them for the older form.

type (
	entry     = *pb.Entry
	hardState = *pb.HardState
)

// get reads a field.
func get[T any](field *T) (v T) {
	if field != nil {
		v = *field
	}
	return v
}

// field makes a field.
func field[T any](v T) *T { return &v }

// toRaft gives a message the form that the library takes.
func toRaft[T any](m *T) *T { return m }

// fromRaft points to a message that the library gave.
func fromRaft[T any](m *T) *T { return m }

func singleChange(kind pb.ConfChangeType, id uint64) *pb.ConfChangeSingle {
	return &pb.ConfChangeSingle{Type: &kind, NodeId: &id}
}

func marshal(m *pb.Message) ([]byte, error) { return proto.Marshal(m) }

func unmarshal(data []byte, m proto.Message) error { return proto.Unmarshal(data, m) }
