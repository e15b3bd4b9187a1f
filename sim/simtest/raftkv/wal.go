package raftkv

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"lockstep/storage/vfs"
)

// wal is Raft's storage in memory, and a file with a checked line for each change.
type wal struct {
	*raft.MemoryStorage
	file vfs.File
	end  int64
}

// openLog reads the file up to its first torn line, and makes that much durable.
func openLog(disk vfs.FS, bugs Bugs) (*wal, error) {
	w := &wal{MemoryStorage: raft.NewMemoryStorage()}
	members := &pb.SnapshotMetadata{Index: new(uint64(1)), Term: new(uint64(1)), ConfState: &pb.ConfState{Voters: []uint64{1, 2, 3}}}
	if err := w.ApplySnapshot(&pb.Snapshot{Metadata: members}); err != nil {
		return nil, err
	}
	text, err := vfs.ReadFile(disk, "log")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for line := range bytes.Lines(text) {
		var sum uint32
		var data []byte
		var change pb.Message
		if _, torn := fmt.Sscanf(string(line), "%x %x\n", &sum, &data); torn != nil || !bytes.Equal(line, lineOf(data)) || proto.Unmarshal(data, &change) != nil {
			break
		}
		if err := w.take(&change, line); err != nil {
			return nil, err
		}
	}
	// A sync that failed before the restart may have dropped pages. They can still be read, and no
	// later sync writes them. So only a new copy of the lines is known to be durable.
	if !bugs.TrustsCache || len(text) == 0 {
		if err := vfs.WriteAtomic(disk, "log", text[:w.end]); err != nil {
			return nil, err
		}
	}
	w.file, err = disk.Open("log")
	if err == nil && bugs.TrustsCache {
		err = errors.Join(w.file.Truncate(w.end), w.file.Sync(), disk.SyncDir("."))
	}
	return w, err
}

func lineOf(data []byte) []byte { return fmt.Appendf(nil, "%x %x\n", crc32.ChecksumIEEE(data), data) }

// save writes new entries and a new hard state. A Raft message has fields for both.
func (w *wal) save(ready raft.Ready) error {
	change := &pb.Message{Entries: ready.Entries}
	if state := ready.HardState; !raft.IsEmptyHardState(state) {
		change.Term, change.Vote, change.Commit = state.Term, state.Vote, state.Commit
	} else if len(ready.Entries) == 0 {
		return nil
	}
	data, _ := proto.Marshal(change)
	line := lineOf(data)
	if _, err := w.file.WriteAt(line, w.end); err != nil {
		return err
	}
	return w.take(change, line)
}

func (w *wal) take(change *pb.Message, line []byte) (err error) {
	if w.end += int64(len(line)); change.Term != nil {
		err = w.SetHardState(&pb.HardState{Term: change.Term, Vote: change.Vote, Commit: change.Commit})
	}
	return errors.Join(err, w.Append(change.Entries))
}
