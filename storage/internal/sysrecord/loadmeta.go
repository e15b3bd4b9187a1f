package sysrecord

import (
	"fmt"
	"slices"

	"lockstep/internal/ha"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/storefs"
)

// maxMetaBytes limits what loading metadata returns: one complete checkpoint and
// the changes since. A master writes a checkpoint each segment (rule M3).
const maxMetaBytes = 1 << 30

// LoadMeta returns the records of MetaTopic that end at or below limit, in log
// order, from the newest complete checkpoint on; all of them when there is no
// complete checkpoint.
func LoadMeta(p *consumequeue.Puller, limit ha.LogOffset) (records [][]byte, err error) {
	err = p.Repairing(func() (err error) {
		records, err = readMeta(p, limit)
		return err
	})
	return records, err
}

func readMeta(p *consumequeue.Puller, limit ha.LogOffset) ([][]byte, error) {
	q := p.Queues.Lookup(MetaTopic, MetaQueue)
	if q == nil {
		return nil, nil
	}
	b, err := q.Limits(int64(limit))
	if err != nil {
		return nil, err
	}
	first, err := checkpointStart(p, q, b.Min, b.Visible)
	if err != nil {
		return nil, err
	}
	var out [][]byte
	w := commitlog.Window{Through: int64(limit)}
	total := 0
	for off := first; off < b.Visible; off++ {
		u, err := q.CheckedUnit(off)
		if err != nil {
			return nil, err
		}
		if !u.Message() {
			continue
		}
		rec, err := p.Record(q, off, u, &w)
		if err != nil {
			return nil, err
		}
		if total += rec.Size(); total > maxMetaBytes {
			return nil, fmt.Errorf("%w: metadata records from queue offset %d on exceed %d bytes", storefs.ErrRange, first, maxMetaBytes)
		}
		out = append(out, slices.Clone(rec.Raw))
	}
	return out, nil
}

// checkpointStart walks back to the offset where the newest complete checkpoint
// begins. It is lo when there is none. Records are read one by one: reading
// ahead is of no use backwards.
func checkpointStart(p *consumequeue.Puller, q *consumequeue.Queue, lo, hi int64) (int64, error) {
	var search checkpointSearch
	for off := hi - 1; off >= lo; off-- {
		u, err := q.CheckedUnit(off)
		if err != nil {
			return 0, err
		}
		if !u.Message() {
			continue
		}
		rec, err := p.Record(q, off, u, &commitlog.Window{})
		if err != nil {
			return 0, err
		}
		if h, _, ok := ParseMetaHeader(rec.Body); ok && search.offer(h) {
			return off, nil
		}
	}
	return lo, nil
}

// LoadBarriers derives the epoch list from the barrier records (rule P9): newest
// first, as far back as each barrier's own list does not already tell.
func LoadBarriers(p *consumequeue.Puller) (list ha.Epochs, newest []byte, err error) {
	err = p.Repairing(func() (err error) {
		list, newest, err = readBarriers(p)
		return err
	})
	return list, newest, err
}

func readBarriers(p *consumequeue.Puller) (list ha.Epochs, newest []byte, err error) {
	q := p.Queues.Lookup(BarrierTopic, MetaQueue)
	if q == nil {
		return nil, nil, nil
	}
	lo, hi := q.Bounds()
	for off := hi - 1; off >= lo && len(list) < MaxEpochs; off-- {
		u, err := q.CheckedUnit(off)
		if err != nil {
			return nil, nil, err
		}
		if !u.Message() || (len(list) > 0 && u.Log >= int64(list[0].Start)) {
			continue // covered by the list of a newer barrier
		}
		rec, err := p.Record(q, off, u, &commitlog.Window{})
		if err != nil {
			return nil, nil, err
		}
		if rec.Skipped() {
			continue // later barriers and the epoch file list its epoch
		}
		b, err := DecodeBarrier(rec.Body)
		if err != nil {
			return nil, nil, fmt.Errorf("record at log offset %d: %w", u.Log, err)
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
