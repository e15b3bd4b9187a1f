package position

import (
	"strings"

	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/metadata"
)

// A broadcaster keeps its own offsets, and begins a queue without one at the end. It may have read the topic's other queues
// long before, in this run or an earlier one. So the broker asks all masters since when that member is owed messages, and
// sends its pull back to that time (Q7). The group's start would not do, because each new member would get the group's history.
//
// No client id outlasts a restart. But a member whose first pull is at no end that it was told has resumed from its own
// offset, and the message before that offset dates its earlier run.

// maxBeginnings bounds the notes of all connections.
const maxBeginnings = 1 << 18

// beginnings is how the consumers on each connection have begun their queues. Most of it ends with the connection.
type beginnings struct {
	bySession map[node.SessionID]*sessionBeginnings
	byClient  map[uint64]*sessionBeginnings // each broadcaster's latest connection; see reconnects.go
	count     int
}

type sessionBeginnings struct {
	// asked is not ended by a pull, because those requests name no group.
	asked map[commitlog.QueueKey]askedPositions
	first map[metadata.GroupQueue]*firstPull
	// incomplete says that a request had no room, so a first pull may only seem to resume.
	incomplete bool
	client     uint64 // the key in byClient, if it has one
}

// askedPositions is what a connection has asked about a queue.
type askedPositions struct {
	toldEnd bool
	ends    span // that it was told
	sought  bool
}

func (a askedPositions) wasToldEnd(offset int64) bool {
	return a.toldEnd && a.ends.low <= offset && offset <= a.ends.high
}

// firstPull is that of a consumer which may be a broadcaster.
type firstPull struct {
	offset  int64
	at      node.Time
	tookEnd bool
	resumed bool
	checked bool // since its heartbeat
}

func (bs *beginnings) of(s node.SessionID) *sessionBeginnings {
	if bs.bySession[s] == nil {
		bs.bySession[s] = &sessionBeginnings{asked: map[commitlog.QueueKey]askedPositions{}, first: map[metadata.GroupQueue]*firstPull{}}
	}
	return bs.bySession[s]
}

// firstPull returns nil if there is none.
func (bs *beginnings) firstPull(s node.SessionID, k metadata.GroupQueue) *firstPull {
	if b := bs.bySession[s]; b != nil {
		return b.first[k]
	}
	return nil
}

func (bs *beginnings) dropSession(s node.SessionID) {
	if b := bs.bySession[s]; b != nil {
		bs.count -= len(b.asked) + len(b.first)
		delete(bs.bySession, s)
		bs.keepUnusedEnds(b)
	}
}

// AskedForPosition follows every request by which a consumer seeks, or is told a queue's end. The queue may have no record.
func (t *Tracker) AskedForPosition(s node.SessionID, topic string, queue int32, seeks bool, end int64) {
	if _, exists := t.tables.Topic(topic); !exists {
		return
	}
	b, k := t.beginnings.of(s), commitlog.QueueKey{Topic: strings.Clone(topic), ID: queue}
	asked, known := b.asked[k]
	if !known && t.beginnings.count >= maxBeginnings {
		b.incomplete = true
		return
	}
	if !known {
		t.beginnings.count++
	}
	switch {
	case seeks:
		asked.sought = true
	case asked.toldEnd:
		asked.ends = span{min(asked.ends.low, end), max(asked.ends.high, end)}
	default:
		asked.ends, asked.toldEnd = span{end, end}, true
	}
	b.asked[k] = asked
}

// noteFirstPull comes before any verdict. The C++ client can pull before its heartbeat.
func (t *Tracker) noteFirstPull(p *Pull, a *Arrival) {
	k := p.Queue
	mayBroadcast := a.Consumer.Broadcasts || !a.Consumer.Registered && a.Versioned && p.Progress == metadata.NoOffset
	if !mayBroadcast || t.beginnings.count >= maxBeginnings || t.beginnings.firstPull(p.Session, k) != nil {
		return
	}
	b := t.beginnings.of(p.Session)
	asked := b.asked[commitlog.QueueKey{Topic: k.Topic, ID: k.Queue}]
	atEnd := asked.wasToldEnd(p.Offset)
	b.first[detached(k)] = &firstPull{
		offset: p.Offset, at: t.now(),
		tookEnd: atEnd && t.records.get(p.Session, ofAnyGroup(k.Topic, k.Queue)).choice != sought,
		resumed: !atEnd && !asked.sought && !b.incomplete && p.Offset >= 0,
	}
	t.beginnings.count++
}

// checkBroadcaster objects to the pull of a broadcasting member that has begun at the end, and may be owed earlier messages.
func (t *Tracker) checkBroadcaster(p *Pull, c *Consumer) Verdict {
	if !c.Registered { // Its heartbeat will say who it is.
		return Verdict{Action: Pass}
	}
	k, r := p.Queue, t.records.get(p.Session, p.Queue)
	if r.ownStart.known && p.Offset > r.ownStart.offset {
		return Verdict{Action: Rewind, Target: r.ownStart.offset}
	}
	if r.ownStart.known {
		r.ownStart = optionalOffset{}
		t.records.set(p.Session, k, r)
	}
	t.hasBegun(p)
	// Only the first pull counts. The application may ask for the end at any time.
	first := t.beginnings.firstPull(p.Session, k)
	if first == nil || first.checked {
		return Verdict{Action: Pass}
	}
	first.checked = true
	if first.tookEnd && c.FromLast && t.log.IsMaster() && first.offset > t.broker.Bounds(k.Topic, k.Queue).First {
		return Verdict{Action: AskForMember}
	}
	return Verdict{Action: Pass}
}

// MemberStarted follows the verdict AskForMember, whenever more is known of the member. start is the queue's first message
// since it is owed any.
func (t *Tracker) MemberStarted(s node.SessionID, k metadata.GroupQueue, start int64) {
	first := t.beginnings.firstPull(s, k)
	start = max(start, t.broker.Bounds(k.Topic, k.Queue).First)
	if first != nil && start < first.offset {
		first.offset = start
		r := t.records.get(s, k)
		r.ownStart = some(start)
		t.records.set(s, k, r)
	}
}

// Broadcaster is how a member has begun a topic's queues on one connection.
type Broadcaster struct {
	FirstPull node.Time // or node.Never
	Resumed   []metadata.QueueOffset
	Complete  bool // it has pulled every queue
}

// BroadcasterOn describes the member on a connection.
func (t *Tracker) BroadcasterOn(s node.SessionID, k metadata.OffsetKey) Broadcaster {
	b := Broadcaster{FirstPull: node.Never, Complete: true}
	for id := range t.queuesOf(k) {
		first := t.beginnings.firstPull(s, metadata.GroupQueue{Group: k.Group, Topic: k.Topic, Queue: id})
		if first == nil {
			b.Complete = false
			continue
		}
		b.FirstPull = min(b.FirstPull, first.at)
		if first.resumed {
			b.Resumed = append(b.Resumed, metadata.QueueOffset{Queue: id, Offset: first.offset})
		}
	}
	return b
}
