package pop

import (
	"time"

	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/broker/internal/inflight"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/names"
	"lockstep/storage"
)

// A pull consumer that fails sends a copy of the message to its group's retry topic. gRPC consumers do not
// subscribe that topic, so a group that has moved to gRPC would never get those copies. A poll that asks
// for them therefore *visits* the retry topic, as an ordinary pop of that topic, and comes back if it finds
// nothing (C7).
//
// The retry topic mixes the messages of all the group's topics. A visitor takes only those of its own. It
// *sets aside* the others: they are in flight, visible at once, and labelled with their topic.

const (
	// visitPause is how often a waiting poll visits a retry topic that has unconsumed messages.
	visitPause = time.Second
	// visitTime ends a visit that is still reading, so that a damaged retry cannot starve the topic.
	visitTime = workTime / 2
	// maxAside bounds the messages that one queue has set aside. Further ones hold up the queue.
	maxAside = 1024
	// messagesPerVisit is how many messages in flight cost as much as a look at a queue.
	messagesPerVisit = 64
)

// visitor is what a poll knows of its group's retry topic.
type visitor struct {
	retries inflight.Key // zero unless the poll asks for retries
	home    string       // the topic that it asked for
	away    bool         // it is at the retry topic
	// moveAt is when it may leave for the retry topic or, while it is away, when it must be back.
	moveAt node.Time
}

func retryKey(group string) inflight.Key {
	return inflight.Key{Group: group, Topic: names.RetryPrefix + group}
}

// labelOf stands in the Receive field of a message that is set aside. The ids of receives are odd.
// A label only saves reading the message: its record decides.
func labelOf(topic string) inflight.ReceiveID {
	return inflight.ReceiveID(prng.HashString(topic)&^1 | 2)
}

func isLabel(id inflight.ReceiveID) bool { return id != 0 && id&1 == 0 }

// hasRetries reports whether the poll's group has unconsumed messages in a retry topic that it may read.
func (r *round) hasRetries(p *poll) bool {
	if p.retries.Topic == "" || p.away {
		return false
	}
	if _, exists := r.metadata.Topic(p.retries.Topic); !exists {
		return false
	}
	_, topic, why := r.checkSubscription(p.retries)
	for id := int32(0); why == nil && id < topic.ReadQueueNums; id++ {
		_, end := r.Service.bounds(p.retries.Topic, id)
		if r.table().Queue(p.retries, id) != nil || max(r.metadata.State().Cursor(p.retries, id), 0) < end {
			return true
		}
	}
	return false
}

// mayVisit reports whether a poll goes to the retry topic now. A repeated pop goes where its batch is.
// Otherwise the retries are left to a member that pulls them, if there is one.
func (r *round) mayVisit(p *poll) bool {
	switch {
	case r.env.Now.Mono < p.moveAt, !r.hasRetries(p):
		return false
	case r.table().Received(r.sub.key, p.receive):
		return false
	case r.table().Received(p.retries, p.receive):
		return true
	}
	started := r.metadata.State().Offsets[metadata.OffsetKey(r.sub.key)] != nil
	return started && !r.consumers.Subscribed(p.retries.Group, p.retries.Topic)
}

// visitEnds reports whether a visitor that has no answer goes back.
func (pl *plan) visitEnds() bool {
	p := pl.poll
	nothingToWaitFor := !pl.working || p.refusal != nil || pl.env.Now.Mono >= p.moveAt
	return p.away && !p.owed && nothingToWaitFor
}

// move continues a poll at the other of its two topics. What it has read and passed over stays behind,
// because that is kept by queue id.
func (pl *plan) move() {
	pl.logSkips(1)
	old, now := pl.poll, pl.env.Now.Mono
	p := &poll{request: old.request, visitor: old.visitor, started: old.started}
	p.away = !old.away
	to := p.retries
	if p.away {
		p.moveAt = now.Add(visitTime)
	} else {
		p.moveAt, to.Topic = now.Add(visitPause), p.home
	}
	pl.enrol(pl.open(to), p)
}

// setVisitTimer has a waiting poll tried again when it may move.
func (pl *plan) setVisitTimer() {
	p, now := pl.poll, pl.env.Now.Mono
	switch {
	case !p.away && !pl.hasRetries(p):
	case p.moveAt > now:
		pl.sub.wakeAt(p.moveAt)
	default:
		pl.sub.wakeAt(now.Add(visitPause))
	}
}

// wakeForRetries has a group's polls tried again, because its retry topic has grown.
func (sv *Service) wakeForRetries(topic string) {
	group, retry := names.RetryGroup(topic)
	if !retry || sv.pollsOfGroup[group] == 0 {
		return
	}
	sv.touchAll(sv.byGroup[group])
}

// searchRetries is the search of a visitor in one queue.
func (pl *plan) searchRetries(pt *part, q *inflight.Queue) {
	own := labelOf(pl.poll.home)
	pl.visits += q.Len() / messagesPerVisit
	for m := range q.All() {
		switch {
		case isLabel(m.Receive) && m.Receive != own:
			pt.othersAside++
		case pl.owners.deadline(m) <= pl.now:
			pl.again(pt, m)
		}
	}
	pl.searchNew(pt)
}

// foreign returns the label of a retry that belongs to another topic than the visitor's, or 0.
func (pl *plan) foreign(r *storage.Record) inflight.ReceiveID {
	if !pl.poll.away {
		return 0
	}
	topic, named := storage.Property(r.Properties, propRetryTopic)
	if !named || string(topic) == pl.poll.home {
		return 0
	}
	return labelOf(string(topic))
}

// maySetAside reports whether the next new message of a queue may be set aside. That moves the cursor past
// it, so no earlier message may still wait for its delivery. Most of maxInFlightPerGroup is kept for deliveries.
func (pl *plan) maySetAside(pt *part) bool {
	room := min(maxAside, max(pl.o.MaxInFlightPerGroup/4, 1))
	return len(pt.deliveries) == 0 && pt.othersAside+len(pt.aside) < room
}

// writeAside logs the messages that the plan sets aside.
func (pl *plan) writeAside() {
	for _, pt := range pl.parts {
		if len(pt.aside) > 0 {
			pl.write(inflight.Update{Key: pl.sub.key, Queue: pt.id, Cursor: max(pl.cursor(pt.id), 0), Put: pt.aside})
		}
	}
}
