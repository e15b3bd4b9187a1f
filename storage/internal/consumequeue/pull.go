package consumequeue

import (
	"errors"
	"fmt"
	"slices"

	"lockstep/internal/ha"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
)

// Limits of one pull.
const (
	// MaxPullScan is how many queue entries one pull looks at before it answers with
	// what it has, so that a filter that matches nothing cannot hold a lane.
	MaxPullScan = 16_000
	// MaxPullBytes and MaxPullMsgs bound the answer whatever was asked for.
	MaxPullBytes = 32 << 20
	MaxPullMsgs  = 4096
	// maxPassedBytes is how much one pull reads of the records that it passes over.
	maxPassedBytes = 8 << 20
	PullChunk      = 256 // units read at once
)

// Puller performs cold pulls.
type Puller struct {
	Queues *Set
	Reader *commitlog.Reader
}

// Pull scans a queue from a.Offset, keeps the messages that are wanted, and
// returns their records, verified and whole, up to the limits. The first wanted
// record is returned even when it alone exceeds MaxBytes. What lies in front of
// damage is returned; a pull that begins at the damage reports it.
func (p *Puller) Pull(a PullArgs) (bytes []byte, res PullResult, err error) {
	err = p.Repairing(func() (err error) {
		bytes, res, err = p.scan(a)
		return err
	})
	switch {
	case errors.Is(err, storefs.ErrCorrupt) && res.Scanned > 0:
		return bytes, res, nil
	case err != nil:
		return nil, res, err
	}
	return bytes, res, nil
}

func (p *Puller) scan(a PullArgs) (bytes []byte, res PullResult, err error) {
	q := p.Queues.Lookup(a.Topic, a.Queue)
	res.Next = a.Offset
	if q == nil {
		return nil, res, fmt.Errorf("%w: no queue %s/%d", storefs.ErrRange, a.Topic, a.Queue)
	}
	lo, hi := q.Bounds()
	if a.Offset < lo || a.Offset > hi {
		return nil, res, fmt.Errorf("%w: queue offset %d, %s/%d holds [%d, %d)", storefs.ErrRange, a.Offset, a.Topic, a.Queue, lo, hi)
	}
	maxBytes, maxMsgs := min(a.MaxBytes, MaxPullBytes), min(a.MaxMsgs, MaxPullMsgs)
	window := commitlog.BorrowWindow()
	defer window.Free()
	chunk := int64(PullChunk)
	wantsAll := len(a.Tags) == 0 && a.Select == nil
	if wantsAll {
		chunk = max(min(chunk, hi-a.Offset, int64(maxMsgs)), 1)
	}
	if a.End > 0 {
		hi = min(hi, a.End)
	}
	room := make([]byte, chunk*UnitBytes)
	var found record.Found
	r := &found.Record
	for passed, spent := 0, 0; res.Next < hi && res.Scanned < MaxPullScan; {
		units, toRead, err := q.nextUnits(room, res.Next, hi, a.Tags)
		if err != nil {
			return bytes, res, err
		}
		window.Through = 0
		for i := range len(units) / UnitBytes {
			u := decodeUnit(units[i*UnitBytes:])
			if !u.EndsBy(int64(a.Limit)) {
				return bytes, res, p.checkBeyond(q, res.Next, u)
			}
			reads := u.Message() && u.hasTagOf(toRead)
			if reads && u.Log >= window.Through {
				window.Through = denseEnd(units[i*UnitBytes:], toRead)
			}
			wanted := reads && u.hasTagOf(a.Tags)
			if reads && !wanted { // only the record can say that it is not wanted (R6)
				if passed += int(u.Size); passed > maxPassedBytes && res.Scanned > 0 {
					return bytes, res, nil
				}
				tag, corrected, err := p.trueTag(q, res.Next, u, window)
				if err != nil {
					return bytes, res, err
				}
				if wanted = slices.Contains(a.Tags, tag); corrected {
					res.Corrected++
				}
			}
			if wanted {
				if res.Matched >= maxMsgs || (res.Matched > 0 && len(bytes)+int(u.Size) > maxBytes) {
					return bytes, res, nil
				}
				if err := p.recordInto(&found, q, res.Next, u, window); err != nil {
					return bytes, res, err
				}
				if bytes == nil && wantsAll {
					bytes = newBuffer(min(maxBytes, totalSize(units[i*UnitBytes:])))
				}
				if a.Select != nil {
					if res.Scanned > 0 && (spent >= a.MaxCost || passed > maxPassedBytes) {
						return bytes, res, nil
					}
					selected, cost := a.Select(*r)
					spent += cost
					if wanted = selected; !wanted {
						passed += int(u.Size)
					}
				}
				if wanted && (!r.Skipped() || q.Topic == PendingTopic) { // whose reader has to end the wait
					bytes = append(bytes, r.Raw...)
					res.Matched++
				}
			}
			res.Next++
			res.Scanned++
		}
	}
	return bytes, res, nil
}

