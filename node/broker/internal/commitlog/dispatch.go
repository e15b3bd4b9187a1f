package commitlog

import (
	"fmt"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/storage"
)

// Log bytes that arrive on a slave are verified before they are placed: a damaged
// byte is never stored or passed on as good. Only whole records enter the log, so
// its end is always a record's end; a record that has come in part waits in memory
// and is acknowledged by nothing.

// arriveRecord places one verified record and enters it in all derived state. If run is not nil, it is
// what has arrived up to the record's end, and the tail keeps that in place of a copy.
func (cl *Log) arriveRecord(r *storage.Record, run []byte) string {
	e, listed := entryOf(r)
	var q *Queue
	if listed {
		q = cl.openArrived(r)
		if r.QueueOffset != q.next {
			return fmt.Sprintf("record at %d has offset %d in queue %s/%d, expected %d", r.Physical, r.QueueOffset, r.Topic, r.QueueID, q.next)
		}
	}
	at := cl.marks.end
	dst := r.Raw
	if run != nil {
		cl.tail.borrow(at-ha.LogOffset(len(run)-len(r.Raw)), run)
	} else {
		dst = cl.tail.extend(at, len(r.Raw))
		copy(dst, r.Raw)
	}
	cl.noteArrival(at, r.StoreMillis)
	cl.marks.end += ha.LogOffset(len(r.Raw))
	if !r.HasPropCRC() {
		cl.marks.plain = cl.marks.end
	}
	cl.marks.quietSince = cl.env.Now.Mono
	if listed {
		cl.queues.enter(q, e, cl.env.Now.Mono)
	}
	if string(r.Topic) == storage.MetaTopic {
		cl.metadata.ApplyMeta(dst, at)
	} else {
		cl.repeats.Entered(dst)
	}
	return ""
}

// entryOf is the queue entry of a record; ok is false for records no queue shows.
func entryOf(r *storage.Record) (QueueEntry, bool) {
	if t := r.SysFlag & storage.FlagTransactionMask; t == storage.FlagPrepared || t == storage.FlagRollback {
		return QueueEntry{}, false
	}
	e := QueueEntry{Log: r.Physical, Size: int32(r.Size()), Tag: storage.TagHash(r.Tag())}
	if string(r.Topic) == storage.ScheduleTopic || string(r.Topic) == storage.PendingTopic || r.Skipped() { // their entries carry no tag hash
		u, _ := storage.EntryOf(r)
		e.Tag = u.Tag
	}
	return e, true
}

// openArrived finds the record's queue without allocating for a known one. A queue
// that is new here begins where the master's has got to: its older records have
// expired (P19).
func (cl *Log) openArrived(r *storage.Record) *Queue {
	q := cl.queues.table[QueueKey{string(r.Topic), r.QueueID}]
	if q == nil {
		q = cl.queues.open(string(r.Topic), r.QueueID)
	}
	if q.min == q.next && r.QueueOffset > q.next {
		q.min, q.seen, q.next = r.QueueOffset, r.QueueOffset, r.QueueOffset
	}
	return q
}

// Arrive takes body, the log bytes from off on, which must continue what has
// arrived. It places every whole record and keeps the rest. The text says what is
// wrong with the bytes, or is "". The bytes must never change, because the tail
// keeps a large body in place of a copy.
func (cl *Log) Arrive(body []byte) (rest []byte, why string) {
	used, borrows := 0, len(body) >= minChunkBytes
	for used < len(body) {
		f := storage.Next(body[used:], cl.marks.end, cl.check)
		switch f.Kind {
		case storage.FoundRecord:
			var run []byte
			if borrows {
				run = body[:used+f.Size]
			}
			if why := cl.arriveRecord(&f.Record, run); why != "" {
				return nil, why
			}
			used += f.Size
			continue
		case storage.FoundBlank:
			if len(body)-used < f.Size {
				break
			}
			borrows = false // the blank gets a chunk of its own
			storage.Blank(cl.tail.extend(cl.marks.end, f.Size))
			cl.marks.end += ha.LogOffset(f.Size)
			cl.env.Emit(event.Event{Kind: event.Rolled, Off: cl.marks.end})
			used += f.Size
			continue
		case storage.FoundMore:
		case storage.FoundUnwritten:
			return nil, fmt.Sprintf("zeros at %d where a record should start", cl.marks.end)
		default:
			return nil, fmt.Sprintf("record at %d: %s", cl.marks.end, f.Reason)
		}
		break
	}
	return body[used:], ""
}
