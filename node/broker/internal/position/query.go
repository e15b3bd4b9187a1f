package position

import (
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/wire"
)

// Query asks for a group's offset in a queue.
type Query struct {
	Session node.SessionID
	Named   *wire.Member // by a forwarder, or nil
	Queue   metadata.GroupQueue
	Tool    bool // it wants only a committed offset
	Waited  bool // after the verdict Await
	Habits
}

// Query says where a consumer begins. A group without an offset begins at the first message of a queue that is empty or
// young: all of it is still stored, and its first message is near the log's end. Beginning at the end would skip what
// arrives between this answer and the first pull. In an old queue a push consumer is told its group's start, and an application
// where it has first pulled (applications.go). Any other consumer decides by itself (ownposition.go).
func (t *Tracker) Query(q *Query) Verdict {
	k := q.Queue
	stored := t.storedOffset(k)
	if stored != metadata.NoOffset {
		if q.Tool {
			return moveTo(stored)
		}
		return t.answerQuery(q, false)
	}
	if t.tables.CheckCommit(keyOf(k), k.Queue, 0) == nil { // the consumer starts afresh, in this log
		t.startAfresh(q.Session, k)
	}
	if q.Tool {
		return Verdict{Action: Pass}
	}
	if start := t.tables.StartOfUnreadable(keyOf(k), k.Queue); start != metadata.NoOffset {
		return moveTo(start)
	}
	switch b := t.broker.Bounds(k.Topic, k.Queue); {
	case t.broker.BeginningExpired(k.Topic, k.Queue):
		return t.answerQuery(q, false)
	case b.First == b.End || t.wholeLogIsYoung():
		return t.answerQuery(q, true)
	}
	return Verdict{Action: ReadFirst}
}

// QueryWithFirst goes on after the verdict ReadFirst, with the log offset of the queue's first message.
// found is false if that message has expired meanwhile.
func (t *Tracker) QueryWithFirst(q *Query, first ha.LogOffset, found bool) Verdict {
	startedAt := t.log.End()
	if sub := t.tables.Subscription(keyOf(q.Queue)); sub != nil && sub.Started > 0 {
		startedAt = sub.Started
	}
	return t.answerQuery(q, found && int64(startedAt-first) <= t.o.YoungTopicBytes)
}

func (t *Tracker) answerQuery(q *Query, young bool) Verdict {
	k := q.Queue
	c := t.members.ConsumerOn(q.Session, keyOf(k))
	if !c.Registered && q.Named == nil {
		t.noteNewcomer(q.Session)
	}
	begins := t.storedOffset(k) == metadata.NoOffset && t.tables.CheckCommit(keyOf(k), k.Queue, 0) == nil
	mayWait := begins && !young && !q.Waited
	if mayWait && t.awaitsStart(&c, k, c.Registered && !c.isApplication()) || !young && t.awaitsSearch(k) {
		return Verdict{Action: Await}
	}
	e := evidence{stored: t.storedOffset(k), young: young, first: t.broker.Bounds(k.Topic, k.Queue).First}
	if c.Pushes || c.mayBeApplication() && t.hasPulledStart(k) {
		e.setFixedStart(t.startFor(&c, k))
	}
	if m := t.marksFor(t.OriginOf(q.Session, q.Named, keyOf(k)), k, metadata.NoOffset); m != nil {
		e.stored = m.of(m.own)
	}
	if q.CommitsFailures && (begins || e.hasOffset()) {
		t.makeSteady(q.Session, k)
	}
	v := decide(offsetQuery, e).verdict(e)
	if v.Action == Pass && begins {
		t.toldNoOffset(q.Session, &c, k)
	}
	return v
}

// wholeLogIsYoung reports that no stored message is further from the log's end than youngTopicBytes.
func (t *Tracker) wholeLogIsYoung() bool {
	return int64(t.log.End()-t.log.Min()) <= t.o.YoungTopicBytes
}
