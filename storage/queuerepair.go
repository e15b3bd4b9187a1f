package storage

import "errors"

// maxRepairs bounds the runs of damaged units that one read repairs.
const maxRepairs = 1024

// unitError is a consume queue unit that does not lead to its record.
type unitError struct {
	error
	queue  *queue
	offset int64
}

func (e *unitError) Unwrap() error { return e.error }

// repairing runs read. When that meets damaged consume queue units, it rebuilds them from
// the log and runs read again. Damage that the log cannot repair is returned.
func (p *puller) repairing(read func() error) error {
	err := read()
	for range maxRepairs {
		var bad *unitError
		if !errors.As(err, &bad) || !p.repair(bad.queue, bad.offset) {
			break
		}
		err = read()
	}
	return err
}

// repair rewrites the run of damaged units around off, and reports whether it changed any.
func (p *puller) repair(q *queue, off int64) (changed bool) {
	lo, hi := q.bounds()
	if _, ok := p.recordEnd(q, off); ok {
		off = hi - 1 // a whole unit is refused when the last one points before it
	}
	from, stop, _ := p.reader.log.bounds()
	for ; off > lo; off-- {
		if end, ok := p.recordEnd(q, off-1); ok {
			from = end
			break
		}
	}
	s := logScanner{reader: p.reader, off: from, stop: stop, chunk: windowBytes}
	for off < hi {
		f, _, done, err := s.next()
		if err != nil || done || f.Kind != FoundRecord && f.Kind != FoundBlank {
			break
		}
		if f.Kind != FoundRecord || f.Record.QueueID != q.id || f.Record.QueueOffset < off || string(f.Record.Topic) != q.topic {
			continue
		}
		e, ok := EntryOf(&f.Record)
		if !ok || !p.rewriteUnit(q, f.Record.QueueOffset, unit{log: int64(e.Log), size: e.Size, tag: e.Tag}) {
			break
		}
		off, changed = f.Record.QueueOffset+1, true
	}
	return changed
}

// recordEnd is the log offset behind the record of a unit; ok is false for a damaged unit.
func (p *puller) recordEnd(q *queue, off int64) (end int64, ok bool) {
	u, err := q.unitAt(off)
	if err != nil || !u.message() {
		return 0, false
	}
	_, err = p.record(q, off, u, &logWindow{})
	return u.log + int64(u.size), err == nil
}

// rewriteUnit replaces the unit at off when it differs from u. The write is not synced: a
// repair that a crash loses is made again.
func (p *puller) rewriteUnit(q *queue, off int64, u unit) (changed bool) {
	q.set.batch.Lock()
	defer q.set.batch.Unlock()
	lo, hi := q.bounds()
	if old, err := q.unitAt(off); err != nil || old == u || off < lo || off >= hi {
		return false
	}
	if _, err := p.record(q, off, u, &logWindow{}); err != nil {
		return false // the log was truncated since the scan
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	pos := off * queueUnit
	h, err := q.set.handles.get(q.fileName(pos-pos%q.set.fileBytes), false, 0)
	if err != nil {
		return false
	}
	_, err = h.file.WriteAt(u.append(nil), pos%q.set.fileBytes)
	if off == hi-1 {
		q.through = u.log + int64(u.size)
	}
	return errors.Join(err, q.set.handles.put(h)) == nil
}
