package broker

import (
	"time"

	"lockstep/node"
)

// A message that a consumer could not process comes back through its group's retry
// topic. The delay level it is sent with is not kept: all messages of a retry topic
// rest equally long, so that they are due in the order of their queue. Without the
// rest a message would use up its tries within milliseconds, and be a dead letter
// before whatever the consumer lacked is back.

// retryRest is RocketMQ's delay before the first retry.
const retryRest = 10 * time.Second

// resting are messages of a retry topic that consumers do not see yet. Each replica
// measures from when it saw them confirmed, so a new master knows what still rests;
// after a restart or a truncation some come sooner.
type resting struct {
	queue *queue
	end   int64 // queue offset after them
	due   node.Time
}

// rest begins the rest of what was just confirmed in a queue of a retry topic.
func (t *queueTable) rest(now node.Now, q *queue) {
	t.resting.push(resting{q, q.seen, now.Mono.Add(retryRest)})
}

// restDeadline is when the next rest ends.
func (t *queueTable) restDeadline() node.Time {
	if t.resting.len() == 0 {
		return node.Never
	}
	return t.resting.front().due
}

// endRests shows the messages of retry topics that have rested.
func (b *Broker) endRests(now node.Now) {
	for b.queues.restDeadline() <= now.Mono {
		r := b.queues.resting.pop()
		r.queue.rested = r.end
		b.wakePulls(now, r.queue)
	}
	b.queues.resting.shrink()
}
