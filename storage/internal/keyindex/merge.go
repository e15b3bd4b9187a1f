package keyindex

import (
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

const (
	// looseRuns is how many runs collect outside the directories before they get one.
	looseRuns = 4
	// A step of a merge writes about so many bytes.
	mergeStepBytes = 1 << 20
	// Merges take a further step for each keysPerStep keys that are indexed. That lets them copy each key four to eight
	// times, which is what keeps them level with the indexer.
	keysPerStep = mergeStepBytes / keyEntryBytes / 8
	// A directory is read in pieces of this size.
	readAheadBytes = 256 << 10
)

// merge writes a directory, one bucket after another.
type merge struct {
	target  *directory
	sources []*mergeSource
	slot    uint32 // the next one
	entries uint32 // written so far
}

// mergeSource is a run or an earlier directory.
type mergeSource struct {
	hashTable
	directory *directory // nil for a run
	// first is the target's index of the source's first run. It is negative if that run has expired.
	first int
	// The bucket that was read last, with the target's positions, sorted and without repeats.
	bucket  uint32
	entries []uint64
	hasRead bool

	open                  vfs.File // during a step
	slotPiece, entryPiece piece
}

// piece is the part of a file that was read last.
type piece struct {
	at    int64
	bytes []byte
}

// ReadAt reads ahead. A merge takes a directory's buckets in the order of its file, but jumps about in a run, which is thus read whole.
func (s *mergeSource) ReadAt(b []byte, at int64) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	p, from, to := &s.slotPiece, s.start, s.entryPosition(0)
	if at >= to {
		p, from, to = &s.entryPiece, to, s.maxSize()
	}
	end := at + int64(len(b))
	if at < p.at || end > p.at+int64(len(p.bytes)) {
		if s.directory != nil {
			from = max(from, at-at%readAheadBytes)
			to = min(to, max(end, from+readAheadBytes))
		}
		p.at, p.bytes = from, slices.Grow(p.bytes[:0], int(to-from))[:to-from]
		n, err := s.open.ReadAt(p.bytes, from)
		p.bytes = p.bytes[:n]
		if end > from+int64(n) {
			return 0, cmp.Or(err, io.ErrUnexpectedEOF)
		}
	}
	return copy(b, p.bytes[at-p.at:]), nil
}

func (m *merge) aside() string { return m.target.file + vfs.AsideSuffix }

// planMerge takes the oldest looseRuns runs that no directory divides, and each directory before them that is no larger than
// all that follows it. Directories thus double like the digits of a binary counter, and n runs have about log2(n) of them.
// It returns nil if there is nothing to merge.
func (x *Index) planMerge() *merge {
	var loose []*keyRun
	for i := 0; i < len(x.ranges) && len(loose) < looseRuns; i++ {
		r := &x.ranges[i]
		switch {
		case x.directoryAt(r.from) != nil || x.directoryAt(r.to-1) != nil:
			loose = loose[:0]
		case !r.skipped:
			loose = append(loose, &r.keyRun)
		}
	}
	if len(loose) < looseRuns {
		return nil
	}
	// Sources are collected from the newest, so first counts from the end of the list for now.
	m := &merge{}
	var runs []listedRun
	for _, r := range slices.Backward(loose) {
		runs = slices.Insert(runs, 0, r.listed())
		m.sources = append(m.sources, &mergeSource{hashTable: *r.table(), first: -len(runs)})
	}
	lo, _, _ := x.reader.Log.Bounds()
	newest := loose[len(loose)-1]
	for _, d := range slices.Backward(x.directories) {
		if d.from() >= newest.to {
			continue
		}
		live := d.runs[d.before(lo):]
		if d.to() > runs[0].from {
			return nil // its runs are missing, and come first
		}
		if len(live) > len(runs) || len(live)+len(runs) > maxListedRuns {
			break
		}
		m.sources = append(m.sources, &mergeSource{hashTable: d.hashTable, directory: d, first: -len(runs) - len(d.runs)})
		runs = slices.Concat(live, runs)
	}
	for _, s := range m.sources {
		s.first += len(runs)
	}
	m.target = newDirectory(runs, newest.last, newest.fingerprint)
	return m
}

// MergeDue reports whether Merge has work.
func (x *Index) MergeDue() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.merge != nil || x.affordableMerge() != nil
}

// affordableMerge is planMerge on a disk that has room. Queries are right without a directory, so a lack is no error.
func (x *Index) affordableMerge() *merge {
	if m := x.planMerge(); m != nil && !x.lacks(m.target.maxSize()) {
		return m
	}
	return nil
}

// Merge takes some steps towards fewer files for a query to read. Like Advance, it returns the offset below which
// nothing is left to index: it may have dropped a damaged run.
func (x *Index) Merge() (through int64, err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.refresh(); err != nil {
		return 0, err
	}
	steps := 1 + x.sinceMerge/keysPerStep
	x.sinceMerge = 0
	for range steps {
		if x.merge == nil {
			x.merge = x.affordableMerge()
		}
		if x.merge == nil {
			break
		}
		if err := x.mergeStep(x.merge); err != nil {
			x.abandonMerge()
			return 0, storefs.MapDisk(err)
		}
	}
	err = x.refresh()
	return x.active.to, err
}

