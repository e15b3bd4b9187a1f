package stockclient

import (
	"cmp"
	"slices"
	"time"

	"lockstep/node/wire"
)

const (
	// errorPause is not shortened, so that producers find a new master first.
	errorPause = 3 * time.Second
	// BriefPause stands for no pause where a loop would use up the world's steps.
	BriefPause = 500 * time.Millisecond
	// moveDelay is how long a client with the habit DelaysMove waits.
	moveDelay = time.Second
	// A consumer does not pull while it holds more than maxFetched messages of a queue.
	maxFetched = 1000
	batchSize  = 32
)

// Answer is the end of a pull. If it has failed, only Asked is set.
type Answer struct {
	From   string // the address
	Asked  int64
	Failed bool
	Head   *wire.Head
	wire.PullResponse
}

// pull goes to the suggested broker, or else to any.
func (q *Queue) pull() {
	c := q.consumer
	if q.dropped() || !c.running() {
		return
	}
	if len(q.fetched) > maxFetched {
		c.later(BriefPause, q.pull)
		return
	}
	addr, listed := c.route[q.suggested]
	if !listed {
		addr = c.route.addresses()[0]
	}
	q.report()
	asked := c.world.Now()
	c.Ask(addr, q.pullRequest(addr), func(answer *wire.Frame) {
		if !q.dropped() {
			q.pulled(addr, asked, answer)
		}
	})
	q.Reconnected = q.Reconnected || c.connectionTo(addr) != q.queriedOn
}

// pullRequest has the flag for its commit only if it goes to the route's master.
func (q *Queue) pullRequest(addr string) wire.Frame {
	c := q.consumer
	h := &wire.PullRequest{
		ConsumerGroup: c.Group, Topic: q.Topic, QueueID: q.ID, QueueOffset: q.Position, MaxMsgNums: batchSize,
		SysFlag: wire.PullSuspend, SuspendTimeoutMillis: c.Suspend.Milliseconds(), CommitOffset: q.Progress,
		SubVersion: c.version, ExpressionType: c.kindOf(q.Subscription),
	}
	if c.Broadcasts {
		h.CommitOffset = 0
	}
	if addr == c.route.master() && h.CommitOffset > 0 {
		h.SysFlag |= wire.PullCommitOffset
	}
	if c.Client.PullsWithoutVersion {
		h.SubVersion, h.ExpressionType = 0, wire.ExpressionTag
	}
	if c.Client.PullsWithSubscription {
		h.SysFlag |= wire.PullSubscription
		h.Subscription = q.Text
	}
	return wire.NewRequest(wire.ReqPull, 0, h, nil)
}

var pullOutcomes = []int32{wire.CodeSuccess, wire.CodePullNotFound, wire.CodePullRetryImmediately, wire.CodePullOffsetMoved}

func (q *Queue) pulled(addr string, asked int64, f *wire.Frame) {
	c, a := q.consumer, Answer{From: addr, Asked: asked}
	a.Failed = f == nil || !slices.Contains(pullOutcomes, f.Head.Code) || f.Header(&a.PullResponse) != nil
	if !a.Failed {
		a.Head = &f.Head
	}
	var pause time.Duration
	if c.Answered != nil {
		pause = c.Answered(q, &a)
	}
	switch {
	case a.Failed && c.Client.RepeatsFailedPullAtOnce:
		c.later(BriefPause, q.pull)
	case a.Failed:
		c.later(errorPause, q.pull)
	case f.Head.Code == wire.CodePullOffsetMoved:
		q.move(a.NextBeginOffset)
	default:
		q.advance(addr, &a, f.Body)
		if pause > 0 {
			c.later(pause, q.pull)
		} else {
			q.pull()
		}
	}
}

// advance takes an answer that neither fails nor moves the consumer.
func (q *Queue) advance(addr string, a *Answer, records []byte) {
	c, found := q.consumer, a.Head.Code == wire.CodeSuccess
	q.fetch(records)
	q.Position, q.suggested = a.NextBeginOffset, a.SuggestWhichBrokerID
	q.endHandlers()
	switch {
	case len(q.fetched) > 0:
	case !c.Client.KeepsOffsetAfterMove:
		q.Progress = max(q.Progress, q.Position)
	case !found && q.Position > 0:
		q.Progress = q.Position
	}
	if a.Head.Code != wire.CodePullRetryImmediately {
		q.ServedBy, q.ServedAt = addr, c.world.Now()
	}
	if found && c.Found != nil {
		c.Found(q)
	}
}

// move follows code 21. Most clients discard what they have fetched, commit the new offset, and drop the queue until a rebalance.
func (q *Queue) move(to int64) {
	c := q.consumer
	if c.Client.KeepsOffsetAfterMove {
		q.Position = to
		q.pull()
		return
	}
	q.fetched = nil
	if to > q.Position || c.Broadcasts { // A world's retention lasts seconds, and would outrun a consumer that paused.
		q.Position, q.Progress = to, to
		q.pull()
		return
	}
	q.Moved = true
	if c.Client.DelaysMove {
		c.later(moveDelay, func() { q.commitMove(to) })
		return
	}
	q.commitMove(to)
	c.rebalance()
}

// commitMove commits even if a rebalance has taken the queue meanwhile, or has given it back.
func (q *Queue) commitMove(to int64) {
	if c := q.consumer; c.joined {
		current := cmp.Or(c.Owned(q.Topic, q.ID), q)
		current.Progress, current.fetched = to, nil
		current.release()
	}
}
