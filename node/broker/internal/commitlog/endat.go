package commitlog

import (
	"sort"

	"lockstep/internal/ha"
)

// QueueEndAt is where a queue ended when the log ended at an offset. known is false if only the queue's files can tell.
func (cl *Log) QueueEndAt(topic string, id int32, at ha.LogOffset) (end int64, known bool) {
	q := cl.QueueOf(topic, id)
	if q == nil {
		return 0, true
	}
	first := q.next - int64(q.recent.Len())
	before := sort.Search(q.recent.Len(), func(i int) bool {
		e, _ := q.Entry(first + int64(i))
		return e.end() > at
	})
	return first + int64(before), before > 0 || first <= q.min || at >= cl.queues.recentFrom
}
