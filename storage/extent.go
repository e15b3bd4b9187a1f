package storage

import (
	"fmt"

	"lockstep/internal/ha"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/sysrecord"
	"lockstep/storage/internal/verdict"
)

// The floor says which range the log must hold. Whatever is missing of it is a hole, like a damaged
// record (R11). A segment that is gone gets an empty file, which grows as copies arrive, so a
// restart finds how far its repair has come.

// extend decides which range the log must hold, and gives it the segments that it lacks at its end.
func (r *recovery) extend() (verdict.Range, error) {
	extent := verdict.Extent(&r.found.Facts, r.segments())
	r.floor, r.listed = r.found.Whole.Floor, extent.Listed
	r.floor.Begin, r.floor.Durable = extent.Begin, extent.Durable
	if r.listed {
		r.list = r.found.Whole.Queues
	}
	switch begin := int64(extent.Begin); extent.Expect {
	case verdict.ExpectFirst:
		return extent, r.log.ExpectThrough(begin, begin+1)
	case verdict.ExpectFromBegin:
		return extent, r.log.ExpectFrom(begin)
	case verdict.ExpectToDurable:
		return extent, r.log.ExpectThrough(begin, int64(extent.Durable))
	}
	return extent, nil
}

func (r *recovery) segments() verdict.Segments {
	s := verdict.Segments{First: storefs.LogOff(r.log.MinOffset()), End: storefs.LogOff(r.log.EndOffset())}
	for _, base := range r.log.Segments() {
		s.Bases = append(s.Bases, storefs.LogOff(base))
	}
	if r.found.Floor.Value.Durable < s.First {
		head := make([]byte, BlankHeader)
		s.FirstIsBlank = r.reader.Fill(head, int64(s.First)) == nil && storefs.AllZero(head)
	}
	return s
}

// beginning notices that the oldest segments are missing, and asks for the newest of them.
func (r *recovery) beginning() error {
	switch verdict.Beginning(&r.found.Facts, r.scan) {
	case verdict.KeepGap:
		return nil
	case verdict.FetchOlder:
		return r.log.ExpectOlder()
	case verdict.RefuseGap:
		return fmt.Errorf("%w; if it was removed on purpose, remove %s too: this replica then counts again once it has caught up",
			r.log.Missing(int64(r.floor.Begin)), storefs.NameFloor)
	}
	r.floor.Begin = r.scan.First
	return nil
}

// gap is how many bytes are missing in front of the log's first segment.
func (r *recovery) gap() ha.LogOffset {
	return max(0, storefs.LogOff(r.log.MinOffset())-r.floor.Begin)
}

// missingPart returns the first place at which a segment's file ends too early, or nil. It completes
// the short files that lack nothing.
func (r *recovery) missingPart() (*Hole, error) {
	owed := int64(r.floor.Durable)
	if bases := r.log.Segments(); len(bases) > 1 { // whatever the floor says, no crash shortens those in front
		owed = max(owed, bases[len(bases)-2])
	}
	damage, err := r.reader.CompleteShort(owed)
	if damage == nil && err == nil {
		if err = r.beginning(); err == nil {
			damage, err = r.reader.CompleteShort(max(owed, r.log.MinOffset()+1))
		}
	}
	if damage == nil {
		return nil, err
	}
	h := &Hole{Damage: damage, Absent: true, Tail: r.tail.Last <= int64(damage.Log)}
	if int64(damage.Log) == r.log.MinOffset() {
		behind := r.o.segmentEnd(damage.Log)
		h.Known = behind <= int64(repairStateIn(r.found.Whole.Repair).GapEnd) && len(r.log.Segments()) > 1
		file, err := r.fsys.Stat(damage.File)
		empty := err == nil && file.Size() == 0 // a gap removes the file
		h.Oldest = h.Known || !h.Tail && empty && r.holdsCheckpoint(behind)
		h.Usage, _ = r.fsys.Usage(storefs.DirCommitLog) // without it the disk counts as large enough
	}
	return h, nil
}

// holdsCheckpoint reports whether the log has a whole metadata checkpoint from an offset on (M3).
func (r *recovery) holdsCheckpoint(from int64) (found bool) {
	var begun sysrecord.MetaHeader
	_ = r.reader.WalkAround(from, r.tail.Last, func(f *Found, _ int64) bool { // a failure leaves the segment needed
		if h, _, ok := sysrecord.ParseMetaHeader(f.Record.Body); ok && h.Checkpoint && string(f.Record.Topic) == MetaTopic {
			if h.Part == 1 {
				begun = h
			}
			found = begun.Checkpoint && h.ID == begun.ID && h.Part == h.Parts
		}
		return !found
	}, func(int64, int64, error) {})
	return found
}

// lostEndBefore returns the place at which a log ends too early, in zeros or in a bad record, if it also lacks
// later files. That is repaired first: once those files are back, no scan would reach it.
func (r *recovery) lostEndBefore(missing *Hole) *Hole {
	if missing == nil || r.tail.End >= min(int64(missing.Damage.Log), int64(r.floor.Durable)) {
		return nil
	}
	h := r.holeOf()
	if h != nil {
		h.Absent = h.Tail
	}
	return h
}

// beginsInGap reports a queue whose first entry has no record behind a new gap. Only damage keeps such an
// entry, and consumers would pass it by.
func (r *recovery) beginsInGap(q *consumequeue.Queue) bool {
	lo, hi := q.Bounds()
	if r.gap() == 0 || storefs.LogOff(r.log.MinOffset()) == r.list.LogMin || lo == hi {
		return false
	}
	u, _ := q.UnitAt(lo) // an unreadable one proves nothing
	return !r.proves(q, lo, u)
}

// outsideGap returns the queues that began where they do now before the oldest segments were lost. The list
// of queues tells until it is written again. After that, the entries in front of a queue's beginning do.
func (r *recovery) outsideGap(queues []QueueBounds) (outside []QueueBounds) {
	if r.gap() == 0 {
		return nil
	}
	began := map[consumequeue.Key]int64{}
	if r.listed && r.list.LogMin == r.floor.Begin {
		for _, b := range r.list.Queues {
			began[consumequeue.Key{Topic: b.Topic, ID: b.Queue}] = b.Min
		}
	}
	// Entries of the gap that were never synced are lost with it. Only a later record shows that there were none.
	synced := r.listed && int64(r.list.Dispatched) >= r.log.MinOffset()
	for _, b := range queues {
		first, listed := began[consumequeue.Key{Topic: b.Topic, ID: b.Queue}]
		switch {
		case b.Min == b.Max && !synced:
		case listed && first == b.Min, !listed && r.queues.Lookup(b.Topic, b.Queue).EndedBy(b.Min, int64(r.floor.Begin)):
			outside = append(outside, b)
		}
	}
	return outside
}
