package stockclient

import (
	"slices"

	"lockstep/node/wire"
)

// NoOffset is the position of a queue whose offset query has no answer yet, and the progress of one that has none.
const NoOffset = -1

// Queue is a queue from the rebalance that gives it to a consumer until the consumer drops it. Only this package writes its fields.
type Queue struct {
	Subscription
	ID      int32
	TakenAt int64
	AskedAt string // the address that has got its offset query

	Position int64 // the offset of the next pull
	// Progress is what the consumer commits. After a fresh start it is NoOffset, until a message is handled or a pull finds none.
	Progress int64
	Told     bool // it has begun at an offset that a broker told it
	Moved    bool // code 21 has ended its pulls
	// Reconnected says that a pull has gone out on another connection than the offset query.
	Reconnected bool

	ServedBy string // the address that last served a pull,
	ServedAt int64  // and when

	consumer  *Consumer
	toldNone  bool      // code 22 has answered its offset query
	fetched   []Message // whose handlers have not ended
	highest   int64     // the offset after the highest one that it has ever fetched
	suggested int64     // the broker id in the last answer

	queriedOn    connection
	failedPullAt int64 // when the pull ended of which the listener has last failed a message
}

type queueName struct {
	topic string
	id    int32
}

// take asks for the group's offset, and begins to pull there. Without a position it leaves the queue to the next rebalance.
func (c *Consumer) take(s Subscription, id int32) {
	q := &Queue{Subscription: s, ID: id, TakenAt: c.world.Now(), Position: NoOffset, Progress: NoOffset, consumer: c}
	c.queues = append(c.queues, q)
	if c.Broadcasts {
		q.begin(0)
		return
	}
	h := &wire.QueryOffsetRequest{ConsumerGroup: c.Group, Topic: q.Topic, QueueID: id}
	q.AskedAt = c.coordinator()
	c.Ask(q.AskedAt, wire.NewRequest(wire.ReqQueryConsumerOffset, 0, h, nil), q.queried)
	q.queriedOn = c.connectionTo(q.AskedAt)
}

func (q *Queue) queried(answer *wire.Frame) {
	switch c := q.consumer; {
	case q.dropped():
	case answer == nil && c.Client.TakesQueryTimeoutForNoOffset:
		q.startAfresh()
	case answer == nil:
		q.drop()
	case succeeded(answer):
		q.Progress, q.Told = offsetIn(answer), true
		q.beginAt(answer)
	case answer.Head.Code == wire.CodeQueryNotFound:
		q.toldNone = true
		q.startAfresh()
	case c.Client.TakesQueryErrorForNoOffset:
		if c.Misread != nil {
			c.Misread(q, &answer.Head)
		}
		q.startAfresh()
	default:
		q.drop()
	}
}

func (q *Queue) startAfresh() {
	switch c := q.consumer; {
	case !c.FromLast:
		q.begin(0)
	case c.route.master() == "":
		q.drop()
	default:
		h := &wire.QueueOffsetRequest{Topic: q.Topic, QueueID: q.ID}
		c.Ask(c.route.master(), wire.NewRequest(wire.ReqGetMaxOffset, 0, h, nil), q.beginAt)
	}
}

// offsetIn is the offset that an answer tells, or NoOffset.
func offsetIn(answer *wire.Frame) int64 {
	var told wire.OffsetResponse
	if succeeded(answer) && answer.Header(&told) == nil {
		return told.Offset
	}
	return NoOffset
}

// beginAt begins at the offset of an answer, if it has one.
func (q *Queue) beginAt(answer *wire.Frame) {
	if told := offsetIn(answer); told != NoOffset && !q.dropped() {
		q.begin(told)
	} else {
		q.drop()
	}
}

func (q *Queue) begin(position int64) {
	q.Position = position
	if c := q.consumer; c.Client.KeepsOffsetAfterMove {
		if c.hadQueue[queueName{q.Topic, q.ID}] { // The client then counts its first offset as fetched.
			q.highest = position + 1
		}
		c.hadQueue[queueName{q.Topic, q.ID}] = true
	}
	if began := q.consumer.Began; began != nil {
		began(q)
	}
	q.pull()
}

func (q *Queue) dropped() bool { return !slices.Contains(q.consumer.queues, q) }

func (q *Queue) drop() {
	q.consumer.queues = slices.DeleteFunc(q.consumer.queues, func(other *Queue) bool { return other == q })
}

// release commits the queue and drops it, with what it has fetched.
func (q *Queue) release() {
	q.commit()
	q.drop()
	if q.consumer.Client.ForgetsOtherOffsets {
		for _, other := range q.consumer.queues {
			other.Progress, other.toldNone = NoOffset, false
		}
	}
}

// CommitRequest states the queue's progress.
func (q *Queue) CommitRequest() wire.Frame {
	h := &wire.UpdateOffsetRequest{ConsumerGroup: q.consumer.Group, Topic: q.Topic, QueueID: q.ID, CommitOffset: q.Progress}
	return wire.NewRequest(wire.ReqUpdateConsumerOffset, 0, h, nil)
}

func (q *Queue) commit() {
	c := q.consumer
	q.endHandlers()
	hasOffset := q.Progress != NoOffset || q.toldNone && c.Client.CommitsNoOffset
	if addr := c.coordinator(); addr != "" && hasOffset && !c.Broadcasts {
		q.report()
		c.tell(addr, q.CommitRequest())
	}
}

func (q *Queue) report() {
	if reports := q.consumer.Reports; reports != nil {
		reports(q)
	}
}
