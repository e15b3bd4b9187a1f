package consumequeue

import "lockstep/storage/internal/commitlog"

// Most queues have no message in the segment that retention deletes. To learn that costs a search and two records
// for each. So a queue remembers where its first record lies, until retention gets there.

// head says that no unit from a queue offset on has its record below a log offset. The zero value is always true.
// Appends keep it true, because they lie at the log's end, and a cut lowers it.
type head struct{ offset, log int64 }

// beginsFrom reports that the queue is known to have no record below a log offset.
func (q *Queue) beginsFrom(log int64) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.head.offset == q.min && q.head.log >= log
}

// noteHead takes the unit at a queue offset as the head, if its record confirms it (R6).
func (p *Puller) noteHead(q *Queue, offset int64) bool {
	q.set.batch.Lock() // no cut may come between the read and the note
	defer q.set.batch.Unlock()
	u, err := q.CheckedUnit(offset)
	if err != nil || !u.Message() {
		return false
	}
	if _, err := p.Record(q, offset, u, &commitlog.Window{}); err != nil {
		return false
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.head = head{offset, u.Log}
	return true
}
