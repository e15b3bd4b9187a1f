package histories

import (
	"slices"
	"testing"

	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
	"lockstep/storage/raftstore"
)

// Types of etcd-raft's messages.
const (
	appendResponse = 4
	voteResponse   = 6
)

type raftMessage struct{ kind, to, term, index, reject int64 }

// encode writes the protocol buffer: each field's number, and then its value.
func (m raftMessage) encode() []byte {
	return numbers(1<<3, m.kind, 2<<3, m.to, 4<<3, m.term, 6<<3, m.index, 10<<3, m.reject)
}

func (m raftMessage) ofController() wire.Frame {
	frameHead := []byte{4, 0, 0, 0, 0}
	return wire.Frame{Link: wire.Raft, Body: append(frameHead, m.encode()...)}
}

// raftCases are for a member whose disk durably holds entry 5, and its vote for member 2 in term 3.
func raftCases(sends func(raftMessage) func(*history)) []testCase {
	return []testCase{
		{"the stored vote", accepted, sends(raftMessage{kind: voteResponse, term: 3, to: 2})},
		{"a vote for another", "vote-not-durable", sends(raftMessage{kind: voteResponse, term: 3, to: 3})},
		{"a vote in a later term", "vote-not-durable", sends(raftMessage{kind: voteResponse, term: 4, to: 2})},
		{"a vote in an earlier term", accepted, sends(raftMessage{kind: voteResponse, term: 2, to: 3})},
		{"a refused vote", accepted, sends(raftMessage{kind: voteResponse, term: 3, to: 3, reject: 1})},
		{"the stored entry", accepted, sends(raftMessage{kind: appendResponse, term: 3, index: 5})},
		{"the next entry", "append-not-durable", sends(raftMessage{kind: appendResponse, term: 3, index: 6})},
		{"an entry in a later term", "append-not-durable", sends(raftMessage{kind: appendResponse, term: 4, index: 5})},
	}
}

func TestRaftOfControllers(t *testing.T) {
	judgeAll(t, withControllers, raftCases(func(m raftMessage) func(*history) {
		return func(h *history) {
			h.persist("c1", raftstore.HardState{Term: 3, Vote: 2}, snapshot(5, controllerState(1, 1)))
			h.send("c1", m.ofController())
		}
	}))
}

func TestRaftOfDLedger(t *testing.T) {
	frameHead := []byte{18, 0, 0, 0, 0, 0, 0, 0}
	trailer := storage.EncodeTrailer(storage.RaftEntry{Term: 3})
	judgeAll(t, dledger, raftCases(func(m raftMessage) func(*history) {
		return func(h *history) {
			h.write("a1", storage.NameRaftVote, 0, storage.EncodeRaftVote(storage.RaftVote{Term: 3, For: 2}), true)
			// A trailer's queue offset is one less than its index.
			h.store("a1", record{topic: storage.RaftTopic, offset: 4, body: trailer})
			h.store("a1", record{topic: storage.RaftTopic, offset: 5, body: trailer, unsynced: true})
			h.send("a1", wire.Frame{Link: wire.Raft, Body: slices.Concat(frameHead, text(string(m.encode())))})
		}
	}))
}

func TestControllerState(t *testing.T) {
	entry, other := snapshot(5, controllerState(3, 1)), snapshot(5, controllerState(3, 1, 2))
	apply := func(h *history, name string, s *raftstore.Snapshot) {
		h.startController(name, s)
		h.send(name, success()) // the judge looks at a controller with each of its frames
	}
	appliedFrom := func(holders ...string) func(*history) {
		return func(h *history) {
			h.persist("c3", raftstore.HardState{Term: 1}, snapshot(4, controllerState(2, 1)))
			for _, name := range holders {
				h.persist(name, raftstore.HardState{Term: 1}, entry)
			}
			apply(h, "c1", entry)
		}
	}
	committed := appliedFrom("c1", "c2")
	secondApplies := func(s *raftstore.Snapshot) func(*history) {
		return func(h *history) {
			committed(h)
			apply(h, "c2", s)
		}
	}
	saves := func(s *raftstore.Snapshot) func(*history) {
		return func(h *history) {
			committed(h)
			h.diskDone("c1", storage.Op{Kind: storage.OpRaft, Raft: &raftstore.Request{Kind: raftstore.KindSave, Snapshot: s}})
		}
	}
	answers := func(field, value string) func(*history) {
		return func(h *history) {
			committed(h)
			answer := h.ask("c1", request(wire.ReqGetReplicaInfo, wire.ReplicaInfoRequest{BrokerName: group}))
			answer(withField(success(), field, value))
		}
	}
	judgeAll(t, withControllers, []testCase{
		{"durable on a majority", accepted, committed},
		{"durable on a minority", "applied-uncommitted", appliedFrom("c1")},
		{"one state at one index", accepted, secondApplies(entry)},
		{"two states at one index", "state-differs", secondApplies(other)},
		{"a snapshot of the state", accepted, saves(entry)},
		{"a snapshot of another", "state-differs", saves(other)},
		{"half a snapshot", "snapshot-unreadable", saves(&raftstore.Snapshot{Index: 5, Data: entry.Data[:len(entry.Data)/2]})},
		{"the applied epoch", accepted, answers("masterEpoch", "3")},
		{"a later epoch", "answer-uncommitted", answers("masterEpoch", "4")},
		{"a later set", "answer-uncommitted", answers("syncStateSetEpoch", "2")},
		{"a store that only lacks room to open", accepted, func(h *history) {
			for _, name := range []string{"c1", "c2", "c3"} {
				h.persist(name, raftstore.HardState{Term: 1}, entry)
				h.Disk(name).SetCapacity(0)
			}
			apply(h, "c1", entry)
		}},
		{"a store that would not open", "store-unreadable", func(h *history) {
			committed(h)
			h.write("c3", setup.ControllerDir+"/identity", 0, []byte("no identity"), true)
			vote := raftMessage{kind: voteResponse, term: 1}
			h.send("c3", vote.ofController())
		}},
	})
}
