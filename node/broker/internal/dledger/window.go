package dledger

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"lockstep/internal/ha"
	"lockstep/storage"
)

type (
	entry = storage.RaftEntry
	index = storage.RaftIndex
)

// keptEntries is how many confirmed entries stay in the window for slower followers.
const keptEntries = 256

// window holds the positions of the newest entries, and is Raft's view of the log.
type window struct {
	entries   []entry // consecutive; the first is committed and counts as compacted
	commit    index
	confirmed index // committed, and durable here
	vote      storage.RaftVote
	voters    []uint64
}

func (w *window) first() entry     { return w.entries[0] }
func (w *window) last() entry      { return w.entries[len(w.entries)-1] }
func (w *window) has(i index) bool { return w.first().Index <= i && i <= w.last().Index }
func (w *window) at(i index) entry { return w.entries[i-w.first().Index] }

// truncate drops the entries behind i.
func (w *window) truncate(i index) { w.entries = w.entries[:i-w.first().Index+1] }

// compact forgets all but keptEntries below a committed index.
func (w *window) compact(i index) {
	if n := i - w.first().Index; n > keptEntries {
		w.entries = w.entries[n-keptEntries:]
	}
}

// InitialState implements raft.Storage.
func (w *window) InitialState() (*pb.HardState, *pb.ConfState, error) {
	return &pb.HardState{Term: new(uint64(w.vote.Term)), Vote: new(uint64(w.vote.For)), Commit: new(uint64(w.commit))},
		pb.EnsureConfState(&pb.ConfState{Voters: w.voters}), nil
}

// Entries implements raft.Storage. The entries carry no data; maxSize limits their log bytes.
func (w *window) Entries(lo, hi, maxSize uint64) ([]*pb.Entry, error) {
	from := index(lo)
	if from <= w.first().Index {
		return nil, raft.ErrCompacted
	}
	to := from + 1
	for to < index(hi) && uint64(w.at(to).End-w.at(from-1).End) <= maxSize {
		to++
	}
	return toRaft(w.entries[from-w.first().Index : to-w.first().Index]), nil
}

// Term implements raft.Storage.
func (w *window) Term(i uint64) (uint64, error) {
	switch {
	case index(i) < w.first().Index:
		return 0, raft.ErrCompacted
	case index(i) > w.last().Index:
		return 0, raft.ErrUnavailable
	}
	return uint64(w.at(index(i)).Term), nil
}

// FirstIndex implements raft.Storage.
func (w *window) FirstIndex() (uint64, error) { return uint64(w.first().Index) + 1, nil }

// LastIndex implements raft.Storage.
func (w *window) LastIndex() (uint64, error) { return uint64(w.last().Index), nil }

// Snapshot implements raft.Storage. There is none: a follower behind the window fetches.
func (w *window) Snapshot() (*pb.Snapshot, error) { return nil, raft.ErrSnapshotTemporarilyUnavailable }

func toRaft(entries []entry) []*pb.Entry {
	out := make([]*pb.Entry, len(entries))
	for i, e := range entries {
		out[i] = &pb.Entry{Index: new(uint64(e.Index)), Term: new(uint64(e.Term))}
	}
	return out
}

func (w *window) term() ha.MasterEpoch { return w.vote.Term }

// reset starts the window at a committed entry.
func (w *window) reset(entries ...entry) {
	first := entries[0].Index
	w.entries, w.commit, w.confirmed = entries, first, first
}

// unanchored reports a log that begins inside an entry and does not know its index yet.
func (w *window) unanchored() bool { return w.last().Index == 0 && w.last().End > 0 }

// sameOffsets checks that entries with equal index and term lie at equal offsets.
func (w *window) sameOffsets(prev index, b batch) error {
	differs := func(e entry) bool {
		return w.has(e.Index) && w.at(e.Index).Term == e.Term && w.at(e.Index) != e
	}
	if w.at(prev).End != b.start || slices.ContainsFunc(b.entries, differs) {
		return fmt.Errorf("the leader has other records around entry %d: move this store directory away and start empty", prev)
	}
	return nil
}
