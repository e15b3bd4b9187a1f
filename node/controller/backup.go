package controller

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math"

	"lockstep/node"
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

func (b *Backup) encode() []byte {
	w := writer{b: []byte(backupMagic)}
	w.int(b.UnixMillis)
	w.uint(b.Term)
	w.b = append(w.b, b.State.encode()...)
	return binary.BigEndian.AppendUint32(w.b, crc32.ChecksumIEEE(w.b))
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
		return b, r.end("backup")
	}
	b.State, err = decodeState(r.Rest)
	return b, err
}

func (c *Controller) answerBackup(now node.Now, r *read) {
	b := Backup{UnixMillis: now.Wall, Term: c.term, State: c.state}
	c.reply(r.session, r.frame, answer{body: b.encode()})
}
