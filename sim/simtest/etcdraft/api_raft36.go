//go:build raft36

package etcdraft

import pb "go.etcd.io/raft/v3/raftpb"

// This is api.go for etcd-raft v3.6.

type (
	entry     = pb.Entry
	hardState = pb.HardState
)

func get[T any](field T) T { return field }

func field[T any](v T) T { return v }

func toRaft[T any](m *T) T { return *m }

func fromRaft[T any](m T) *T { return &m }

func singleChange(kind pb.ConfChangeType, id uint64) pb.ConfChangeSingle {
	return pb.ConfChangeSingle{Type: kind, NodeID: id}
}

func marshal(m *pb.Message) ([]byte, error) { return m.Marshal() }

func unmarshal(data []byte, m interface{ Unmarshal([]byte) error }) error { return m.Unmarshal(data) }
