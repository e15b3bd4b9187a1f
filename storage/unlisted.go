package storage

import (
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
)

// After a crash the queues lack their newest entries, and their files may be damaged too. So a skip can destroy
// records that no queue lists. Their offsets need placeholders too (R5): a slave takes no log in which a queue has a gap.

// withUnlisted adds those records to the listed ones of the damaged range [from, to), as far as other
// records or the queues' ends show their offsets. They go into the room that the listed ones leave.
func (s *Store) withUnlisted(listed []QueueEntry, from, to int64) (lost []QueueEntry) {
	room := to - from
	for _, e := range listed {
		room -= int64(e.Size)
	}
	if room < MinRecord {
		return listed
	}
	gaps, at := s.queueGaps(listed, from, to, room/MinRecord), from
	fill := func(passed int, limit int64) {
		for i := range gaps {
			g := &gaps[i]
			size := int64(MinRecord + len(g.Topic) + 1 + record.CRCTailBytes)
			for ; g.earliest <= passed && passed <= g.latest && g.from < g.to && at+size <= limit; g.from, at = g.from+1, at+size {
				lost = append(lost, QueueEntry{Topic: g.Topic, Queue: g.ID, Offset: g.from, Log: storefs.LogOff(at), Size: int32(size)})
			}
		}
	}
	for i, e := range listed {
		fill(i, int64(e.Log))
		lost, at = append(lost, e), int64(e.Log)+int64(e.Size)
	}
	if to%s.o.Segment == 0 {
		to -= BlankHeader
	}
	fill(len(listed), to)
	return lost
}

// queueGap is a range of queue offsets.
type queueGap struct {
	consumequeue.Key
	from, to int64
	// earliest and latest bound how many listed records lie in front of its own.
	earliest, latest int
}

// queueGaps follows each queue through a damaged range, and returns the offsets that it misses there,
// those with the earliest end first. most bounds a gap.
func (s *Store) queueGaps(listed []QueueEntry, from, to, most int64) (gaps []queueGap) {
	next, wholeBefore := s.offsetsBefore(from)
	passed := map[consumequeue.Key]int{} // the listed records up to the queue's last one
	// Where no other damage can have taken a missing offset, it lies here, whatever the queue lists.
	proven := func(key consumequeue.Key) bool {
		_, known := next[key]
		return known && (wholeBefore || passed[key] > 0)
	}
	for i, e := range listed {
		key := keyOf(e)
		if proven(key) && e.Topic != RaftTopic { // see checkTrailers
			gaps = append(gaps, queueGap{key, next[key], min(e.Offset, next[key]+most), passed[key], i})
		}
		next[key], passed[key] = e.Offset+1, i+1
	}
	behind, wholeBehind := s.offsetsBehind(to)
	for _, e := range behind {
		switch key := keyOf(e); {
		case e.Topic == RaftTopic:
		case proven(key) && wholeBehind:
			gaps = append(gaps, queueGap{key, next[key], min(e.Offset, next[key]+most), passed[key], len(listed)})
		case s.stoppedAt != nil: // a crash has taken the newest entries
			first, known := next[key]
			if !known {
				first = s.behindListed(key, e.Offset, most)
			}
			end := first
			for end < min(e.Offset, first+most) && !s.lists(key, end) { // a listed one lies in later damage
				end++
			}
			gaps = append(gaps, queueGap{key, first, end, len(listed), len(listed)})
		}
	}
	return gaps
}

// offsetsBehind returns each queue's first record within reach behind a log offset. If that covers the log
// of an open store, the ends of the other queues follow. whole says that it has met no damage.
func (s *Store) offsetsBehind(at int64) (firsts []QueueEntry, whole bool) {
	var ends []QueueEntry
	var logEnd int64
	if s.stoppedAt != nil {
		logEnd = int64(s.stoppedAt.End)
	} else {
		for _, q := range s.queues.Snapshot() { // first, so that the log has all that they count
			_, end := q.Bounds()
			ends = append(ends, QueueEntry{Topic: q.Topic, Queue: q.ID, Offset: end})
		}
		logEnd = s.log.EndOffset()
	}
	seen := map[consumequeue.Key]bool{}
	note := func(e QueueEntry) {
		if !seen[keyOf(e)] {
			seen[keyOf(e)], firsts = true, append(firsts, e)
		}
	}
	whole = s.walkEntries(at, min(at+s.unlistedReach(), logEnd), note)
	if logEnd <= at+s.unlistedReach() {
		for _, e := range ends {
			note(e)
		}
	}
	return firsts, whole
}

// unlistedReach is as much of the log as a crash can leave unlisted.
func (s *Store) unlistedReach() int64 { return 2 * s.o.QueueSync }

func keyOf(e QueueEntry) consumequeue.Key { return consumequeue.Key{Topic: e.Topic, ID: e.Queue} }

// offsetsBefore returns the next offset of each queue that has a record within that reach in front of a log offset.
// whole says that it has met no damage.
func (s *Store) offsetsBefore(at int64) (next map[consumequeue.Key]int64, whole bool) {
	next = map[consumequeue.Key]int64{}
	from := max((at-s.unlistedReach())/s.o.Segment*s.o.Segment, s.log.MinOffset())
	whole = s.walkEntries(from, at, func(e QueueEntry) { next[keyOf(e)] = e.Offset + 1 })
	return next, whole
}

// behindListed is the offset behind the last entry that a queue lists below off, or off if there is none.
func (s *Store) behindListed(key consumequeue.Key, off, most int64) int64 {
	for first := off; first > max(off-most-1, 0); first-- {
		if s.lists(key, first-1) {
			return first
		}
	}
	return off
}

func (s *Store) lists(key consumequeue.Key, off int64) bool {
	q := s.queues.Lookup(key.Topic, key.ID)
	if q == nil {
		return false
	}
	u, _ := q.UnitAt(off) // an unreadable one is no message
	return u.Message()
}

// walkEntries visits the queue entries of the readable records in a range of the log, and reports whether all were.
func (s *Store) walkEntries(from, to int64, visit func(QueueEntry)) (whole bool) {
	whole = true
	err := s.puller.Reader.WalkAround(from, to, func(f *Found, _ int64) bool {
		if f.Kind != FoundRecord {
			return true
		}
		if e, ok := EntryOf(&f.Record); ok && SafeTopic(e.Topic) {
			visit(e)
		}
		return true
	}, func(int64, int64, error) { whole = false })
	return whole && err == nil
}