// nextUnits returns units from off on, and the tags of the records that a pull must read: all, unless the units are proven.
func (q *Queue) nextUnits(room []byte, off, end int64, tags []int64) (units []byte, toRead []int64, err error) {
	if len(tags) == 0 {
		n, err := q.read(room[:min(int64(len(room)), (end-off)*UnitBytes)], off)
		return room[:n*UnitBytes], nil, err
	}
	units, proven, err := q.readBlock(room, off, end)
	if !proven {
		tags = nil
	}
	return units, tags, err
}

// checkBeyond tells why a pull cannot pass a unit: nil when its record lies above the limit.
func (p *Puller) checkBeyond(q *Queue, off int64, u Unit) error {
	if err := q.check(off, u); err != nil || !u.Message() {
		return err
	}
	_, err := p.Record(q, off, u, &commitlog.Window{})
	if _, wrong := errors.AsType[*unitError](err); wrong && !errors.Is(err, storefs.ErrRange) {
		return err
	}
	return nil
}

// Record returns the record a unit points to, once it proved to be that queue's. It is
// valid until the window is used again.
func (p *Puller) Record(q *Queue, off int64, u Unit, w *commitlog.Window) (record.Record, error) {
	var f record.Found
	if err := p.recordInto(&f, q, off, u, w); err != nil {
		return record.Record{}, err
	}
	return f.Record, nil
}

func (p *Puller) recordInto(f *record.Found, q *Queue, off int64, u Unit, w *commitlog.Window) error {
	r := &f.Record
	switch err := p.Reader.RecordInto(f, u.Log, int(u.Size), w); {
	case errors.Is(err, commitlog.ErrNoRecord):
		return q.damagedAt(off, u, err.Error())
	case errors.Is(err, storefs.ErrRange): // expired or cut meanwhile, unless the unit is damaged
		return &unitError{error: err, queue: q, offset: off}
	case commitlog.IsUnread(err): // the bad page may begin in an earlier record, which has to be repaired first
		return &unitError{error: err, queue: q, offset: off}
	case err != nil:
		return err
	case r.QueueID != q.ID || r.QueueOffset != off || string(r.Topic) != q.Topic:
		return q.damagedAt(off, u, fmt.Sprintf("entry points to the record of %s/%d offset %d", r.Topic, r.QueueID, r.QueueOffset))
	}
	return nil
}

// Seek returns the smallest offset of a queue whose record was stored at or after
// millis: the queue's end when there is none, its start when all are later
// (code 29, boundary LOWER). An unknown queue is 0.
func (p *Puller) Seek(topic string, id int32, millis int64) (int64, error) {
	q := p.Queues.Lookup(topic, id)
	if q == nil {
		return 0, nil
	}
	lo, hi := q.Bounds()
	for lo < hi {
		mid := lo + (hi-lo)/2
		var at int64
		err := p.Repairing(func() (err error) {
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
func (p *Puller) storeTime(q *Queue, off int64) (int64, error) {
	u, err := q.CheckedUnit(off)
	if errors.Is(err, storefs.ErrRange) {
		return -1, nil
	}
	if err != nil || !u.Message() {
		return -1, err
	}
	r, err := p.Record(q, off, u, &commitlog.Window{})
	if errors.Is(err, storefs.ErrRange) {
		return -1, nil
	}
	return r.StoreMillis, err
}

// PullArgs asks for messages of one queue.
type PullArgs struct {
	Topic    string
	Queue    int32
	Offset   int64 // first queue offset wanted
	MaxMsgs  int
	MaxBytes int
	Limit    ha.LogOffset // records that end above it are not served (confirm)
	Tags     []int64      // wanted tag hashes; empty means all
	End      int64        // no entry from this queue offset on is looked at; 0 means no such bound
	// Select, unless it is nil, has the last word on a message with a wanted tag. It runs in the disk's lane, so it
	// may read nothing that changes. The pull ends once the costs have reached MaxCost.
	Select  func(record.Record) (selected bool, cost int)
	MaxCost int
}

// PullResult says what a cold pull found.
type PullResult struct {
	Next      int64 // queue offset after the last entry scanned
	Matched   int   // messages in Bytes
	Scanned   int   // entries looked at
	Corrected int   // entries whose tag hash was wrong
}
