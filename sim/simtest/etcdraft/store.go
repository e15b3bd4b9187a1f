package etcdraft

import (
	"encoding/json"
	"fmt"
	"hash/crc32"

	pb "go.etcd.io/raft/v3/raftpb"

	"lockstep/sim/simtest"
	"lockstep/sim/simtest/kv"
)

// store is the state machine. Its JSON is the data of a snapshot.
type store struct {
	Index    uint64
	Checksum uint32 // of all entries so far, and of the members that they made
	Values   map[string]string
	Sessions map[string]int // by client, the number of its newest put

	members *pb.ConfState
}

// firstSnapshot is the state with which every server begins, also a spare.
func firstSnapshot() *pb.Snapshot {
	members := &pb.ConfState{}
	for _, name := range servers[:firstVoters] {
		members.Voters = append(members.Voters, idOf(name))
	}
	metadata := &pb.SnapshotMetadata{Index: field(uint64(1)), Term: field(uint64(1)), ConfState: toRaft(members)}
	return &pb.Snapshot{Data: []byte(`{"Index":1,"Values":{},"Sessions":{}}`), Metadata: toRaft(metadata)}
}

func (s *server) install(snapshot *pb.Snapshot) error {
	s.store = &store{members: fromRaft(snapshot.Metadata.ConfState)}
	if err := json.Unmarshal(snapshot.Data, s.store); err != nil {
		return err
	}
	s.cluster.reached(s)
	return nil
}

func (s *server) apply(e entry) (err error) {
	if get(e.Index) != s.store.Index+1 {
		s.cluster.fail("%s is given entry %d after entry %d", s.env.Name, get(e.Index), s.store.Index)
	}
	facts := fmt.Appendf(nil, "%d %s", get(e.Term), e.Data)
	switch {
	case get(e.Type) == pb.EntryConfChangeV2:
		err = s.applyChange(e.Data)
		facts = append(facts, describe(s.store.members)...)
	case len(e.Data) > 0: // a new leader's entry is empty
		err = s.applyPut(e.Data)
	}
	s.store.Index, s.store.Checksum = get(e.Index), crc32.Update(s.store.Checksum, crc32.IEEETable, facts)
	s.cluster.reached(s)
	return err
}

func (s *server) applyChange(data []byte) error {
	var change pb.ConfChangeV2
	if err := unmarshal(data, &change); err != nil {
		return err
	}
	members := s.raft.ApplyConfChange(toRaft(&change))
	s.store.members = members
	s.env.Log("has %s", describe(members))
	if len(members.Learners) > 0 {
		s.env.Reach(reachLearner)
	}
	if joint(members) {
		s.env.Reach(reachJoint)
	}
	return nil
}

func (s *server) applyPut(data []byte) error {
	var op kv.Op
	if err := json.Unmarshal(data, &op); err != nil {
		return err
	}
	if op.Number > s.store.Sessions[op.Client] {
		s.store.Values[op.Key], s.store.Sessions[op.Client] = op.Value, op.Number
	}
	if s.puts[op.Client] == op.Number {
		delete(s.puts, op.Client)
		s.env.Send(op.Client, Message{Answer: &op})
	}
	if s.env.Phase() == simtest.Degraded {
		s.env.Reach(reachDegraded)
	}
	return nil
}
