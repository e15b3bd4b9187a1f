package keyindex

import (
	"bytes"
	"cmp"
	"errors"
	"hash/crc32"
	"io/fs"
	"math"
	"slices"
	"sync"

	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// PropUniqueKey names the id that a producer gives its message.
const PropUniqueKey = "UNIQ_KEY"

// Index follows the log by reading it, so appends do nothing for it. Keys collect in
// memory and are written as one run at a time.
//
// A run is trusted only while the log holds its last record unchanged: logs that agree on
// a record agree on all before it. So truncation, recovery and other programs need not know
// of the index, and deleting one of its files need not be durable.
type Index struct {
	fsys   vfs.FS
	reader *commitlog.Reader
	lacks  func(bytes int64) bool // whether the disk has less room to spare

	mu      sync.Mutex
	loaded  bool
	cuts    uint64         // truncations of the log when the runs were loaded
	ranges  []indexedRange // ascending and disjoint; a gap is not indexed yet
	active  keyRun         // the run in memory, at the start of the first gap
	entries []keyEntry     // its keys
	chains  keyChains      // over entries

	directories []*directory // ascending and disjoint
	merge       *merge       // the directory that is being written, or nil
	sinceMerge  int          // keys that were indexed since the last call of Merge
}

// New returns the index of a log. Its files are read at the first use.
func New(fsys vfs.FS, reader *commitlog.Reader, lacks func(bytes int64) bool) *Index {
	return &Index{fsys: fsys, reader: reader, lacks: lacks}
}

// indexedRange is a run, or unreadable log bytes that the indexer has skipped.
type indexedRange struct {
	keyRun
	skipped bool
}

// messageKeys returns a record's unique key and its blank-separated other keys.
func messageKeys(r *record.Record) (unique, keys []byte) {
	if t := r.SysFlag & record.FlagTransactionMask; t == record.FlagPrepared || t == record.FlagRollback {
		return nil, nil
	}
	for rest := r.Properties; len(rest) > 0; {
		var name, value []byte
		switch name, value, rest, _ = record.NextProperty(rest); string(name) {
		case PropUniqueKey:
			unique = value
		case record.PropKeys:
			keys = value
		}
	}
	return unique, keys
}

var keySeparator = []byte{' '}

// refresh drops what the log no longer holds.
func (x *Index) refresh() error {
	lo, _, cuts := x.reader.Log.Bounds()
	if !x.loaded || cuts != x.cuts {
		if err := x.load(); err != nil {
			return err
		}
		x.loaded, x.cuts = true, cuts
	}
	for len(x.ranges) > 0 && x.ranges[0].from < lo {
		x.drop(x.ranges[0].from)
	}
	for len(x.directories) > 0 && x.directories[0].to() <= lo {
		x.dropDirectory(x.directories[0])
	}
	if from, _ := x.firstGap(); from != x.active.from {
		x.begin(from)
	}
	return nil
}

// load keeps the runs and directories that match the log and deletes all other files.
func (x *Index) load() error {
	names, err := storefs.ListDir(x.fsys, Dir)
	if err != nil {
		return err
	}
	x.ranges, x.directories, x.merge = nil, nil, nil
	covered, _, _ := x.reader.Log.Bounds()
	x.begin(covered)
	for _, name := range names {
		if from, ok := parseDirectoryName(name); ok && x.loadDirectory(from) {
			continue
		}
		from, ok := storefs.ParseSegmentName(name)
		run := keyRun{from: from}
		if ok && from >= covered && run.table().withFile(x.fsys, run.readHeader) == nil && x.matchesLog(&run) {
			x.ranges, covered = append(x.ranges, indexedRange{keyRun: run}), run.to
		} else {
			_ = x.fsys.Remove(Dir + "/" + name) // a file that stays is refused again
		}
	}
	return nil
}

func (x *Index) matchesLog(run *keyRun) bool {
	_, end, _ := x.reader.Log.Bounds()
	sum, err := x.fingerprint(run)
	return run.to <= end && err == nil && sum == run.fingerprint
}

// fingerprint is the checksum of a run's last record and of any that follow it within the run.
func (x *Index) fingerprint(run *keyRun) (sum uint32, err error) {
	_, err = x.reader.Walk(run.last, run.to, vfs.PageSize, func(f *record.Found, _ int64) bool {
		sum = crc32.Update(sum, castagnoli, f.Record.Raw)
		return true
	})
	return sum, err
}

func (x *Index) find(from int64) (int, bool) {
	return slices.BinarySearchFunc(x.ranges, from, func(r indexedRange, from int64) int { return cmp.Compare(r.from, from) })
}

// drop turns the range that begins at from into a gap.
func (x *Index) drop(from int64) {
	if i, ok := x.find(from); ok {
		_ = x.fsys.Remove(x.ranges[i].fileName()) // a file that stays is replaced, or refused by load
		x.ranges = slices.Delete(x.ranges, i, i+1)
	}
}

// insert adds a range and moves the active run to the next gap.
func (x *Index) insert(r indexedRange) {
	i, _ := x.find(r.from)
	x.ranges = slices.Insert(x.ranges, i, r)
	from, _ := x.firstGap()
	x.begin(from)
}

// firstGap is the first part of the log outside all ranges, up to the end of its segment.
func (x *Index) firstGap() (from, to int64) {
	from, _, _ = x.reader.Log.Bounds()
	to = math.MaxInt64
	for i := range x.ranges {
		if x.ranges[i].from > from {
			to = x.ranges[i].from
			break
		}
		from = max(from, x.ranges[i].to)
	}
	size := x.reader.Log.SegmentSize()
	return from, min(to, from-from%size+size)
}

func (x *Index) begin(from int64) {
	x.active, x.entries = keyRun{from: from, to: from, last: from, oldest: math.MaxInt64}, x.entries[:0]
	x.chains = keyChains{}
}

// Unwritten counts the keys that are only in memory.
func (x *Index) Unwritten() int {
	x.mu.Lock()
	defer x.mu.Unlock()
	return len(x.entries)
}

func (x *Index) full() bool {
	return len(x.entries) >= maxRunKeys || x.active.to-x.active.from >= maxRunBytes
}

// add enters a record or a blank into the active run.
func (x *Index) add(f *record.Found, at int64) {
	run, r := &x.active, &f.Record
	run.to = at + int64(f.Size)
	if f.Kind != record.FoundRecord {
		return
	}
	run.last, run.oldest, run.newest = at, min(run.oldest, r.StoreMillis), max(run.newest, r.StoreMillis)
	unique, keys := messageKeys(r)
	if len(unique) > 0 {
		x.entries = append(x.entries, keyEntry{hashKey(r.Topic, unique), uint32(at - run.from)})
	}
	for len(keys) > 0 {
		var key []byte
		key, keys, _ = bytes.Cut(keys, keySeparator)
		if len(key) > 0 && !bytes.Equal(key, unique) {
			x.entries = append(x.entries, keyEntry{hashKey(r.Topic, key), uint32(at - run.from)})
		}
	}
}

// Advance indexes about budget more bytes below end, and returns the offset below which
// nothing is left to index.
func (x *Index) Advance(end int64, budget int) (through int64, err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.refresh(); err != nil {
		return 0, err
	}
	from, gapEnd := x.firstGap()
	_, written, _ := x.reader.Log.Bounds()
	if from != x.active.from {
		return 0, storefs.ErrRange // its segment has just expired
	}
	stop := min(gapEnd, end, written)
	if before := len(x.entries); !x.full() {
		_, err = x.reader.Walk(x.active.to, stop, commitlog.WindowBytes, func(f *record.Found, at int64) bool {
			x.add(f, at)
			budget -= f.Size
			return budget > 0 && !x.full()
		})
		x.sinceMerge += len(x.entries) - before
	}
	switch err = x.reader.Overtaken(x.cuts, err); {
	case commitlog.Unreadable(err) && x.active.to == from:
		x.insert(indexedRange{keyRun: keyRun{from: from, to: x.reader.SkipDamage(from, stop)}, skipped: true})
		err = nil
	case commitlog.Unreadable(err), err == nil && (x.full() || x.active.to == gapEnd):
		err = x.flush()
	}
	return x.active.to, err
}

// flush writes the active run. It leaves the last free space to the log's small files.
func (x *Index) flush() (err error) {
	run := x.active
	run.keys = uint32(len(x.entries))
	run.fingerprint, err = x.fingerprint(&run)
	if err = x.reader.Overtaken(x.cuts, err); err != nil {
		x.begin(run.from)
		return err
	}
	if x.lacks(run.table().maxSize()) {
		return storefs.ErrDiskFull
	}
	if err := x.fsys.MkdirAll(Dir); err != nil {
		return storefs.MapDisk(err)
	}
	if err := vfs.WriteAtomic(x.fsys, run.fileName(), run.encode(x.entries)); err != nil {
		return storefs.MapDisk(err)
	}
	x.insert(indexedRange{keyRun: run})
	return nil
}

// Rebuild replaces the index by one of the log below end.
func Rebuild(fsys vfs.FS, reader *commitlog.Reader, end int64) (files int, err error) {
	if err := errors.Join(vfs.MkdirAllSync(fsys, Dir), storefs.RemoveTree(fsys, Dir, 0)); err != nil {
		return 0, err
	}
	index := Index{fsys: fsys, reader: reader, lacks: func(int64) bool { return false }}
	for at := reader.Log.MinOffset(); at < end && err == nil; {
		at, err = index.Advance(end, maxRunBytes)
	}
	return len(index.ranges), err
}

// Scrub drops the damaged runs that begin in [from, to), and their directories if those are damaged.
func (x *Index) Scrub(from, to int64, dropped func(file string)) {
	x.mu.Lock()
	defer x.mu.Unlock()
	first, _ := x.find(from)
	end, _ := x.find(to)
	for i := end - 1; i >= first; i-- {
		run := x.ranges[i]
		if run.skipped {
			continue
		}
		x.scrubDirectory(&run.keyRun, dropped)
		if isLost(run.table().withDevice(x.fsys, run.verify)) {
			x.drop(run.from)
			dropped(run.fileName())
		}
	}
}

// isLost reports that a file is damaged or missing.
func isLost(err error) bool {
	return errors.Is(err, storefs.ErrCorrupt) || errors.Is(err, fs.ErrNotExist)
}
