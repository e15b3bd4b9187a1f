package storage

import (
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
)

// After a crash the queues lack their newest entries, and their files may be damaged too. So a skip can destroy
// records that no queue lists. Their offsets need placeholders too (R5): a slave takes no log in which a queue has a gap.

// withUnlisted adds those records to the listed ones of the damaged range [from, to), as far as later
// records or the queues' ends show their offsets. It places them behind the listed ones.
func (s *Store) withUnlisted(lost []QueueEntry, from, to int64) []QueueEntry {
	at := from
	if n := len(lost); n > 0 {
		at = int64(lost[n-1].Log) + int64(lost[n-1].Size)
	}
	if to-at < MinRecord {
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

// queueGaps compares each queue's first offset behind a damaged range with its last one up to there.
// most bounds a gap.
func (s *Store) queueGaps(lost []QueueEntry, from, to, most int64) (gaps []queueGap) {
	next, wholeBefore := s.offsetsBefore(from)
	for _, e := range lost {
		next[keyOf(e)] = e.Offset + 1
	}
	behind, wholeBehind := s.offsetsBehind(to)
	for _, e := range behind {
		key := keyOf(e)
		first, known := next[key]
		end := min(e.Offset, first+most)
		switch {
		case e.Topic == RaftTopic: // see checkTrailers
			continue
		case known && wholeBefore && wholeBehind: // no other damage can have taken them, whatever the queue lists
		case s.stoppedAt == nil:
			continue
		default:
			if !known {
				first = s.behindListed(key, e.Offset, most)
			}
			end = first
			for end < min(e.Offset, first+most) && !s.lists(key, end) { // a listed one lies in later damage
				end++
			}
		}
		gaps = append(gaps, queueGap{key, first, end})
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
