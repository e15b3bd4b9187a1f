package consumequeue

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// A resumed set takes each queue's bounds from the list and from the log behind it, never from
// the queue's files (M1). The queue stays unopened until something has to change those files.
// A unit that they lack reads as zeros, which is damage that Puller.Repairing repairs.

// maxHeldBytes bounds the units that one unopened queue keeps in memory. Opening a queue costs
// less than reading that many records.
const maxHeldBytes = 256 * UnitBytes

// listedEnd says that the records of all units below offset end at or before log.
type listedEnd struct{ offset, log int64 }

// Resume fills an empty set from the list. Records that end above confirm may not be shown yet,
// so it reads the log from there. If it returns false, the set needs Forget and Load.
func (p *Puller) Resume(l List, confirm int64) bool {
	s, from := p.Queues, min(confirm, int64(l.Dispatched))
	s.resumed, s.dirty, s.byKey = true, true, make(map[Key]*Queue, len(l.Queues))
	if !s.hasDirectories(l) {
		return false
	}
	for _, b := range l.Queues {
		q, err := s.ensure(b.Topic, b.Queue)
		if err != nil || b.Min > b.Max {
			return false
		}
		q.min, q.max, q.listed.offset = b.Min, b.Max, b.Max
		q.listedThrough(from)
	}
	_, err := p.Reader.Walk(from, int64(l.Dispatched), commitlog.WindowBytes, func(f *record.Found, at int64) bool {
		if q := s.Lookup(string(f.Record.Topic), f.Record.QueueID); q != nil {
			q.listedThrough(at + int64(f.Size))
		}
		return true
	})
	return err == nil
}

func (q *Queue) listedThrough(log int64) {
	q.through, q.listed.log, q.ceiling = log, log, storefs.LogOff(log)
}

// hasDirectories reports whether each listed queue with units has its directory. Removing one
// is how an operator asks for a rebuild. It lists one directory for each topic.
func (s *Set) hasDirectories(l List) bool {
	var topics []string
	wanted := map[string][]int32{}
	for _, b := range l.Queues {
		if b.Min < b.Max {
			if wanted[b.Topic] == nil {
				topics = append(topics, b.Topic)
			}
			wanted[b.Topic] = append(wanted[b.Topic], b.Queue)
		}
	}
	err := vfs.Each(s.fsys, len(topics), func(i int) error {
		ids, err := s.queuesOf(topics[i])
		slices.Sort(ids)
		for _, id := range wanted[topics[i]] {
			if _, found := slices.BinarySearch(ids, id); !found {
				return fs.ErrNotExist
			}
		}
		return err
	})
	return err == nil
}

// EndsAsListed reports whether a resumed queue's last unit leads to its record, in a file of
// the configured size.
func (p *Puller) EndsAsListed(q *Queue) bool {
	lo, hi := q.Bounds()
	if lo == hi {
		return true
	}
	info, err := q.set.fsys.Stat(q.fileName(q.set.fileOf(hi - 1)))
	_, leads := p.recordEnd(q, hi-1)
	return err == nil && info.Size() == q.set.fileBytes && leads
}

// Forget empties the set. Only recovery may call it.
func (s *Set) Forget() { s.resumed, s.byKey, s.list, s.holding = false, map[Key]*Queue{}, nil, nil }

// Replay is Append for recovery. Unopened queues hold the units in memory until WriteHeld.
func (s *Set) Replay(entries []QueueEntry, limit int64) error {
	rest := entries[:0]
	for _, e := range entries {
		q, err := s.ensure(e.Topic, e.Queue)
		if err != nil {
			return err
		}
		if !q.unopened || e.Offset != q.max || len(q.held) >= maxHeldBytes {
			if err := q.open(); err != nil {
				return err
			}
			rest = append(rest, e)
			continue
		}
		if q.held == nil {
			s.holding = append(s.holding, q)
		}
		q.held = Unit{Log: int64(e.Log), Size: e.Size, Tag: e.Tag}.Append(q.held)
		q.max, q.ceiling = q.max+1, entryEnd(e.Log, e.Size)
		q.through = int64(q.ceiling)
	}
	return s.Append(rest, storefs.LogOff(limit))
}

// WriteHeld opens up to limit of the queues that Replay gave units to, and reports whether any are left.
func (s *Set) WriteHeld(limit int) (more bool, err error) {
	if len(s.holding) == 0 {
		return false, nil
	}
	n := min(limit, len(s.holding))
	if err := s.openEach(s.holding[:n]); err != nil {
		return true, err
	}
	s.holding = s.holding[n:]
	return len(s.holding) > 0, nil
}

