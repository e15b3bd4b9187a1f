package storage

import (
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
)

// After a crash the queues lack their newest entries, so a skip can destroy records that no queue
// lists. Their offsets need placeholders too (R5): a slave takes no log in which a queue has a gap.

// withUnlisted adds those records to the listed ones of the damaged range [from, to), as far as later
// records show their offsets. It places them behind the listed ones.
func (s *Store) withUnlisted(lost []QueueEntry, from, to int64) []QueueEntry {
	at := from
	if n := len(lost); n > 0 {
		at = int64(lost[n-1].Log) + int64(lost[n-1].Size)
	}
	if s.stoppedAt == nil || to-at < MinRecord {
		return lost
	}
	listed, limit, padded := len(lost), to, to%s.o.Segment == 0
	if padded {
		limit -= BlankHeader
	}
	for _, gap := range s.queueGaps(lost, from, to, (to-at)/MinRecord) {
		size := int64(MinRecord + len(gap.Topic) + 1 + record.CRCTailBytes)
		for off := gap.from; off < gap.to && at+size <= limit; off, at = off+1, at+size {
			lost = append(lost, QueueEntry{Topic: gap.Topic, Queue: gap.ID, Offset: off, Log: storefs.LogOff(at), Size: int32(size)})
		}
	}
	if len(lost) > listed && !padded && to-at < 2*MinRecord { // too little for a record of its own
		lost[len(lost)-1].Size += int32(to - at)
	}
	return lost
}

// queueGap is a range of queue offsets.
type queueGap struct {
	consumequeue.Key
	from, to int64
}

// queueGaps compares each queue's first record behind a damaged range with its last one up to there.
// most bounds a gap.
func (s *Store) queueGaps(lost []QueueEntry, from, to, most int64) (gaps []queueGap) {
	next, seen := s.offsetsBefore(from), map[consumequeue.Key]bool{}
	for _, e := range lost {
		next[keyOf(e)] = e.Offset + 1
	}
	s.walkEntries(to, min(to+s.unlistedReach(), int64(s.stoppedAt.End)), func(e QueueEntry) {
		key := keyOf(e)
		if seen[key] || e.Topic == RaftTopic { // see checkTrailers
			return
		}
		seen[key] = true
		first, known := next[key]
		if !known {
			first = s.behindListed(key, e.Offset, most)
		}
		end := first
		for end < min(e.Offset, first+most) && !s.lists(key, end) { // a listed one lies in later damage
			end++
		}
		gaps = append(gaps, queueGap{key, first, end})
	})
	return gaps
}

// unlistedReach is as much of the log as a crash can leave unlisted.
func (s *Store) unlistedReach() int64 { return 2 * s.o.QueueSync }

func keyOf(e QueueEntry) consumequeue.Key { return consumequeue.Key{Topic: e.Topic, ID: e.Queue} }

// offsetsBefore returns the next offset of each queue that has a record within that reach in front of a log offset.
func (s *Store) offsetsBefore(at int64) map[consumequeue.Key]int64 {
	next := map[consumequeue.Key]int64{}
	from := max((at-s.unlistedReach())/s.o.Segment*s.o.Segment, s.log.MinOffset())
	s.walkEntries(from, at, func(e QueueEntry) { next[keyOf(e)] = e.Offset + 1 })
	return next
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

// walkEntries visits the queue entries of the readable records in a range of the log.
func (s *Store) walkEntries(from, to int64, visit func(QueueEntry)) {
	_ = s.puller.Reader.WalkAround(from, to, func(f *Found, _ int64) bool { // a failure leaves a gap in a queue
		if f.Kind != FoundRecord {
			return true
		}
		if e, ok := EntryOf(&f.Record); ok && SafeTopic(e.Topic) {
			visit(e)
		}
		return true
	}, func(int64, int64, error) {})
}
