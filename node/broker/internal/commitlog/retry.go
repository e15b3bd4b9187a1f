package commitlog

import (
	"time"

	"lockstep/node"
)

// A group below feature.PendingMessages cannot store delay levels. There, every message of
// a retry topic is hidden for a fixed time, or it would use up its retries within milliseconds.

// RetryRest is RocketMQ's delay before the first retry.
const RetryRest = 10 * time.Second

// resting are messages of a retry topic that consumers do not see yet. Each replica
// measures from when it saw them confirmed, so a new master knows what still rests;
// after a restart or a truncation some come sooner.
type resting struct {
	queue *Queue
	end   int64 // queue offset after them
	due   node.Time
}

// rest begins the rest of what was just confirmed in a queue of a retry topic.
func (t *queueTable) rest(now node.Now, q *Queue) {
	t.resting.Push(resting{q, q.seen, now.Mono.Add(RetryRest)})
}

// restDeadline is when the next rest ends.
func (t *queueTable) restDeadline() node.Time {
	if t.resting.Len() == 0 {
		return node.Never
	}
	return t.resting.Front().due
}

// TakeRested shows the next messages of a retry topic that have rested and returns their
// queue, nil when none is due.
func (cl *Log) TakeRested() *Queue {
	if cl.queues.restDeadline() > cl.env.Now.Mono {
		return nil
	}
	r := cl.queues.resting.Pop()
	cl.queues.resting.Shrink()
	r.queue.rested = max(r.queue.rested, r.end)
	return r.queue
}