func (x *Index) abandonMerge() {
	if x.merge != nil {
		_ = x.fsys.Remove(x.merge.aside()) // a file that stays is removed by load
		x.merge = nil
	}
}

func (x *Index) mergeStep(m *merge) error {
	if x.lacks(min(mergeStepBytes, m.target.maxSize())) {
		x.abandonMerge()
		return nil
	}
	slots, entries, failed, err := m.next(x.fsys)
	switch {
	case isLost(err) && failed.directory != nil:
		x.dropDirectory(failed.directory)
		return nil
	case isLost(err): // damaged, or expired since the merge began
		x.drop(failed.log)
		x.abandonMerge()
		return nil
	case err != nil:
		return err
	}
	if err := m.write(x.fsys, slots, entries); err != nil || m.slot < m.target.buckets() {
		return err
	}
	if err := x.fsys.Rename(m.aside(), m.target.file); err != nil {
		return err
	}
	x.merge = nil
	x.directories = slices.DeleteFunc(x.directories, func(d *directory) bool {
		replaced := slices.ContainsFunc(m.sources, func(s *mergeSource) bool { return s.directory == d })
		if replaced && d.file != m.target.file {
			_ = x.fsys.Remove(d.file) // load keeps only one of two that overlap
		}
		return replaced
	})
	later := slices.IndexFunc(x.directories, func(d *directory) bool { return d.from() > m.target.from() })
	if later < 0 {
		later = len(x.directories)
	}
	x.directories = slices.Insert(x.directories, later, m.target)
	return nil
}

// next encodes the buckets of one step. An error comes with the source that has caused it.
func (m *merge) next(fsys vfs.FS) (slots, entries []byte, failed *mergeSource, err error) {
	for _, s := range m.sources {
		if s.open, err = fsys.Open(s.file); err != nil {
			return nil, nil, s, err
		}
		defer func() { _ = s.open.Close() }() // it is only read
	}
	// Repeated keys make few entries, so the number of buckets bounds a step too.
	const mostBuckets = mergeStepBytes / (keysPerBucket / 2 * keyEntryBytes)
	t := m.target
	for slot := m.slot; slot < min(t.buckets(), m.slot+mostBuckets) && len(entries) < mergeStepBytes; slot++ {
		bucket, begin := t.slotOf(slot), len(entries)
		for _, s := range m.sources {
			if entries, err = s.appendBucket(entries, &t.hashTable, bucket); err != nil {
				return nil, nil, s, err
			}
		}
		slots = t.appendSlot(slots, bucket, m.entries+uint32(begin/keyEntryBytes), entries[begin:])
	}
	return slots, entries, nil, nil
}

// appendBucket appends the source's entries that belong into a bucket of the target. A smaller source has them in a part
// of one bucket, and a larger one in several.
func (s *mergeSource) appendBucket(to []byte, target *hashTable, bucket uint32) ([]byte, error) {
	mask := target.buckets() - 1
	for own := bucket & (s.buckets() - 1); own < s.buckets(); own += target.buckets() {
		if err := s.read(own); err != nil {
			return nil, err
		}
		for _, e := range s.entries {
			if uint32(unpack(e).hash)&mask == bucket {
				to = binary.BigEndian.AppendUint64(to, e)
			}
		}
	}
	return to, nil
}

func (s *mergeSource) read(bucket uint32) error {
	if s.hasRead && s.bucket == bucket {
		return nil
	}
	stored, err := s.readBucket(s, bucket)
	if err != nil {
		return err
	}
	s.bucket, s.hasRead = bucket, true
	s.entries = s.entries[:0]
	for _, e := range stored {
		run := s.first
		if s.directory != nil {
			run += int(e.position)
		}
		if run >= 0 {
			s.entries = append(s.entries, keyEntry{e.hash, uint32(run)}.pack())
		}
	}
	if s.directory == nil { // many records of a run may have one key
		slices.Sort(s.entries)
		s.entries = slices.Compact(s.entries)
	}
	return nil
}

// write adds a step to the file. Each step is synced, because one large sync would hold up those of the log.
func (m *merge) write(fsys vfs.FS, slots, entries []byte) error {
	t, open, at := m.target, fsys.Open, m.target.slotPosition(m.slot)
	count := uint32(len(slots) / slotBytes)
	if m.slot == 0 {
		open, at = fsys.Create, 0
		slots = append(t.header(), slots...)
	}
	f, err := open(m.aside())
	if err != nil {
		return err
	}
	if _, err = f.WriteAt(slots, at); err == nil {
		_, err = f.WriteAt(entries, t.entryPosition(m.entries))
	}
	if err == nil {
		err = f.Sync()
	}
	m.slot += count
	m.entries += uint32(len(entries) / keyEntryBytes)
	return errors.Join(err, f.Close())
}
