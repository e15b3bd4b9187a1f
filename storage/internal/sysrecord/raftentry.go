package sysrecord

import (
	"encoding/binary"
	"fmt"
	"math"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/internal/varint"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
)

// RaftTopic holds the trailer records of a DLedger log. A Raft entry is a run of ordinary
// records that ends with a trailer, whose queue offset is the entry's index less one.
const RaftTopic = "rmq_sys_LOCKSTEP_RAFT"

// trailerVersion is the first byte of a trailer's body.
const trailerVersion = 1

// RaftIndex numbers the entries of a Raft log from 1.
type RaftIndex uint64

// RaftLogID tells the logs of two groups apart. The first entry's leader draws it; 0 is none.
type RaftLogID uint64

// Name is the id as the name of a log, "" for none.
func (id RaftLogID) Name() ha.StoreID {
	if id == 0 {
		return ""
	}
	return ha.StoreID(fmt.Sprintf("%032x", uint64(id)))
}

// RaftEntry is what a trailer says of its entry.
type RaftEntry struct {
	Index     RaftIndex
	End       ha.LogOffset // behind the trailer
	Term      ha.MasterEpoch
	TermStart ha.LogOffset // of the term's barrier record
	Log       RaftLogID
	Level     feature.Level // every member has announced it
}

// EncodeTrailer returns the body of e's trailer. Index and End follow from where it is placed.
func EncodeTrailer(e RaftEntry) []byte {
	b := append(make([]byte, 0, 32), trailerVersion)
	for _, v := range [...]uint64{uint64(e.Term), uint64(e.TermStart), uint64(e.Log), uint64(e.Level)} {
		b = binary.AppendUvarint(b, v)
	}
	return b
}

// DecodeTrailer reads a record of RaftTopic.
func DecodeTrailer(r *record.Record) (RaftEntry, error) {
	d := varint.Reader{Rest: r.Body}
	if v := d.Byte(); v != trailerVersion {
		return RaftEntry{}, fmt.Errorf("raft trailer at %d: version %d, this release reads %d", r.Physical, v, trailerVersion)
	}
	e := RaftEntry{
		Index: RaftIndex(r.QueueOffset) + 1, End: r.End(),
		Term: ha.MasterEpoch(d.Uint(uint64(ha.MaxEpoch))), TermStart: ha.LogOffset(d.Uint(uint64(ha.MaxLogOffset))),
		Log: RaftLogID(d.Uint(math.MaxUint64)), Level: feature.Level(d.Uint(math.MaxUint32)),
	}
	badTerm := e.Term == 0 || e.TermStart > r.Physical
	badIndex := r.QueueOffset < 0 || r.QueueOffset >= consumequeue.MaxOffset
	if d.Err != nil || len(d.Rest) > 0 || badTerm || badIndex {
		return RaftEntry{}, fmt.Errorf("raft trailer at %d is malformed", r.Physical)
	}
	if e.Level > feature.Supported {
		return RaftEntry{}, fmt.Errorf("the group is at feature level %d and this release reads %d: upgrade this broker", e.Level, feature.Supported)
	}
	return e, nil
}

// RaftEntries lists the entries from the newest one that is known to be committed.
func RaftEntries(p *consumequeue.Puller, lo, confirm, end ha.LogOffset) (list []RaftEntry, err error) {
	err = p.Repairing(func() (err error) {
		list, err = readRaftEntries(p, lo, confirm, end)
		return err
	})
	return list, err
}

func readRaftEntries(p *consumequeue.Puller, lo, confirm, end ha.LogOffset) ([]RaftEntry, error) {
	list := []RaftEntry{{End: lo}}
	q := p.Queues.Lookup(RaftTopic, MetaQueue)
	if q == nil {
		return list, nil
	}
	b, err := q.Limits(int64(confirm))
	if err != nil {
		return nil, err
	}
	for off := max(b.Min, b.Visible-1); off < b.Max; off++ {
		u, err := q.CheckedUnit(off)
		if err != nil {
			return nil, err
		}
		if !u.Message() || !u.EndsBy(int64(end)) {
			continue
		}
		r, err := p.Record(q, off, u, &commitlog.Window{})
		if err != nil {
			return nil, err
		}
		e, err := DecodeTrailer(&r)
		if err != nil {
			return nil, err
		}
		list = append(list, e)
	}
	// Retention cuts only into committed entries.
	if len(list) > 1 && (lo > 0 || list[1].End <= confirm) {
		list = list[1:]
	}
	return list, checkConsecutive(list)
}

// checkConsecutive refuses a log that lacks trailers. A skip leaves none where nothing shows that there
// were any, and a later segment may be restored afterwards.
func checkConsecutive(list []RaftEntry) error {
	for i := 1; i < len(list); i++ {
		prev, e := list[i-1], list[i]
		if e.Index != prev.Index+1 {
			return fmt.Errorf("%w: commitlog/ lacks the Raft entries between %d and %d, from log offset %d on. "+
				"Print what is left with `lockstep store dump`, then move storePathRootDir and any storePathCommitLog away and start empty",
				storefs.ErrCorrupt, prev.Index, e.Index, prev.End)
		}
	}
	return nil
}
