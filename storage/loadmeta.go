package storage

import (
	"fmt"
	"slices"

	"lockstep/internal/ha"
)

// maxMetaBytes limits what loading metadata returns: one complete checkpoint and
// the changes since. A master writes a checkpoint each segment (rule M3).
const maxMetaBytes = 1 << 30

// loadMeta returns the records of MetaTopic that end at or below limit, in log
// order, from the newest complete checkpoint on; all of them when there is no
// complete checkpoint.
func (p *puller) loadMeta(limit ha.LogOffset) (records [][]byte, err error) {
	err = p.repairing(func() (err error) {
		records, err = p.readMeta(limit)
		return err
	})
	return records, err
}

func (p *puller) readMeta(limit ha.LogOffset) ([][]byte, error) {
	q := p.queues.lookup(MetaTopic, MetaQueue)
	if q == nil {
		return nil, nil
	}
	b, err := q.limits(int64(limit))
	if err != nil {
		return nil, err
	}
	first, err := p.checkpointStart(q, b.Min, b.Visible)
	if err != nil {
		return nil, err
	}
	var out [][]byte
	w := logWindow{through: int64(limit)}
	total := 0
	for off := first; off < b.Visible; off++ {
		u, err := q.checkedUnit(off)
		if err != nil {
			return nil, err
		}
		if !u.message() {
			continue
		}
		rec, err := p.record(q, off, u, &w)
		if err != nil {
			return nil, err
		}
		if total += rec.Size(); total > maxMetaBytes {
			return nil, fmt.Errorf("%w: metadata records from queue offset %d on exceed %d bytes", ErrRange, first, maxMetaBytes)
		}
		out = append(out, slices.Clone(rec.Raw))
	}
	return out, nil
}

// checkpointStart walks back to the offset where the newest complete checkpoint
// begins. It is lo when there is none. Records are read one by one: reading
// ahead is of no use backwards.
func (p *puller) checkpointStart(q *queue, lo, hi int64) (int64, error) {
	var search checkpointSearch
	for off := hi - 1; off >= lo; off-- {
		u, err := q.checkedUnit(off)
		if err != nil {
			return 0, err
		}
		if !u.message() {
			continue
		}
		rec, err := p.record(q, off, u, &logWindow{})
		if err != nil {
			return 0, err
		}
		if h, _, ok := ParseMetaHeader(rec.Body); ok && search.offer(h) {
			return off, nil
		}
	}
	return lo, nil
}

// barriers derives the epoch list from the barrier records (rule P9): newest
// first, as far back as each barrier's own list does not already tell.
func (p *puller) barriers() (list ha.Epochs, newest []byte, err error) {
	err = p.repairing(func() (err error) {
		list, newest, err = p.readBarriers()
		return err
	})
	return list, newest, err
}

func (p *puller) readBarriers() (list ha.Epochs, newest []byte, err error) {
	q := p.queues.lookup(BarrierTopic, MetaQueue)
	if q == nil {
		return nil, nil, nil
	}
	lo, hi := q.bounds()
	for off := hi - 1; off >= lo && len(list) < MaxEpochs; off-- {
		u, err := q.checkedUnit(off)
		if err != nil {
			return nil, nil, err
		}
		if !u.message() || (len(list) > 0 && u.log >= int64(list[0].Start)) {
			continue // covered by the list of a newer barrier
		}
		rec, err := p.record(q, off, u, &logWindow{})
		if err != nil {
			return nil, nil, err
		}
		b, err := DecodeBarrier(rec.Body)
		if err != nil {
			return nil, nil, fmt.Errorf("record at log offset %d: %w", u.log, err)
		}
		if newest == nil {
			newest = rec.Raw
		}
		list = slices.Concat(b.Epochs().CutAt(firstStart(list)), list)
	}
	return list, newest, nil
}

// firstStart is where a list begins, or beyond everything for an empty one.
func firstStart(list ha.Epochs) ha.LogOffset {
	if len(list) == 0 {
		return 1<<63 - 1
	}
	return list[0].Start
}
