package storage

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"lockstep/internal/ha"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
)

// skip performs an OpSkip: it lists what the damage at op.Off has destroyed, and unless that is
// all that op asks for, puts placeholders there.
func (s *Store) skip(op *Op) (lost []QueueEntry, err error) {
	s.meta.Lock()
	defer s.meta.Unlock()
	end, err := s.repairable(op)
	if err != nil {
		return nil, err
	}
	from, reader := int64(op.Off), s.puller.Reader
	if _, err := reader.Copy(from, from+1); !commitlog.Unreadable(err) {
		return nil, errors.Join(err, fmt.Errorf("%w: the record at %d is not damaged", ErrInvalid, from))
	}
	to := s.endOfDamage(from, end)
	millis := op.WallMillis // retention and searches by time read it
	if next, _ := reader.Copy(to, to+1); len(next) > 0 && !record.IsBlank(next) {
		r, _ := DecodeRecord(next)
		millis = r.StoreMillis
	}
	lost = s.withUnlisted(s.queues.Within(from, to), from, to)
	fill, err := s.placeholders(lost, from, to, millis)
	err = cmp.Or(err, s.checkOffsets(lost, from, to), s.checkTrailers(to))
	if err != nil {
		return lost, fmt.Errorf("%w. If no copy turns up, move storePathRootDir away and start empty; `lockstep store dump` prints what is left", err)
	}
	if op.Name == "" {
		return lost, nil
	}
	if err := s.log.OverwritePages(from, fill); err != nil {
		return nil, err
	}
	if s.stoppedAt == nil {
		for _, e := range lost { // a pull corrects an entry that this misses
			_, _ = s.puller.Entries(PullArgs{Topic: e.Topic, Queue: e.Queue, Offset: e.Offset, MaxMsgs: 1})
		}
	}
	return lost, nil
}

// endOfDamage is where valid records go on. Padding does not name its place, so it may be another
// segment's. It is damage too if the queues list records in it, or no record fits in front of it.
func (s *Store) endOfDamage(from, logEnd int64) int64 {
	reader := s.puller.Reader
	to, segmentEnd := reader.SkipDamage(from, logEnd), min(s.log.SegmentEnd(from), logEnd)
	for to < segmentEnd {
		next, _ := reader.Copy(to, to+1) // what cannot be read is no padding
		if len(next) == 0 || !record.IsBlank(next) {
			break
		}
		if to-from >= MinRecord && len(s.queues.Within(from, segmentEnd)) == len(s.queues.Within(from, to)) {
			break
		}
		to = reader.SkipDamage(to, logEnd)
	}
	return to
}

// checkOffsets refuses entries whose offsets the records around the damage have used. Entries have
// no checksum, and their placeholders would give those offsets out twice.
func (s *Store) checkOffsets(lost []QueueEntry, from, to int64) error {
	next, _ := s.offsetsBefore(from)
	for _, e := range lost {
		if e.Offset > 0 && e.Offset < next[keyOf(e)] { // RocketMQ begins a deleted topic's queue again
			return fmt.Errorf("%w: the files of queue %s/%d are damaged too: they list offset %d at log offset %d, behind a record with offset %d",
				ErrCorrupt, e.Topic, e.Queue, e.Offset, e.Log, next[keyOf(e)]-1)
		}
		next[keyOf(e)] = e.Offset + 1
	}
	behind, _ := s.offsetsBehind(to)
	for _, e := range behind {
		if e.Offset > 0 && e.Offset < next[keyOf(e)] && slices.ContainsFunc(lost, func(l QueueEntry) bool { return keyOf(l) == keyOf(e) }) {
			return fmt.Errorf("%w: the files of queue %s/%d are damaged too: they list offset %d in the damage, and the log goes on with offset %d",
				ErrCorrupt, e.Topic, e.Queue, next[keyOf(e)]-1, e.Offset)
		}
	}
	return nil
}

