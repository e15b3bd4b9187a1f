package etcdraft

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"math"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"lockstep/storage/vfs"
)

const (
	walName = "wal"
	// A record begins with its length and its checksum, of four bytes each.
	headerSize = 8
	// keptEntries stay in memory behind a new snapshot, so that a follower that is just behind needs none.
	keptEntries = 3
)

// wal is Raft's storage in memory, and a file with a record for each change. A record has the
// form of a MsgStorageAppend, so that a snapshot, entries and a hard state become durable together.
type wal struct {
	*raft.MemoryStorage
	disk vfs.FS
	file vfs.File
	end  int64

	term, vote, commit uint64
	snapshotIndex      uint64
}

// openWAL reads the file up to its first torn record, and writes it anew. A server without a file begins with first.
func openWAL(disk vfs.FS, first *pb.Snapshot) (*wal, error) {
	w := &wal{MemoryStorage: raft.NewMemoryStorage(), disk: disk}
	data, err := vfs.ReadFile(disk, walName)
	if errors.Is(err, fs.ErrNotExist) {
		err = w.take(&pb.Message{Snapshot: first})
	}
	for err == nil {
		body, rest, whole := cutRecord(data)
		if !whole {
			return w, w.rewrite()
		}
		var change pb.Message
		if err = unmarshal(body, &change); err == nil {
			data, err = rest, w.take(&change)
		}
	}
	return nil, err
}

func cutRecord(data []byte) (body, rest []byte, whole bool) {
	if len(data) < headerSize {
		return nil, nil, false
	}
	size, sum := int(binary.BigEndian.Uint32(data)), binary.BigEndian.Uint32(data[4:])
	data = data[headerSize:]
	if size == 0 || size > len(data) { // a power loss can leave zeros, whose checksum is right
		return nil, nil, false
	}
	return data[:size], data[size:], crc32.ChecksumIEEE(data[:size]) == sum
}

func record(change *pb.Message) ([]byte, error) {
	body, err := marshal(change)
	header := binary.BigEndian.AppendUint32(nil, uint32(len(body)))
	header = binary.BigEndian.AppendUint32(header, crc32.ChecksumIEEE(body))
	return append(header, body...), err
}

// changeOf is the record for these parts, any of which may be empty.
func changeOf(snapshot *pb.Snapshot, entries []entry, state hardState) *pb.Message {
	change := &pb.Message{Entries: entries}
	if snapshot != nil && !raft.IsEmptySnap(toRaft(snapshot)) {
		change.Snapshot = snapshot
	}
	if !raft.IsEmptyHardState(state) {
		change.Term, change.Vote, change.Commit = state.Term, state.Vote, state.Commit
	}
	return change
}

// append writes a change, and does not sync it.
func (w *wal) append(change *pb.Message) error {
	if change.Snapshot == nil && len(change.Entries) == 0 && get(change.Term) == 0 {
		return nil
	}
	data, err := record(change)
	if err != nil {
		return err
	}
	if _, err := w.file.WriteAt(data, w.end); err != nil {
		return err
	}
	w.end += int64(len(data))
	return w.take(change)
}

// take makes a change in memory.
func (w *wal) take(change *pb.Message) error {
	if snapshot := change.Snapshot; snapshot != nil {
		if err := w.ApplySnapshot(toRaft(snapshot)); err != nil {
			return err
		}
		w.snapshotIndex = get(snapshot.Metadata.Index)
	}
	if get(change.Term) > 0 {
		w.term, w.vote, w.commit = get(change.Term), get(change.Vote), get(change.Commit)
	}
	w.commit = max(w.commit, w.snapshotIndex)
	return errors.Join(w.SetHardState(w.hardState()), w.Append(change.Entries))
}

func (w *wal) hardState() hardState {
	return toRaft(&pb.HardState{Term: field(w.term), Vote: field(w.vote), Commit: field(w.commit)})
}

// compact replaces the entries up to an index by a snapshot. No sync may be under way.
func (w *wal) compact(index uint64, members *pb.ConfState, data []byte) error {
	if _, err := w.CreateSnapshot(index, members, data); err != nil {
		return err
	}
	w.snapshotIndex, w.commit = index, max(w.commit, index)
	if err := w.Compact(index - min(index, keptEntries)); err != nil && !errors.Is(err, raft.ErrCompacted) {
		return err
	}
	return errors.Join(w.file.Close(), w.rewrite())
}

// rewrite replaces the file by one durable record.
func (w *wal) rewrite() error {
	snapshot, err := w.Snapshot()
	if err != nil {
		return err
	}
	var entries []entry
	if last, _ := w.LastIndex(); last > w.snapshotIndex { // a MemoryStorage always knows it
		if entries, err = w.Entries(w.snapshotIndex+1, last+1, math.MaxUint64); err != nil {
			return err
		}
	}
	data, err := record(changeOf(fromRaft(snapshot), entries, w.hardState()))
	if err != nil {
		return err
	}
	if err := vfs.WriteAtomic(w.disk, walName, data); err != nil {
		return err
	}
	w.end = int64(len(data))
	w.file, err = w.disk.Open(walName)
	return err
}
