package storage

import "fmt"

const (
	unitReadAhead  = 64   // units read at once
	maxUnitWindows = 4096 // queues whose units are kept
)

// unitChecker compares consume queue units with the records of a log walk.
type unitChecker struct {
	puller  *puller
	windows map[*queue]unitWindow
}

// unitWindow holds consecutive units of a queue.
type unitWindow struct {
	first int64
	units []byte
}

// badUnit is a unit that differs from its record.
type badUnit struct {
	DamageError
	queue *queue // nil when the unit is missing
	want  unit
	cause error // of a failed read
}

func (b *badUnit) place() string { return fmt.Sprintf("%s at byte %d: %s", b.File, b.Offset, b.Reason) }

// check returns nil unless f is a record whose unit is wrong or missing.
func (c *unitChecker) check(f *Found) *badUnit {
	if f.Kind != FoundRecord {
		return nil
	}
	e, ok := EntryOf(&f.Record)
	if !ok || !SafeTopic(e.Topic) {
		return nil
	}
	q, want := c.puller.queues.lookup(e.Topic, e.Queue), unit{log: int64(e.Log), size: e.Size, tag: e.Tag}
	got, held, err := c.unitAt(q, e.Offset)
	if e.Topic == ScheduleTopic {
		got.tag = want.tag // a delivery time, which depends on the writer's delay levels
	}
	if held && got == want || q != nil && c.superseded(q, want.log) {
		return nil
	}
	position, size := e.Offset*queueUnit, c.puller.queues.fileBytes
	bad := &badUnit{queue: q, want: want, cause: err, DamageError: DamageError{
		File: segmentName(queueDir(e.Topic, e.Queue), position-position%size), Offset: position % size, Log: e.Log, Remedy: remedyRebuild,
	}}
	switch {
	case err != nil:
		bad.Reason = err.Error()
	case !held || got == unit{}:
		bad.Reason = fmt.Sprintf("entry %d is missing", e.Offset)
	case got.log == want.log && got.size == want.size:
		bad.Reason = fmt.Sprintf("entry %d has tag hash %d, its record has %d", e.Offset, got.tag, want.tag)
	default:
		bad.Reason = fmt.Sprintf("entry %d points to %d bytes at %d, its record has %d at %d", e.Offset, got.size, got.log, want.size, want.log)
	}
	if !held && err == nil {
		bad.queue = nil
	}
	return bad
}

// superseded reports whether the queue began again behind a log offset, as it does when a
// RocketMQ broker deletes a topic and creates it again.
func (c *unitChecker) superseded(q *queue, at int64) bool {
	first, held, _ := c.unitAt(q, 0)
	if !held || first.log <= at {
		return false
	}
	_, valid := c.puller.recordEnd(q, 0)
	return valid
}

func (c *unitChecker) unitAt(q *queue, off int64) (u unit, held bool, err error) {
	if q == nil {
		return unit{}, false, nil
	}
	w := c.windows[q]
	if off < w.first || off >= w.first+int64(len(w.units)/queueUnit) {
		lo, hi := q.bounds()
		if off < lo || off >= hi {
			return unit{}, false, nil
		}
		b := make([]byte, min(hi-off, unitReadAhead)*queueUnit)
		n, err := q.read(b, off)
		if err != nil {
			u, err = q.unitAt(off) // the fault may lie further on
			return u, err == nil, err
		}
		if c.windows == nil || len(c.windows) >= maxUnitWindows {
			c.windows = map[*queue]unitWindow{}
		}
		w = unitWindow{off, b[:n*queueUnit]}
		c.windows[q] = w
	}
	return decodeUnit(w.units[(off-w.first)*queueUnit:]), true, nil
}
