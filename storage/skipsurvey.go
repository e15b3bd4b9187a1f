package storage

import (
	"fmt"
	"slices"

	"lockstep/internal/ha"
	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/skipplan"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// surveyor gathers what package skipplan needs to know of a store. It changes nothing.
type surveyor struct {
	skipplan.Survey
	store  *Store
	log    skipplan.Range
	list   consumequeue.List
	listed bool
	epochs ha.Epochs
	byKey  map[consumequeue.Key]*skipplan.Queue
	// records counts the valid ones that were read.
	records int64
}

// survey reads the log around the damage at an offset, or all of it. Without a list of the queues, only
// the whole log tells which there are.
func (s *Store) survey(at ha.LogOffset, whole bool) (*surveyor, error) {
	v := &surveyor{store: s, byKey: map[consumequeue.Key]*skipplan.Queue{}}
	v.Segment, v.MaxRecord = storefs.LogOff(s.o.Segment), min(s.o.MaxRecord, s.puller.Reader.Limit)
	v.NeedsCRC = s.puller.Reader.Check(int64(at)).PropCRC == record.PropCRCRequired
	v.list, v.listed, _ = consumequeue.ReadList(s.fsys) // an unreadable list claims nothing
	v.noteEnds()
	window := v.log
	if reach := storefs.LogOff(2 * s.o.QueueSync); v.listed && !whole {
		window.From = max(window.From, (at-reach)/v.Segment*v.Segment)
		window.To = min(window.To, storefs.LogOff(s.o.segmentEnd(at+reach)))
	}
	v.noteUnread(skipplan.Range{From: v.log.From, To: window.From}, window.From)
	if err := v.walk(window); err != nil {
		return nil, err
	}
	v.noteUnread(skipplan.Range{From: window.To, To: v.log.To}, window.To)
	if !v.aimAt(at) {
		return nil, fmt.Errorf("%w at log offset %d", ErrNotDamaged, at)
	}
	v.noteHints()
	v.noteFiles()
	return v, nil
}

func (v *surveyor) queue(topic string, id int32) *skipplan.Queue {
	key := consumequeue.Key{Topic: topic, ID: id}
	if v.byKey[key] == nil {
		v.byKey[key] = &skipplan.Queue{Topic: topic, ID: id, Exact: topic == RaftTopic}
		v.Queues = append(v.Queues, v.byKey[key])
	}
	return v.byKey[key]
}

// claim notes a queue's next offset at a log offset. Raft numbers its entries anew behind the last trailer.
func (v *surveyor) claim(q *skipplan.Queue, at ha.LogOffset, next int64) {
	point := skipplan.Range{From: at, To: at}
	beginsLater := next == 0 && v.log.From > 0 // the first messages may have expired before this replica began
	if v.log.Contains(point) && !beginsLater && (!q.Exact || next == 0) {
		q.Claims = append(q.Claims, skipplan.Stretch{Range: point, First: next, Next: next})
	}
}

// noteEnds finds the ends of the log, and of an open store's queues.
func (v *surveyor) noteEnds() {
	s := v.store
	if s.stoppedAt != nil {
		v.log = skipplan.Range{From: storefs.LogOff(s.log.MinOffset()), To: s.stoppedAt.End}
		return
	}
	queues := s.queues.Snapshot()
	ends := make([]int64, len(queues))
	for i, q := range queues { // first, so that the log has all that they count
		_, ends[i] = q.Bounds()
	}
	lo, end, _ := s.log.Bounds()
	v.log = skipplan.Range{From: storefs.LogOff(lo), To: storefs.LogOff(end)}
	for i, q := range queues {
		v.claim(v.queue(q.Topic, q.ID), v.log.To, ends[i])
	}
}

// noteUnread adds a part of the log that is not read, but for each queue's record next to its edge.
func (v *surveyor) noteUnread(r skipplan.Range, edge ha.LogOffset) {
	if r.From == r.To {
		return
	}
	v.Unread = append(v.Unread, r)
	for _, e := range v.store.puller.Neighbours(int64(edge)) {
		if r.From <= e.Log && e.Log < r.To {
			v.noteValid(e)
		}
	}
}

func (v *surveyor) noteValid(e QueueEntry) {
	q, end := v.queue(e.Topic, e.Queue), e.Log+ha.LogOffset(e.Size)
	if n := len(q.Valid); n > 0 && q.Valid[n-1].Next == e.Offset {
		q.Valid[n-1].To, q.Valid[n-1].Next = end, e.Offset+1
		return
	}
	q.Valid = append(q.Valid, skipplan.Stretch{Range: skipplan.Range{From: e.Log, To: end}, First: e.Offset, Next: e.Offset + 1})
}

func (v *surveyor) walk(r skipplan.Range) error {
	visit := func(f *Found, at int64) bool {
		if f.Kind == FoundRecord {
			v.records++
			if e, ok := EntryOf(&f.Record); ok && SafeTopic(e.Topic) {
				v.noteValid(e)
			}
		}
		return at+int64(f.Size) < int64(r.To)
	}
	_, logEnd, _ := v.store.log.Bounds()
	for r.From < r.To {
		next, err := v.store.puller.Reader.Walk(int64(r.From), logEnd, commitlog.WindowBytes, visit)
		if !commitlog.Unreadable(err) {
			return err
		}
		end, paddings := v.store.puller.Reader.EndOfDamage(next, int64(r.To))
		r.From = storefs.LogOff(end)
		v.Damaged = append(v.Damaged, skipplan.Range{From: storefs.LogOff(next), To: r.From})
		v.Paddings = append(v.Paddings, paddings...)
	}
	return nil
}

// aimAt makes the damage from an offset on the target, and reports whether there is any. Damage in front
// of it stays apart, because a replica may still supply that.
func (v *surveyor) aimAt(at ha.LogOffset) bool {
	i := slices.IndexFunc(v.Damaged, func(r skipplan.Range) bool { return r.From <= at && at < r.To })
	if i < 0 {
		return false
	}
	v.Target = v.Damaged[i]
	if least := ha.LogOffset(v.Least("")); at-v.Target.From >= least && v.Target.To-at >= least {
		v.Damaged[i].To, v.Target.From = at, at
		v.Damaged = slices.Insert(v.Damaged, i+1, v.Target)
	}
	return true
}

// noteHints asks the queues' files, and where they say nothing the damaged records themselves.
func (v *surveyor) noteHints() {
	for _, r := range v.Damaged {
		at := r.From
		for _, e := range v.store.queues.Within(int64(r.From), int64(r.To)) {
			v.noteHeaders(at, e.Log)
			v.noteHint(e)
			at = e.Log + ha.LogOffset(e.Size)
		}
		v.noteHeaders(at, r.To)
	}
}

func (v *surveyor) noteHint(e QueueEntry) {
	q := v.queue(e.Topic, e.Queue)
	q.Hints = append(q.Hints, record.Place{Topic: e.Topic, Queue: e.Queue, Offset: e.Offset, Log: e.Log, Size: int(e.Size)})
}

// noteHeaders follows records whose damage lies in their bodies.
func (v *surveyor) noteHeaders(at, end ha.LogOffset) {
	for at < end {
		e, ok := entryOfDamaged(v.store.puller.Reader, int64(at), int64(end))
		if !ok {
			return
		}
		v.noteHint(e)
		at += ha.LogOffset(e.Size)
	}
}

// noteFiles adds what the small files say. A start reads the log from the offsets that they name.
func (v *surveyor) noteFiles() {
	for _, b := range v.list.Queues {
		v.claim(v.queue(b.Topic, b.Queue), v.list.Dispatched, b.Max)
		v.claim(v.queue(b.Topic, b.Queue), v.list.LogMin, b.Min)
	}
	for _, q := range v.Queues {
		v.claim(q, 0, 0)
	}
	v.epochs = readEpochFile(v.store.fsys)
	if v.store.stoppedAt != nil {
		v.epochs = *v.store.stoppedEpochs
	}
	for _, e := range v.epochs {
		v.EpochStarts = append(v.EpochStarts, e.Start)
	}
	floor, _, _ := checkpoint.ReadFloor(v.store.fsys) // a start cannot use an unreadable one either
	v.Marks = []ha.LogOffset{v.list.Dispatched, floor.Anchor, floor.Dispatched, floor.Confirm}
}

// readEpochFile reads the native epoch file, or its backup when it is damaged.
// It is a cache (rule P9): without either the barrier records must do.
func readEpochFile(fsys vfs.FS) ha.Epochs {
	for _, name := range []string{NameEpochFile, storefs.NameEpochBackup} {
		b, _ := vfs.ReadFile(fsys, name)
		if list, err := DecodeEpochFile(b); err == nil && len(list) > 0 {
			return list
		}
	}
	return nil
}
