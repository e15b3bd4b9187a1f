package consumequeue

import (
	"cmp"
	"errors"
	"slices"

	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/storefs"
)

// Within lists the entries that the queues' files have for the log range [from, to), in log
// order. It asks no record, and works before the queues' ends are known.
func (s *Set) Within(from, to int64) []QueueEntry {
	var out []QueueEntry
	for _, q := range s.Snapshot() {
		lo, hi := q.extent()
		off, err := q.search(lo, hi, func(u Unit) bool { return u.before(from) })
		for ; err == nil && off < hi; off++ {
			var u Unit
			if u, err = q.UnitAt(off); !u.Message() || u.Log < from || !u.EndsBy(to) {
				break
			}
			out = append(out, QueueEntry{Topic: q.Topic, Queue: q.ID, Offset: off, Log: storefs.LogOff(u.Log), Size: u.Size, Tag: u.Tag})
		}
	}
	slices.SortStableFunc(out, func(a, b QueueEntry) int { return cmp.Compare(a.Log, b.Log) })
	return out
}

// ListsBehind reports whether the queues' files have an entry for a record at or behind a log offset.
func (s *Set) ListsBehind(log int64) bool {
	return slices.ContainsFunc(s.Snapshot(), func(q *Queue) bool {
		lo, hi := q.extent()
		off, err := q.search(lo, hi, func(u Unit) bool { return u.before(log) })
		return err == nil && off < hi && q.unitOnDisk(off).Message()
	})
}

// extent is the offsets that a queue's files have room for, or its bounds if they were not listed.
func (q *Queue) extent() (lo, hi int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if n := len(q.files); n > 0 && !q.unopened {
		return q.files[0] / UnitBytes, (q.files[n-1] + q.set.fileBytes) / UnitBytes
	}
	return q.min, q.max
}

// Neighbours lists each queue's entries on either side of a log offset, as far as their records confirm them.
func (p *Puller) Neighbours(log int64) (out []QueueEntry) {
	for _, q := range p.Queues.Snapshot() {
		lo, hi := q.extent()
		at, err := q.search(lo, hi, func(u Unit) bool { return u.before(log) })
		for off := max(lo, at-1); err == nil && off < min(hi, at+1); off++ {
			u, _ := q.UnitAt(off) // an unreadable one is no message
			if !u.Message() {
				continue
			}
			r, bad := p.Reader.Record(u.Log, int(u.Size), &commitlog.Window{})
			if bad == nil && r.QueueOffset == off && r.QueueID == q.ID && string(r.Topic) == q.Topic {
				out = append(out, QueueEntry{Topic: q.Topic, Queue: q.ID, Offset: off, Log: r.Physical, Size: u.Size})
			}
		}
	}
	return out
}

// VerifyAround repairs the entries that decide where each queue is divided at a log offset.
// Truncation and retention find that place by a binary search, which one damaged entry can
// mislead into dropping others (R6). A misled search always ends next to that entry.
func (p *Puller) VerifyAround(log int64, cut bool) {
	for _, q := range p.Queues.Snapshot() {
		q.set.batch.Lock()
		untouched := int64(q.ceiling) <= log
		q.set.batch.Unlock()
		if !cut {
			untouched = q.beginsFrom(log)
		}
		if untouched {
			continue
		}
		for range maxRepairs {
			if !p.repairAround(q, log) {
				break
			}
		}
	}
}

// repairAround repairs the entries on either side of a search's result, and reports whether the result
// may be another now. What the log cannot repair is reported when it is read.
func (p *Puller) repairAround(q *Queue, log int64) (changed bool) {
	lo, hi := q.Bounds()
	at, err := q.search(lo, hi, func(u Unit) bool { return u.before(log) })
	if err != nil {
		changed, _ = p.repairAfter(err)
		return changed
	}
	for off := max(lo, at-1); !changed && off < min(hi, at+1); off++ {
		if off == at && p.noteHead(q, off) {
			break
		}
		_, err = p.storeTime(q, off)
		changed, _ = p.repairAfter(err)
	}
	return changed
}

// VerifiedEnd returns b.Visible, which a search for a log offset has found, once the entry there
// is right. A damaged one can end the search too early (R6).
func (p *Puller) VerifiedEnd(b QueueBounds, log int64) int64 {
	if q := p.Queues.Lookup(b.Topic, b.Queue); q != nil && b.Visible < b.Max {
		_ = p.Repairing(func() error { // what the log cannot repair is reported when it is read
			found, err := q.Limits(log)
			if err == nil {
				b = found
				_, err = p.storeTime(q, b.Visible)
			}
			return err
		})
	}
	return b.Visible
}

