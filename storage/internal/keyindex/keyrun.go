package keyindex

import (
	"encoding/binary"
	"hash/crc32"
	"io"

	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// A run is one immutable file of the key index: a hash table of the keys in one range of
// the log. The package comment has the layout.
const (
	Dir            = storefs.DirLockstep + "/index"
	runMagic       = "LSKEYS01"
	runHeaderBytes = 60
	// A run ends with the record that reaches one of these limits, or with its segment. They
	// bound the index's memory and what it reads again after a restart.
	maxRunKeys  = 500_000
	maxRunBytes = 256 << 20
	// maxBucketKeys bounds what a damaged slot can make a reader allocate. All keys of a run can share a bucket.
	maxBucketKeys = 8 * maxRunKeys
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// keyHash is the hash of a topic and a key.
type keyHash uint32

func hashKey(topic, key []byte) keyHash {
	return keyHash(crc32.Update(crc32.Checksum(topic, castagnoli), castagnoli, key))
}

// keyEntry is one key of one record.
type keyEntry struct {
	hash     keyHash
	position uint32 // of the record, in bytes from the start of the run
}

func (e keyEntry) pack() uint64 { return uint64(e.hash)<<32 | uint64(e.position) }

func unpack(v uint64) keyEntry { return keyEntry{keyHash(v >> 32), uint32(v)} }

// keyRun describes the keys of the log range [from, to).
type keyRun struct {
	from, to       int64
	last           int64  // where its last record begins
	oldest, newest int64  // store times, ms
	fingerprint    uint32 // of the log in [last, to)
	keys           uint32
}

func (r *keyRun) fileName() string { return storefs.SegmentName(Dir, r.from) }

func (r *keyRun) table() *hashTable {
	return &hashTable{file: r.fileName(), log: r.from, start: runHeaderBytes, keys: r.keys, seed: r.fingerprint}
}

// encode lays out the file. Each bucket keeps its entries in log order.
func (r *keyRun) encode(entries []keyEntry) []byte {
	t := r.table()
	file := make([]byte, t.maxSize())
	h := append(file[:0], runMagic...)
	for _, v := range []int64{r.from, r.to, r.last, r.oldest, r.newest} {
		h = binary.BigEndian.AppendUint64(h, uint64(v))
	}
	h = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(h, r.fingerprint), r.keys)
	binary.BigEndian.PutUint32(file[len(h):], crc32.Checksum(h, castagnoli))

	next := make([]uint32, t.buckets()+1)
	for _, e := range entries {
		next[t.bucketOf(e.hash)+1]++
	}
	for b := range t.buckets() {
		next[b+1] += next[b]
	}
	for _, e := range entries {
		b := t.bucketOf(e.hash)
		binary.BigEndian.PutUint64(file[t.entryPosition(next[b]):], e.pack())
		next[b]++
	}
	first, slots := uint32(0), file[:runHeaderBytes]
	for b := range t.buckets() {
		slots = t.appendSlot(slots, b, first, file[t.entryPosition(first):t.entryPosition(next[b])])
		first = next[b]
	}
	return file
}

// readHeader fills in a run of which only from is known.
func (r *keyRun) readHeader(f io.ReaderAt) error {
	t := r.table()
	h, err := t.readBytes(f, 0, runHeaderBytes)
	if err != nil {
		return err
	}
	if string(h[:8]) != runMagic || crc32.Checksum(h[:56], castagnoli) != binary.BigEndian.Uint32(h[56:]) {
		return t.damagedAt(0, "header checksum differs")
	}
	long := func(i int) int64 { return int64(binary.BigEndian.Uint64(h[8*i:])) }
	r.to, r.last, r.oldest, r.newest = long(2), long(3), long(4), long(5)
	r.fingerprint, r.keys = binary.BigEndian.Uint32(h[48:]), binary.BigEndian.Uint32(h[52:])
	if long(1) != r.from || r.last < r.from || r.to <= r.last || r.keys > maxRunKeys+record.MaxProperties {
		return t.damagedAt(0, "header does not describe this file")
	}
	return nil
}

// verify reads the header and every bucket.
func (r *keyRun) verify(f io.ReaderAt) error {
	if err := r.readHeader(f); err != nil {
		return err
	}
	t := r.table()
	return t.verifySlots(f, 0, t.buckets())
}

// Verify reports each file of the index, with its damage or nil.
func Verify(fsys vfs.FS, report func(file string, damage error)) error {
	names, err := storefs.ListDir(fsys, Dir)
	for _, name := range names {
		if from, ok := storefs.ParseSegmentName(name); ok {
			run := keyRun{from: from}
			report(run.fileName(), run.table().withFile(fsys, run.verify))
		} else if from, ok := parseDirectoryName(name); ok {
			t := directoryTable(from)
			report(t.file, t.withFile(fsys, func(f io.ReaderAt) error { return verifyDirectory(f, from) }))
		}
	}
	return err
}