// Unopened counts the queues with listed units that are not open, and those that await WriteHeld.
func (s *Set) Unopened() (listed, holding int) {
	for _, q := range s.Snapshot() {
		q.mu.Lock()
		if q.unopened && q.min < q.listed.offset {
			listed++
		}
		q.mu.Unlock()
	}
	return listed, len(s.holding)
}

// OpenAll opens every queue that has a file, listed or not. No file then has anything behind
// its queue's end, which other brokers and earlier releases expect after a clean stop.
func (s *Set) OpenAll() error {
	if !s.resumed {
		return nil
	}
	found, err := s.directories()
	for _, k := range found {
		if err == nil && s.Lookup(k.Topic, k.ID) == nil {
			var files []int64
			if files, err = s.filesOf(Dir(k.Topic, k.ID)); len(files) > 0 {
				_, err = s.ensure(k.Topic, k.ID)
			}
		}
	}
	if err != nil {
		return err
	}
	return s.openEach(s.Snapshot())
}

func (s *Set) openEach(queues []*Queue) error {
	s.batch.Lock()
	defer s.batch.Unlock()
	err := vfs.Each(s.fsys, len(queues), func(i int) error { return queues[i].open() })
	s.markDirty()
	return err
}

// markDirty has the next Sync look at every queue.
func (s *Set) markDirty() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dirty = true
}

// fileOf is the byte position of the file that has the unit at off.
func (s *Set) fileOf(off int64) int64 { return off * UnitBytes / s.fileBytes * s.fileBytes }

// open makes the files fit the bounds, and writes the held units. After an error it can be
// repeated. The caller holds the set's batch.
func (q *Queue) open() (err error) {
	if !q.unopened {
		return nil
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.files, err = q.set.filesOf(q.dir); err != nil {
		return err
	}
	for first := q.set.fileOf(min(q.min, q.max-1)); len(q.files) > 0 && q.files[0] < first; q.newNames = true {
		if err := q.removeFile(0); err != nil {
			return err
		}
	}
	if err := q.completeFiles(); err != nil {
		return err
	}
	if len(q.held) > 0 {
		if err := q.write(q.max*UnitBytes-int64(len(q.held)), q.held); err != nil {
			return err
		}
	}
	if err := q.dropBehind(q.max * UnitBytes); err != nil {
		return err
	}
	q.unopened, q.held, q.foundNames = false, nil, true
	return nil
}

// completeFiles creates or extends the files of [min, max), and puts fillers where the first
// one lacks the expired units.
func (q *Queue) completeFiles() error {
	first := q.set.fileOf(q.min)
	if q.min == q.max && !slices.Contains(q.files, first) {
		return nil
	}
	for base := first; base < q.max*UnitBytes; base += q.set.fileBytes {
		h, err := q.fileToWrite(base)
		if err != nil {
			return err
		}
		size, err := h.file.Size()
		if err == nil && size < q.set.fileBytes {
			err = h.file.Truncate(q.set.fileBytes)
		}
		if err := errors.Join(err, q.set.handles.put(h)); err != nil {
			return fmt.Errorf("complete %s: %w", h.name, storefs.MapDisk(err))
		}
	}
	var expired [UnitBytes]byte
	if first == q.min*UnitBytes {
		return nil
	}
	if _, err := q.readFile(expired[:], q.min-1); err == nil && storefs.AllZero(expired[:]) {
		return q.fill(first, q.min*UnitBytes, Unit{Size: fillerSize})
	}
	return nil // nothing is served from an expired unit, readable or not
}

// readResumed is read for a resumed set. It also returns fewer units where the held ones begin.
func (q *Queue) readResumed(b []byte, off int64) (units int, err error) {
	q.mu.Lock()
	unopened, held, lo, listed := q.unopened, q.held, q.min, q.listed.offset
	heldAt := q.max - int64(len(held)/UnitBytes)
	q.mu.Unlock()
	switch at := (off - heldAt) * UnitBytes; {
	case at < 0 && len(held) > 0:
		b = b[:min(int64(len(b)), -at)]
	case at >= 0 && at < int64(len(held)):
		return copy(b, held[at:]) / UnitBytes, nil
	}
	units, err = q.readFile(b, off)
	if unopened && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, io.ErrUnexpectedEOF)) {
		if _, err := q.readFile(b[:UnitBytes], off); err != nil {
			clear(b[:UnitBytes])
		}
		return 1, nil
	}
	if err != nil {
		return 0, err
	}
	// A file from a replica whose log begins later has fillers where this one has messages.
	for at := max(off, lo); at < min(off+int64(units), listed); at++ {
		if unit := b[(at-off)*UnitBytes:][:UnitBytes]; decodeUnit(unit) == (Unit{Size: fillerSize}) {
			clear(unit)
		}
	}
	return units, nil
}
