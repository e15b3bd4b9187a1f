package state

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"slices"

	"lockstep/node/controller/internal/codec"
	"lockstep/node/controller/internal/config"
	"lockstep/node/controller/internal/group"
	"lockstep/storage/raftstore"
)

// backupMagic begins a backup and names its version. Time, term, the snapshot and a CRC-32 follow.
const backupMagic = "lockstep controller backup 1\n"

// MaxBackupBytes bounds an encoded Backup.
const MaxBackupBytes = raftstore.MaxSnapshotBytes + 64

// Backup is the controllers' replicated state at one instant.
type Backup struct {
	UnixMillis int64
	Term       uint64
	State      State
}

// Encode lays out the backup with its checksum.
func (b *Backup) Encode() []byte {
	w := newWriter([]byte(backupMagic)...)
	w.Int(b.UnixMillis)
	w.Uint64(b.Term)
	w.Buf = append(w.Buf, b.State.Encode()...)
	return binary.BigEndian.AppendUint32(w.Buf, crc32.ChecksumIEEE(w.Buf))
}

// DecodeBackup verifies and reads a backup.
func DecodeBackup(data []byte) (b Backup, err error) {
	if !bytes.HasPrefix(data, []byte(backupMagic)) || len(data) > MaxBackupBytes {
		return b, errors.New("not a controller backup: use a file written by lockstep admin backup")
	}
	end := len(data) - crc32.Size
	if end < len(backupMagic) || crc32.ChecksumIEEE(data[:end]) != binary.BigEndian.Uint32(data[end:]) {
		return b, errors.New("the backup is damaged or truncated: use another, or lockstep admin controller recover")
	}
	r := newReader(data[len(backupMagic):end])
	if b.UnixMillis, b.Term = r.Int(), r.Uint(math.MaxUint32); r.Err != nil {
		return b, r.End("backup")
	}
	b.State, err = DecodeState(r.Rest)
	return b, err
}

// Merge adds an older backup to b. No epoch of either goes down.
func (b *Backup) Merge(older *Backup) error {
	s, old := &b.State, &older.State
	b.Term = max(b.Term, older.Term)
	for _, t := range old.Tombs {
		if at, found := slices.BinarySearchFunc(s.Tombs, t, func(x, y Tombstone) int { return group.CompareKeys(x.Key, y.Key) }); !found {
			s.Tombs = slices.Insert(s.Tombs, at, t)
		}
	}
	for i := range old.Groups {
		from := &old.Groups[i]
		rec := s.Group(from.Key)
		if rec == nil {
			rec = s.create(from.Key)
			rec.Members, rec.MinInSync = from.Members, from.MinInSync
		}
		rec.Highest, rec.SetEpoch = max(rec.Highest, from.Highest, from.Epoch), max(rec.SetEpoch, from.SetEpoch)
		rec.ReplicaLease = rec.ReplicaLease || from.ReplicaLease
		rec.NextID, rec.Level = max(rec.NextID, from.NextID), max(rec.Level, from.Level)
	}
	for _, x := range s.Registers {
		(&WriteRegister{x.Name, x.Value}).apply(old)
	}
	(&Configure{s.Settings}).apply(old)
	for _, record := range s.Audit {
		if !slices.Contains(old.Audit, record) {
			old.AppendAudit(record)
		}
	}
	s.Registers, s.Settings, s.Audit = old.Registers, old.Settings, old.Audit
	if max(len(s.Groups), len(s.Tombs)) > codec.MaxGroups || len(s.Encode()) > raftstore.MaxSnapshotBytes-1<<20 {
		return fmt.Errorf("the backup and this controller's state together exceed %d groups or the size of a snapshot: restore to an empty controller", codec.MaxGroups)
	}
	_, err := config.Override(config.DefaultOptions(), s.Settings)
	return err
}