// placeholders returns the bytes for [from, to): a placeholder for each lost entry, and others
// that no queue shows for what lies between them.
func (s *Store) placeholders(lost []QueueEntry, from, to, millis int64) ([]byte, error) {
	var places []record.Place
	at := storefs.LogOff(from)
	fillTo := func(end ha.LogOffset) {
		switch rest := int(end - at); {
		case rest <= 0:
		case len(places) > 0 && rest <= MinRecord+record.CRCTailBytes: // too little for a record of its own
			places[len(places)-1].Size += rest
		default:
			places = append(places, record.Place{Log: at, Size: rest})
		}
	}
	for _, e := range lost {
		if e.Log < at {
			return nil, fmt.Errorf("%w: two queue entries claim the record at %d: run `lockstep store rebuild` on a replica that is whole", ErrCorrupt, e.Log)
		}
		fillTo(e.Log)
		places = append(places, record.Place{Topic: e.Topic, Queue: e.Queue, Offset: e.Offset, Log: e.Log, Size: int(e.Size)})
		at = e.Log + ha.LogOffset(e.Size)
	}
	if to%s.o.Segment != 0 { // otherwise padding takes the rest
		fillTo(storefs.LogOff(to))
	}
	var out []byte
	for _, p := range places {
		if p.Topic == RaftTopic {
			if p.Body = s.trailerLike(p); p.Body == nil {
				return nil, fmt.Errorf("%w: the Raft trailer at %d is the only one of its term that is left, and cannot be replaced", ErrCorrupt, p.Log)
			}
		}
		b, err := record.Placeholder(p, millis)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
		}
		out = append(out, b...)
	}
	if rest := int(to-from) - len(out); rest >= BlankHeader {
		out = append(out, make([]byte, rest)...)
		Blank(out[len(out)-rest:])
	}
	return out, nil
}

// checkTrailers refuses damage that ends at an offset and has taken Raft trailers which no queue lists
// any more. Placeholders could not keep the entries' numbers.
func (s *Store) checkTrailers(end int64) (err error) {
	if s.o.RaftMember == "" {
		return nil
	}
	_ = s.puller.Reader.WalkAround(end, s.log.EndOffset(), func(f *Found, _ int64) bool { // without a later trailer no number is missed
		if string(f.Record.Topic) != RaftTopic || f.Record.QueueOffset == 0 {
			return string(f.Record.Topic) != RaftTopic
		}
		var before consumequeue.Unit
		if q := s.queues.Lookup(RaftTopic, MetaQueue); q != nil {
			before, _ = q.UnitAt(f.Record.QueueOffset - 1) // an unreadable one is no message
		}
		if !before.Message() {
			err = fmt.Errorf("%w: Raft entries in front of offset %d are lost with their queue entries, and cannot be replaced", ErrCorrupt, end)
		}
		return false
	}, func(int64, int64, error) {})
	return err
}

// trailerLike returns the body of a neighbouring trailer of the same term, which a lost one
// shares, or nil.
func (s *Store) trailerLike(lost record.Place) (body []byte) {
	const reach = 64 << 20
	at, reader := int64(lost.Log), s.puller.Reader
	searched := false
	visit := func(f *Found, off int64) bool {
		switch topic := string(f.Record.Topic); {
		case topic == BarrierTopic && off < at:
			body = nil
		case topic == BarrierTopic:
			searched = true
		case topic == RaftTopic && !searched:
			body, searched = append([]byte(nil), f.Record.Body...), off > at
		}
		return !searched
	}
	_ = reader.WalkAround(max(at-at%s.o.Segment-s.o.Segment, s.log.MinOffset()), min(at+reach, s.log.EndOffset()), visit, func(int64, int64, error) {}) // nil says that it failed
	return body
}

// beginsSkipped reports a log of a master or slave whose first barrier an operator has given up.
func (r *recovery) beginsSkipped() bool {
	if r.foreign || r.o.RaftMember != "" {
		return false
	}
	first, _ := r.reader.Copy(0, 1) // an expired or unreadable record is no placeholder
	if len(first) == 0 {
		return false
	}
	rec, reason := DecodeRecord(first)
	return record.IsBlank(first) || reason == "" && rec.Skipped()
}
