package consumequeue

import (
	"fmt"

	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
)

const (
	unitReadAhead  = 64   // units read at once
	maxUnitWindows = 4096 // queues whose units are kept
)

// UnitChecker compares consume queue units with the records of a log walk.
type UnitChecker struct {
	Puller  *Puller
	windows map[*Queue]unitWindow
}

// unitWindow holds consecutive units of a queue.
type unitWindow struct {
	first int64
	units []byte
}

// badUnit is a unit that differs from its record.
type badUnit struct {
	storefs.DamageError
	Queue *Queue // nil when the unit is missing
	Want  Unit
	Cause error // of a failed read
	// Skipped says that it leads to a placeholder, and still has the lost message's tag. A pull corrects that.
	Skipped bool
}

// Place says where the unit is, and what is wrong with it.
func (b *badUnit) Place() string { return fmt.Sprintf("%s at byte %d: %s", b.File, b.Offset, b.Reason) }

// Check returns nil unless f is a record whose unit is wrong or missing.
func (c *UnitChecker) Check(f *record.Found) *badUnit {
	if f.Kind != record.FoundRecord {
		return nil
	}
	e, ok := EntryOf(&f.Record)
	if !ok || !record.SafeTopic(e.Topic) {
		return nil
	}
	q, want := c.Puller.Queues.Lookup(e.Topic, e.Queue), Unit{Log: int64(e.Log), Size: e.Size, Tag: e.Tag}
	got, held, err := c.unitAt(q, e.Offset)
	if e.Topic == ScheduleTopic {
		got.Tag = want.Tag // a delivery time, which depends on the writer's delay levels
	}
	if held && got == want {
		return nil
	}
	// A record of a topic that was created again has no unit any more.
	if q != nil && c.superseded(q, want.Log) {
		return nil
	}
	position, size := e.Offset*UnitBytes, c.Puller.Queues.fileBytes
	bad := &badUnit{Queue: q, Want: want, Cause: err, DamageError: storefs.DamageError{
		File: storefs.SegmentName(Dir(e.Topic, e.Queue), position-position%size), Offset: position % size, Log: e.Log, Remedy: storefs.RemedyRebuild,
	}}
	switch {
	case err != nil:
		bad.Reason = err.Error()
	case !held || got == Unit{}:
		bad.Reason = fmt.Sprintf("entry %d is missing", e.Offset)
	case got.Log == want.Log && got.Size == want.Size:
		bad.Skipped = f.Record.Skipped()
		bad.Reason = fmt.Sprintf("entry %d has tag hash %d, its record has %d", e.Offset, got.Tag, want.Tag)
	default:
		bad.Reason = fmt.Sprintf("entry %d points to %d bytes at %d, its record has %d at %d", e.Offset, got.Size, got.Log, want.Size, want.Log)
	}
	if !held && err == nil {
		bad.Queue = nil
	}
	return bad
}

// superseded reports whether the queue began again behind a log offset, as it does when a
// RocketMQ broker deletes a topic and creates it again.
func (c *UnitChecker) superseded(q *Queue, at int64) bool {
	first, held, _ := c.unitAt(q, 0)
	if !held || first.Log <= at {
		return false
	}
	_, valid := c.Puller.recordEnd(q, 0)
	return valid
}

func (c *UnitChecker) unitAt(q *Queue, off int64) (u Unit, held bool, err error) {
	if q == nil {
		return Unit{}, false, nil
	}
	w := c.windows[q]
	if off < w.first || off >= w.first+int64(len(w.units)/UnitBytes) {
		lo, hi := q.Bounds()
		if off < lo || off >= hi {
			return Unit{}, false, nil
		}
		b := make([]byte, min(hi-off, unitReadAhead)*UnitBytes)
		n, err := q.read(b, off)
		if err != nil {
			u, err = q.UnitAt(off) // the fault may lie further on
			return u, err == nil, err
		}
		if c.windows == nil || len(c.windows) >= maxUnitWindows {
			c.windows = map[*Queue]unitWindow{}
		}
		w = unitWindow{off, b[:n*UnitBytes]}
		c.windows[q] = w
	}
	return decodeUnit(w.units[(off-w.first)*UnitBytes:]), true, nil
}
