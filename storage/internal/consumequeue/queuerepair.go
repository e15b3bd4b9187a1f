package consumequeue

import (
	"cmp"
	"errors"

	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
)

// maxRepairs bounds the runs of damaged units that one read repairs.
const maxRepairs = 1024

// unitError is a consume queue unit that does not lead to its record.
type unitError struct {
	error
	queue  *Queue
	offset int64
}

func (e *unitError) Unwrap() error { return e.error }

// Repairing runs read. When that meets damaged consume queue units, it rebuilds them from
// the log and runs read again. Damage that the log cannot repair is returned.
func (p *Puller) Repairing(read func() error) error {
	err := read()
	for range maxRepairs {
		if changed, damage := p.repairAfter(err); !changed {
			return cmp.Or(damage, err)
		}
		err = read()
	}
	return err
}

// repairAfter is repair if a read has failed at a unit.
func (p *Puller) repairAfter(err error) (changed bool, damage error) {
	var bad *unitError
	if !errors.As(err, &bad) {
		return false, nil
	}
	return p.repair(bad.queue, bad.offset)
}

// repair rewrites the run of damaged units around off, and reports whether it changed any.
// damage is that of the log, where the unit's record has to be.
func (p *Puller) repair(q *Queue, off int64) (changed bool, damage error) {
	lo, hi := q.Bounds()
	asked, _ := q.UnitAt(off)
	if _, ok := p.recordEnd(q, off); ok {
		off = hi - 1 // a whole unit is refused when the last one points before it
	}
	// The walk begins behind the record of the nearest good unit.
	from, stop, _ := p.Reader.Log.Bounds()
	for ; off > lo; off-- {
		if end, ok := p.recordEnd(q, off-1); ok {
			from = end
			break
		}
	}
	if off == 0 {
		from = p.lastBeginning(q, from, stop)
	}
	w := repairWalk{puller: p, queue: q, next: off, end: hi, unitLost: asked.Size <= 0, hole: noHole}
	w.first, _ = q.UnitAt(off)
	_ = p.Reader.WalkAround(from, stop, w.visitRecord, w.visitHole) // a log that moved on repairs nothing
	if w.searches() {
		w.noteLost(hi)
	}
	return w.changed, w.damage
}

// lastBeginning returns where to search for a queue's offset 0. A topic that was deleted and
// created again has several, and the last counts. A unit that fits its record ends the search.
func (p *Puller) lastBeginning(q *Queue, from, stop int64) int64 {
	_, hi := q.Bounds()
	_ = p.Reader.WalkAround(from, stop, func(f *record.Found, at int64) bool {
		if f.Kind != record.FoundRecord || f.Record.QueueID != q.ID || string(f.Record.Topic) != q.Topic {
			return true
		}
		e, ok := EntryOf(&f.Record)
		if !ok || e.Offset >= hi {
			return true
		}
		if e.Offset == 0 {
			from = at
		}
		u, err := q.UnitAt(e.Offset)
		return err != nil || u.Log != at || !u.Message()
	}, func(int64, int64, error) {})
	return from
}

// refillGap writes the lost fillers of [from, to), offsets that the log skips. next is the unit at to.
func (p *Puller) refillGap(q *Queue, from, to int64, next Unit) bool {
	q.set.batch.Lock()
	defer q.set.batch.Unlock()
	_, hi := q.Bounds()
	if last, err := q.UnitAt(min(to, hi) - 1); err != nil || last != (Unit{}) || to >= hi {
		return false
	}
	if _, err := p.Record(q, to, next, &commitlog.Window{}); err != nil || q.open() != nil {
		return false
	}
	defer q.set.markDirty()
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.fill(max(from, q.min)*UnitBytes, to*UnitBytes, Unit{Size: fillerSize, Log: next.Log}) == nil
}

