package sysrecord

import (
	"encoding/binary"

	"lockstep/internal/ha"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/record"
)

// Retention deletes the barrier of the epoch in which a log begins, but it keeps a metadata checkpoint
// (M3). So a metadata record names its epoch, and stands in for a barrier that has expired (P9).

// NameEpoch makes the draft of a metadata record name the epoch in which it is written.
func NameEpoch(d *record.Draft, e ha.EpochStart) {
	d.Flag, d.PreparedOffset, d.ReconsumeTimes = int32(e.Epoch), int64(e.Start), epochSum(e)
}

// epochSum guards the name, because a record without a property CRC has a checksum of its body alone.
func epochSum(e ha.EpochStart) int32 {
	var b [12]byte
	binary.BigEndian.PutUint32(b[:], uint32(e.Epoch))
	binary.BigEndian.PutUint64(b[4:], uint64(e.Start))
	return int32(record.CRC(b[:]))
}

// NamedEpoch returns the epoch that a record names. Only metadata records do.
func NamedEpoch(r *record.Record) (e ha.EpochStart, ok bool) {
	e = ha.EpochStart{Epoch: ha.MasterEpoch(r.Flag), Start: ha.LogOffset(r.PreparedOffset)}
	return e, e.Epoch > 0 && string(r.Topic) == MetaTopic && r.ReconsumeTimes == epochSum(e)
}

// WithOrigin completes the list of a log's barriers by the epoch in which the log begins. It reads one
// record, and only if the list does not reach back to the first offset.
func WithOrigin(p *consumequeue.Puller, list ha.Epochs, first ha.LogOffset) ha.Epochs {
	if first == 0 || firstStart(list) <= first {
		return list
	}
	var last record.Record
	err := p.Repairing(func() (err error) {
		last, err = lastWithoutBarrier(p, firstStart(list))
		return err
	})
	origin, named := NamedEpoch(&last)
	whole := append(ha.Epochs{origin}, list...)
	if err != nil || !named || origin.Start >= first || !whole.Valid() { // damage names no epoch, and is found again
		return list
	}
	return whole
}

// lastWithoutBarrier returns the last metadata record that ends at or below limit. It returns the zero record
// if a barrier lies in that part too: that one has been given up, and began an epoch that nothing may name.
func lastWithoutBarrier(p *consumequeue.Puller, limit ha.LogOffset) (record.Record, error) {
	if barriers := p.Queues.Lookup(BarrierTopic, MetaQueue); barriers != nil {
		if b, err := barriers.Limits(int64(limit)); err != nil || b.Visible > b.Min {
			return record.Record{}, err
		}
	}
	q := p.Queues.Lookup(MetaTopic, MetaQueue)
	if q == nil {
		return record.Record{}, nil
	}
	b, err := q.Limits(int64(limit))
	if err != nil {
		return record.Record{}, err
	}
	for off := b.Visible - 1; off >= b.Min; off-- {
		u, err := q.CheckedUnit(off)
		if err != nil {
			return record.Record{}, err
		}
		if !u.Message() {
			continue
		}
		if r, err := p.Record(q, off, u, &commitlog.Window{}); err != nil || !r.Skipped() {
			return r, err
		}
	}
	return record.Record{}, nil
}
