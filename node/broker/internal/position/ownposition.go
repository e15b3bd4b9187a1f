package position

import (
	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
)

// Only a push consumer's heartbeat says where it wants to begin. That of a pull consumer always says "at the end". So a
// subscribed one is told that its group has no offset, and chooses by itself. If it asks for the queue's end straight after
// that, it is told the group's start (Q7). That request names no group, and a seek compares its target with the answer. So it
// gets the truth unless the broker is sure who asks. A consumer that then begins there is sent back at its first pull.

// choice is what a connection has asked about a queue since its last pull there.
type choice uint8

const (
	noChoice choice = iota
	// undecided: it was told that a group has no offset, and has not asked for the end. An application may have asked
	// for the committed offset while it reads on.
	undecided
	// askedForEnd: it has asked for the end, and has not sought.
	askedForEnd
	// sought: it has asked for the first offset or for that of a time. Java's seek asks for the first offset, then for the end.
	sought
)

// ofAnyGroup is the key of the record that holds a connection's choice in a queue.
func ofAnyGroup(topic string, queue int32) metadata.GroupQueue {
	return metadata.GroupQueue{Topic: topic, Queue: queue}
}

// toldNoOffset follows that answer to a consumer's query. Only the first one counts, because the consumer may have given up
// a query that is answered later.
func (t *Tracker) toldNoOffset(s node.SessionID, c *Consumer, k metadata.GroupQueue) {
	if !c.Registered {
		t.sideChoices.toldNoOffset(t.now(), s, k)
	}
	r := t.records.get(s, k)
	if r.toldNoneAt.known || t.records.counts.toldNone >= maxFirstPulls {
		return
	}
	r.toldNoneAt = some(t.broker.Bounds(k.Topic, k.Queue).Visible)
	t.records.set(s, k, r)
	if t.records.get(s, ofAnyGroup(k.Topic, k.Queue)).choice == sought {
		return
	}
	next := record{choice: undecided}
	// Only a subscription with a version is a client's own, which then asks by itself. With DefaultMQPullConsumer or assign(),
	// or after a first pull, it is the application that asks, perhaps for its lag or to seek.
	byClient := c.Reader.Version > 0 && !r.lowestPull.known && !t.members.SeveralGroupsOn(s)
	if start := t.startFor(c, k); start != metadata.NoOffset && byClient {
		next.nextEnd = some(start)
	}
	t.records.setChoice(s, k.Topic, k.Queue, next)
}

// AsksForEnd answers a request for the end of an existing queue.
func (t *Tracker) AsksForEnd(s node.SessionID, topic string, queue int32) (end int64) {
	b, asked := t.broker.Bounds(topic, queue), t.records.get(s, ofAnyGroup(topic, queue))
	end = b.Visible
	if asked.nextEnd.known {
		end = min(end, max(asked.nextEnd.offset, b.First))
	}
	t.sideChoices.toldEnd(t.now(), s, ofAnyGroup(topic, queue), end)
	if asked.choice != sought {
		t.records.setChoice(s, topic, queue, record{choice: askedForEnd, toldEnd: end})
	}
	return end
}

// Seeks follows a request for the first offset of an existing queue, or for the offset of a time.
func (t *Tracker) Seeks(s node.SessionID, topic string, queue int32) {
	t.sideChoices.sought(t.now(), s, ofAnyGroup(topic, queue))
	t.records.setChoice(s, topic, queue, record{choice: sought})
}

// choseOffset reports a pull at a position that its connection has asked this broker about.
func (t *Tracker) choseOffset(p *Pull) bool {
	asked := t.records.get(p.Session, ofAnyGroup(p.Queue.Topic, p.Queue.Queue))
	return asked.choice == sought || asked.choice == askedForEnd && asked.toldEnd == p.Offset
}

// adoptSideChoice treats the connection of a pull consumer as if it had asked for its offset and for the end itself.
func (t *Tracker) adoptSideChoice(p *Pull) {
	if p.Progress != metadata.NoOffset || !t.sideChoices.take(t.now(), p) || t.records.counts.toldNone >= maxFirstPulls {
		return
	}
	r := t.records.get(p.Session, p.Queue)
	r.toldNoneAt = some(p.Offset)
	t.records.set(p.Session, p.Queue, r)
}

// tookEnd reports a pull whose consumer has begun at the queue's end because it was told that there is no offset.
func (t *Tracker) tookEnd(p *Pull, c *Consumer) bool {
	told := t.records.get(p.Session, p.Queue).toldNoneAt
	if !told.known || p.Offset < told.offset || p.Progress > 0 || !c.FromLast {
		return false
	}
	// A push consumer never seeks. On a shared connection, the choice may be another group's.
	if p.Progress == UnknownProgress || t.members.SeveralGroupsOn(p.Session) {
		return true
	}
	switch t.records.get(p.Session, ofAnyGroup(p.Queue.Topic, p.Queue.Queue)).choice {
	case sought:
		return false
	case undecided:
		return !c.Registered // A former master forwards queries and pulls, but tells the end itself.
	case noChoice, askedForEnd:
	}
	return true
}

// hasBegun follows a pull that may stay where it is. Until then each try is sent back, because an answer can be lost.
func (t *Tracker) hasBegun(p *Pull) {
	if t.records.counts.toldNone == 0 && t.records.counts.choices == 0 {
		return
	}
	if r := t.records.get(p.Session, p.Queue); r.toldNoneAt.known {
		r.toldNoneAt = optionalOffset{}
		t.records.set(p.Session, p.Queue, r)
	}
	t.records.setChoice(p.Session, p.Queue.Topic, p.Queue.Queue, record{})
}

// setChoice notes no new choice without room. The consumer may then be sent back needlessly.
func (rs *records) setChoice(s node.SessionID, topic string, queue int32, r record) {
	k := ofAnyGroup(topic, queue)
	if old := rs.get(s, k); old != r && (old.choice != noChoice || rs.counts.choices < maxFirstPulls) {
		rs.set(s, k, r)
	}
}