// recordEnd is the log offset behind the record of a unit; ok is false for a damaged unit.
func (p *Puller) recordEnd(q *Queue, off int64) (end int64, ok bool) {
	u, err := q.UnitAt(off)
	if err != nil || !u.Message() {
		return 0, false
	}
	_, err = p.Record(q, off, u, &commitlog.Window{})
	return u.Log + int64(u.Size), err == nil
}

// RewriteUnit replaces the unit at off when it differs from u. The next sync of the queues covers
// the write. A repair that a crash loses before that is made again.
func (p *Puller) RewriteUnit(q *Queue, off int64, u Unit) (changed bool) {
	q.set.batch.Lock()
	defer q.set.batch.Unlock()
	lo, hi := q.Bounds()
	if old, err := q.UnitAt(off); err != nil || old == u || off < lo || off >= hi {
		return false
	}
	if _, err := p.Record(q, off, u, &commitlog.Window{}); err != nil {
		return false // the log was truncated since the scan
	}
	if q.open() != nil {
		return false
	}
	defer q.set.markDirty()
	q.mu.Lock()
	defer q.mu.Unlock()
	pos := off * UnitBytes
	h, err := q.fileToWrite(pos - pos%q.set.fileBytes)
	if err != nil {
		return false
	}
	_, err = h.file.WriteAt(u.Append(nil), pos%q.set.fileBytes)
	if off == hi-1 {
		q.through = u.Log + int64(u.Size)
	}
	return errors.Join(err, q.set.handles.put(h)) == nil
}

// Rebuild makes the queues agree with the log below end. It works in place:
// a queue whose records have all expired keeps its next offset.
func (p *Puller) Rebuild(end int64) (written int64, err error) {
	queues := p.Queues
	for _, q := range queues.Snapshot() {
		if err := q.wholeFiles(); err != nil {
			return 0, err
		}
		q.max = (q.files[len(q.files)-1] + queues.fileBytes) / UnitBytes
	}
	units, log := UnitChecker{Puller: p}, p.Reader.Log
	_, walkErr := p.Reader.Walk(log.MinOffset(), end, commitlog.ChunkBytes(log.SegmentSize()), func(f *record.Found, _ int64) bool {
		if bad := units.Check(f); bad != nil {
			written++
			err = queues.restore(&f.Record, bad.Want)
		}
		return err == nil
	})
	queues.dirty = true
	if err := errors.Join(err, walkErr, queues.Sync()); err != nil {
		return written, err
	}
	if _, valid, err := ReadList(queues.fsys); valid || err != nil {
		return written, err
	}
	return written, storefs.RemoveDurably(queues.fsys, NameQueues) // the next start writes it
}

// restore writes a record's unit, and fillers over the zeros in front of it.
func (s *Set) restore(r *record.Record, u Unit) error {
	q, err := s.ensure(string(r.Topic), r.QueueID)
	if err != nil {
		return err
	}
	at := r.QueueOffset * UnitBytes
	if err := q.write(at, u.Append(nil)); err != nil {
		return err
	}
	from, filler := at, Unit{Size: fillerSize}
	for ; from%s.fileBytes > 0; from -= UnitBytes {
		before, err := q.UnitAt(from/UnitBytes - 1)
		if err != nil {
			return err
		}
		if before != (Unit{}) {
			filler.Log = before.Log // log offsets never descend
			break
		}
	}
	return q.fill(from, at, filler)
}

// DropEntries makes the queue begin at its end. RestartHeadless then has it written anew, if the
// log has one of its records in front of dispatched. Only recovery may call it.
func (q *Queue) DropEntries(dispatched int64) { q.min, q.through = q.max, dispatched }

// RestartHeadless empties the queues that begin behind one of these entries of the log, so that
// they are written anew. Only recovery may call it.
func (s *Set) RestartHeadless(entries []QueueEntry) error {
	for i := range entries {
		e := &entries[i]
		if q := s.Lookup(e.Topic, e.Queue); q != nil && e.Offset < q.min && int64(e.Log) < q.through {
			if err := q.Restart(); err != nil {
				return err
			}
		}
	}
	return nil
}
