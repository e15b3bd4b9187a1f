package consumequeue

import "slices"

// A lost unit whose record is damaged too cannot be rebuilt. A search would take it to lie behind
// every log offset, and a truncation would drop it with all that follow (R6). So the queue remembers
// where the log's damage begins, and searches use that.

// lostRun says that the records of the units [from, to) lie in damage that begins at a log offset.
type lostRun struct{ from, to, log int64 }

// maxLostRuns bounds what one queue remembers. The oldest gives way.
const maxLostRuns = 64

// noteLost reports whether it has learned something. A negative log offset means no damage.
func (q *Queue) noteLost(run lostRun) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if run.log < 0 || run.from >= run.to || slices.Contains(q.lost, run) {
		return false
	}
	q.lost = append(q.lost[max(0, len(q.lost)+1-maxLostRuns):], run)
	return true
}

// placed returns the unit at off, or a stand-in at the place of its damaged record if it is lost.
func (q *Queue) placed(off int64, u Unit) Unit {
	if u.Size > 0 {
		return u
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, run := range slices.Backward(q.lost) {
		if run.from <= off && off < run.to {
			return Unit{Log: run.log, Size: 1}
		}
	}
	return u
}
