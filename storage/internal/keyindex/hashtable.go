package keyindex

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"math/bits"

	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

const (
	slotBytes     = 12
	keyEntryBytes = 8
	keysPerBucket = 256
)

// hashTable is the part of a file that follows its header: a slot for each bucket, and then the entries.
type hashTable struct {
	file  string
	log   int64  // the first log offset that the file is about
	start int64  // of the slots, in the file
	keys  uint32 // it has at most so many entries
	seed  uint32 // of the buckets' checksums
	// mirrored orders the buckets by their reversed bits. The buckets into which one of a smaller table splits are then neighbours.
	mirrored bool
}

func (t *hashTable) buckets() uint32 { return 1 << bits.Len32(t.keys/keysPerBucket) }

func (t *hashTable) bucketOf(h keyHash) uint32 { return uint32(h) & (t.buckets() - 1) }

// slotOf is a bucket's place in the file's order. It is its own inverse.
func (t *hashTable) slotOf(bucket uint32) uint32 {
	if !t.mirrored {
		return bucket
	}
	return bits.Reverse32(bucket) >> (32 - bits.TrailingZeros32(t.buckets()))
}

func (t *hashTable) slotPosition(slot uint32) int64 { return t.start + int64(slot)*slotBytes }

func (t *hashTable) entryPosition(i uint32) int64 {
	return t.slotPosition(t.buckets()) + int64(i)*keyEntryBytes
}

// maxSize is the size of the file if it has all its keys.
func (t *hashTable) maxSize() int64 { return t.entryPosition(t.keys) }

// bucketSum is seeded so that neither zeros nor another bucket's bytes pass.
func (t *hashTable) bucketSum(bucket uint32, entries []byte) uint32 {
	return crc32.Update((t.seed+bucket)<<1|1, castagnoli, entries)
}

// appendSlot describes a bucket whose encoded entries begin with the table's entry first.
func (t *hashTable) appendSlot(slots []byte, bucket, first uint32, entries []byte) []byte {
	slots = binary.BigEndian.AppendUint32(slots, first)
	slots = binary.BigEndian.AppendUint32(slots, first+uint32(len(entries)/keyEntryBytes))
	return binary.BigEndian.AppendUint32(slots, t.bucketSum(bucket, entries))
}

// readBucket returns the verified entries of one bucket.
func (t *hashTable) readBucket(f io.ReaderAt, bucket uint32) ([]keyEntry, error) {
	at := t.slotPosition(t.slotOf(bucket))
	slot, err := t.readBytes(f, at, at+slotBytes)
	if err != nil {
		return nil, err
	}
	first, end := binary.BigEndian.Uint32(slot), binary.BigEndian.Uint32(slot[4:])
	if first > end || end > t.keys || end-first > maxBucketKeys {
		return nil, t.damagedAt(at, "bucket lies outside the file")
	}
	b, err := t.readBytes(f, t.entryPosition(first), t.entryPosition(end))
	if err != nil {
		return nil, err
	}
	if t.bucketSum(bucket, b) != binary.BigEndian.Uint32(slot[8:]) {
		return nil, t.damagedAt(t.entryPosition(first), "bucket checksum differs")
	}
	entries := make([]keyEntry, end-first)
	for i := range entries {
		entries[i] = unpack(binary.BigEndian.Uint64(b[i*keyEntryBytes:]))
	}
	return entries, nil
}

// lookUp opens the file, and returns the bucket of a hash.
func (t *hashTable) lookUp(fsys vfs.FS, h keyHash) (entries []keyEntry, err error) {
	err = t.withFile(fsys, func(f io.ReaderAt) (err error) {
		entries, err = t.readBucket(f, t.bucketOf(h))
		return err
	})
	return entries, err
}

// verifySlots reads the buckets of the slots [from, to).
func (t *hashTable) verifySlots(f io.ReaderAt, from, to uint32) (err error) {
	for slot := from; err == nil && slot < to; slot++ {
		_, err = t.readBucket(f, t.slotOf(slot))
	}
	return err
}

func (t *hashTable) readBytes(f io.ReaderAt, from, to int64) ([]byte, error) {
	b := make([]byte, to-from)
	if n, err := f.ReadAt(b, from); n < len(b) {
		return nil, t.damagedAt(from, "cannot be read: "+err.Error())
	}
	return b, nil
}

func (t *hashTable) damagedAt(position int64, reason string) error {
	return &storefs.DamageError{File: t.file, Offset: position, Log: storefs.LogOff(t.log), Reason: reason, Remedy: storefs.RemedyRebuild}
}

// withFile calls read with the open file.
func (t *hashTable) withFile(fsys vfs.FS, read func(io.ReaderAt) error) error {
	f, err := fsys.Open(t.file)
	if err != nil {
		return err
	}
	return errors.Join(read(f), f.Close())
}

// withDevice is withFile for a reader that wants what the device holds, and not the page cache.
func (t *hashTable) withDevice(fsys vfs.FS, read func(io.ReaderAt) error) error {
	return t.withFile(fsys, func(f io.ReaderAt) error {
		if cached, ok := f.(vfs.File); ok {
			_ = cached.DropCache(0, t.maxSize()) // best effort
		}
		return read(f)
	})
}