// trueTag returns the tag hash of a unit's record, and corrects a unit that has another.
func (p *Puller) trueTag(q *Queue, off int64, u Unit, w *commitlog.Window) (tag int64, corrected bool, err error) {
	r, err := p.Record(q, off, u, w)
	if err != nil || q.Topic == ScheduleTopic { // its delivery times depend on the writer's delay levels
		return u.Tag, false, err
	}
	tag = entryTag(&r)
	if tag != u.Tag {
		corrected = p.RewriteUnit(q, off, Unit{Log: u.Log, Size: u.Size, Tag: tag})
	}
	return tag, corrected, nil
}

// Entries returns consecutive entries of a queue, each checked against its record unless that
// is damaged. It ends early once it has read maxPassedBytes.
func (p *Puller) Entries(a PullArgs) ([]QueueEntry, error) {
	entries, err := p.Queues.entries(a)
	q, window, read := p.Queues.Lookup(a.Topic, a.Queue), commitlog.BorrowWindow(), 0
	defer window.Free()
	for i := range entries {
		e := &entries[i]
		if read > maxPassedBytes {
			return entries[:i], nil
		}
		if p.confirms(q, entries[i:], window) {
			read += int(e.Size)
			continue
		}
		_ = p.Repairing(func() error { // the reader of the message reports a damaged one
			u, err := q.CheckedUnit(e.Offset)
			if err == nil && u.Message() {
				e.Log, e.Size, read = storefs.LogOff(u.Log), u.Size, read+int(u.Size)
				e.Tag, _, err = p.trueTag(q, e.Offset, u, &commitlog.Window{})
			}
			return err
		})
	}
	return entries, err
}

// confirms reports whether the first entry agrees with its record. It reads ahead for the others.
func (p *Puller) confirms(q *Queue, entries []QueueEntry, w *commitlog.Window) bool {
	e := &entries[0]
	u := Unit{Log: int64(e.Log), Size: e.Size, Tag: e.Tag}
	if !u.Message() {
		return false
	}
	if u.Log >= w.Through {
		w.Through = u.Log
		for i := 0; i < len(entries) && int64(entries[i].Log)-w.Through <= maxReadGap; i++ {
			w.Through = max(w.Through, int64(entryEnd(entries[i].Log, entries[i].Size)))
		}
	}
	r, err := p.Record(q, e.Offset, u, w)
	return err == nil && (q.Topic == ScheduleTopic || entryTag(&r) == u.Tag)
}

// EndedBy reports whether the entries show that all messages below a queue offset lay in front of a log
// offset. No record is left to confirm the last entry, so it must be in order with the one before it.
func (q *Queue) EndedBy(offset, log int64) bool {
	last := q.unitOnDisk(offset - 1)
	if !last.Message() || !last.EndsBy(log) {
		return false
	}
	return offset == 1 || q.unitOnDisk(offset-2).EndsBy(last.Log)
}

// ExpiredInOrder reports whether the entry in front of the queue's beginning follows the earlier ones, from a
// queue offset on. No record is left to confirm that it has expired, and a wrong one would hide the others (R6).
// It is compared with its neighbour, and with one entry of each file.
func (q *Queue) ExpiredInOrder(from int64) bool {
	begin, _ := q.Bounds()
	last, perFile := q.unitOnDisk(begin-1), q.set.fileBytes/UnitBytes
	precedes := func(offset int64) bool {
		u := q.unitOnDisk(offset)
		return !u.Message() || !last.Message() || u.EndsBy(last.Log)
	}
	first, _ := q.extent()
	for offset := max(from, first); offset < begin-1; offset += perFile - offset%perFile {
		if !precedes(offset) {
			return false
		}
	}
	return precedes(begin - 2)
}

// unitOnDisk reads a unit whatever the queue's bounds are. It is zero if it cannot be read.
func (q *Queue) unitOnDisk(offset int64) Unit {
	if offset < 0 {
		return Unit{}
	}
	within := offset * UnitBytes % q.set.fileBytes
	h, err := q.set.handles.get(q.fileName(offset*UnitBytes-within), false, 0)
	if err != nil {
		return Unit{}
	}
	var b [UnitBytes]byte
	if errors.Join(storefs.ReadFullAt(h.file, b[:], within), q.set.handles.put(h)) != nil {
		return Unit{}
	}
	return decodeUnit(b[:])
}
