package position

import (
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/metadata"
)

const (
	lostTailTime = 5 * time.Minute
	// maxServedQueues bounds each map of lostTail but its ends.
	maxServedQueues = 1 << 18
)

// lostTail is the evidence that a master keeps while it doubts positions (Q4). Its zero value doubts nothing.
// The doubt ends for one connection and queue at a time, because another member may still hold an old position.
type lostTail struct {
	until  node.Time
	ownLog bool                         // see Promotion
	ends   map[commitlog.QueueKey]int64 // at the promotion
	served map[metadata.GroupQueue]int64
	starts map[metadata.GroupQueue]int64
	// reached is how far each broadcaster has come from a certain position. It may restart, and resume there.
	reached map[broadcasterQueue]int64
}

type broadcasterQueue struct {
	client uint64
	queue  metadata.GroupQueue
}

// noteReached follows a trusted connection to an offset.
func (t *lostTail) noteReached(p *Pull, offset int64) {
	k := broadcasterQueue{p.Broadcaster, p.Queue}
	if was, known := t.reached[k]; p.Broadcaster != 0 && offset > was && (known || len(t.reached) < maxServedQueues) {
		t.reached[broadcasterQueue{p.Broadcaster, detached(p.Queue)}] = offset // an assignment replaces the key too
	}
}

func (t *lostTail) setServed(k metadata.GroupQueue, end int64) {
	if was, known := t.served[k]; end != was && (known || len(t.served) < maxServedQueues) {
		t.served[detached(k)] = end // an assignment replaces the key too
	}
}

func (t *Tracker) doubts(s node.SessionID, k metadata.GroupQueue) bool {
	if t.tail.ends == nil {
		return false
	}
	if t.now() >= t.tail.until || t.records.counts.trusted >= maxTrustedQueues {
		t.endDoubt()
		return false
	}
	return !t.records.get(s, k).trusted && !t.records.get(allConnections, k).trusted
}

func (t *Tracker) endDoubt() {
	t.tail = lostTail{}
	t.records.dropTrust()
}

// trust ends the doubt about a connection's position in a queue.
func (t *Tracker) trust(s node.SessionID, k metadata.GroupQueue) {
	r := t.records.get(s, k)
	r.trusted = true
	t.records.set(s, k, r)
}

// startAfresh notes the answer that a group has no offset. The first pull may come on another connection.
func (t *Tracker) startAfresh(s node.SessionID, k metadata.GroupQueue) {
	if !t.doubts(s, k) {
		return
	}
	if _, known := t.tail.starts[k]; !known && len(t.tail.starts) < maxServedQueues {
		t.tail.starts[detached(k)] = t.broker.Bounds(k.Topic, k.Queue).Visible
	}
	t.trust(s, k)
}

// CheckLostTail objects to a pull whose position may stem from a lost tail. It is part of Tracker.Pull, and is repeated for a
// pull that may have waited through a promotion. If the position was not doubted, an earlier verdict stands.
func (t *Tracker) CheckLostTail(p *Pull) (v Verdict, doubted bool) {
	if !t.doubts(p.Session, p.Queue) {
		return Verdict{Action: Pass}, false
	}
	e := t.evidenceOf(p)
	e.ofMember = p.OfMember
	e.chosen = t.choseOffset(p) || p.Offset <= t.tail.reached[broadcasterQueue{p.Broadcaster, p.Queue}]
	r := decide(doubtedPull, e)
	if r.ruling == trust {
		t.tail.noteReached(p, p.Offset)
	}
	t.tail.setServed(p.Queue, e.servedAfterDoubt())
	if r.ruling == trust || r.ruling == rewind { // An application that keeps its own offsets may insist.
		t.trust(p.Session, p.Queue)
	}
	t.storeTarget(p.Queue, r, e)
	return r.verdict(e).because(LostTail), true
}

// Served follows an answer that takes a consumer forward to next without moving it.
func (t *Tracker) Served(p *Pull, next int64) {
	if t.tail.ends == nil {
		return
	}
	t.tail.setServed(p.Queue, t.evidenceOf(p).servedAfterAnswer(next))
	if t.records.get(p.Session, p.Queue).trusted {
		t.tail.noteReached(p, next)
	}
}

// ReadAtSlave takes the offset from which a group has first read a queue at a slave of this master.
// If that position is certain, all connections are trusted there.
func (t *Tracker) ReadAtSlave(k metadata.GroupQueue, from int64) {
	if t.doubts(allConnections, k) && t.evidenceAt(k, from).withinLimit() {
		t.trust(allConnections, k)
	}
}
