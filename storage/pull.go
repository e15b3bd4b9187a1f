package storage

import (
	"errors"
	"fmt"
	"slices"
)

// Limits of one pull.
const (
	// MaxPullScan is how many queue entries one pull looks at before it answers with
	// what it has, so that a filter that matches nothing cannot hold a lane.
	MaxPullScan = 16_000
	// MaxPullBytes and MaxPullMsgs bound the answer whatever was asked for.
	MaxPullBytes = 32 << 20
	MaxPullMsgs  = 4096
	pullChunk    = 256 // units read at once
)

// puller performs cold pulls.
type puller struct {
	queues *queueSet
	reader *logReader
}

// pull scans a queue from a.Offset, keeps the entries whose tag is wanted, and
// returns their records, verified and whole, up to the limits. The first wanted
// record is returned even when it alone exceeds MaxBytes. What lies in front of
// damage is returned; a pull that begins at the damage reports it.
func (p *puller) pull(a PullArgs) (bytes []byte, res PullResult, err error) {
	err = p.repairing(func() (err error) {
		bytes, res, err = p.scan(a)
		return err
	})
	switch {
	case errors.Is(err, ErrCorrupt) && res.Scanned > 0:
		return bytes, res, nil
	case err != nil:
		return nil, res, err
	}
	return bytes, res, nil
}

func (p *puller) scan(a PullArgs) (bytes []byte, res PullResult, err error) {
	q := p.queues.lookup(a.Topic, a.Queue)
	res.Next = a.Offset
	if q == nil {
		return nil, res, fmt.Errorf("%w: no queue %s/%d", ErrRange, a.Topic, a.Queue)
	}
	lo, hi := q.bounds()
	if a.Offset < lo || a.Offset > hi {
		return nil, res, fmt.Errorf("%w: queue offset %d, %s/%d holds [%d, %d)", ErrRange, a.Offset, a.Topic, a.Queue, lo, hi)
	}
	maxBytes, maxMsgs := min(a.MaxBytes, MaxPullBytes), min(a.MaxMsgs, MaxPullMsgs)
	window := windows.Get().(*logWindow)
	defer window.free()
	chunk := min(pullChunk, max(hi-a.Offset, 1))
	if len(a.Tags) == 0 {
		chunk = min(chunk, int64(max(maxMsgs, 1))) // every message is wanted
	}
	units := make([]byte, chunk*queueUnit)
	for res.Next < hi && res.Scanned < MaxPullScan {
		n, err := q.read(units[:min(int64(len(units)), (hi-res.Next)*queueUnit)], res.Next)
		if err != nil {
			return bytes, res, err
		}
		window.through = 0
		for i := range n {
			u := decodeUnit(units[i*queueUnit:])
			if !u.endsBy(int64(a.Limit)) {
				return bytes, res, q.check(res.Next, u)
			}
			if u.message() && (len(a.Tags) == 0 || slices.Contains(a.Tags, u.tag)) {
				if res.Matched >= maxMsgs || (res.Matched > 0 && len(bytes)+int(u.size) > maxBytes) {
					return bytes, res, nil
				}
				if u.log >= window.through {
					window.through = denseEnd(units[i*queueUnit : n*queueUnit])
				}
				r, err := p.record(q, res.Next, u, window)
				if err != nil {
					return bytes, res, err
				}
				if bytes == nil && len(a.Tags) == 0 {
					bytes = make([]byte, 0, max(0, min(maxBytes, totalSize(units[i*queueUnit:n*queueUnit]))))
				}
				bytes = append(bytes, r.Raw...)
				res.Matched++
			}
			res.Next++
			res.Scanned++
		}
	}
	return bytes, res, nil
}

// record returns the record a unit points to, once it proved to be that queue's. It is
// valid until the window is used again.
func (p *puller) record(q *queue, off int64, u unit, w *logWindow) (Record, error) {
	r, err := p.reader.record(u.log, int(u.size), w)
	switch {
	case errors.Is(err, errNoRecord):
		return Record{}, q.damagedAt(off, u, err.Error())
	case errors.Is(err, ErrRange): // expired or cut meanwhile, unless the unit is damaged
		return Record{}, &unitError{error: err, queue: q, offset: off}
	case err != nil:
		return Record{}, err
	case r.QueueID != q.id || r.QueueOffset != off || string(r.Topic) != q.topic:
		return Record{}, q.damagedAt(off, u, fmt.Sprintf("entry points to the record of %s/%d offset %d", r.Topic, r.QueueID, r.QueueOffset))
	}
	return r, nil
}

// seek returns the smallest offset of a queue whose record was stored at or after
// millis: the queue's end when there is none, its start when all are later
// (code 29, boundary LOWER). An unknown queue is 0.
func (p *puller) seek(topic string, id int32, millis int64) (int64, error) {
	q := p.queues.lookup(topic, id)
	if q == nil {
		return 0, nil
	}
	lo, hi := q.bounds()
	for lo < hi {
		mid := lo + (hi-lo)/2
		var at int64
		err := p.repairing(func() (err error) {
			at, err = p.storeTime(q, mid)
			return err
		})
		if err != nil {
			return 0, err
		}
		if at < millis {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	return lo, nil
}

// storeTime is the store time of a queue's record. An entry without a record
// (filler, or expired meanwhile) counts as older than anything.
func (p *puller) storeTime(q *queue, off int64) (int64, error) {
	u, err := q.checkedUnit(off)
	if errors.Is(err, ErrRange) {
		return -1, nil
	}
	if err != nil || !u.message() {
		return -1, err
	}
	r, err := p.record(q, off, u, &logWindow{})
	if errors.Is(err, ErrRange) {
		return -1, nil
	}
	return r.StoreMillis, err
}
