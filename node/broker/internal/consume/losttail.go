package consume

import (
	"fmt"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/wire"
)

const (
	lostTailTime = 5 * time.Minute
	// maxTrustedQueues bounds the pairs of connection and queue whose doubt has ended. Beyond it, all doubt ends.
	maxTrustedQueues = 1 << 20
	// maxServedQueues bounds lostTail.served and lostTail.starts.
	maxServedQueues = 1 << 18
	// allConnections stands in lostTail.trusted for every session.
	allConnections node.SessionID = 0
)

// lostTail is the evidence that a master keeps while it doubts positions (Q4). Its zero value doubts nothing.
// The doubt ends for one connection and queue at a time, because another member may still hold an old position.
type lostTail struct {
	until   node.Time
	ends    map[commitlog.QueueKey]int64 // at the promotion
	trusted map[node.SessionID]map[metadata.GroupQueue]bool
	count   int // of the queues in trusted
	served  map[metadata.GroupQueue]int64
	starts  map[metadata.GroupQueue]int64
}

// ResumeWholeLog says that this classic master begins a new log, or has every record that a consumer can have read.
func (cs *Service) ResumeWholeLog() { cs.wholeLog = true }

// ResumeOwnLog says that this classic broker was the last master of its log.
func (cs *Service) ResumeOwnLog() { cs.ownLog = true }

// doubtPositions begins the doubt at a new master that needs it. Nobody knows what a classic master's predecessor had.
func (cs *Service) doubtPositions(now node.Now) {
	mayLackTail := cs.log.Epochs().Last().Unclean
	if cs.o.Mode == config.ModeClassic {
		mayLackTail = !cs.wholeLog
	}
	if !mayLackTail {
		return
	}
	cs.tail = lostTail{
		until:   now.Mono.Add(lostTailTime),
		ends:    cs.queueEnds(),
		trusted: map[node.SessionID]map[metadata.GroupQueue]bool{},
		served:  map[metadata.GroupQueue]int64{},
		starts:  map[metadata.GroupQueue]int64{},
	}
}

func (cs *Service) doubts(s node.SessionID, k metadata.GroupQueue) bool {
	t := &cs.tail
	if t.ends != nil && (cs.env.Now.Mono >= t.until || t.count >= maxTrustedQueues) {
		*t = lostTail{}
	}
	return t.ends != nil && !t.trusted[s][k] && !t.trusted[allConnections][k]
}

// trust ends the doubt about a connection's position in a queue.
func (cs *Service) trust(s node.SessionID, k metadata.GroupQueue) {
	if !cs.doubts(s, k) {
		return
	}
	t := &cs.tail
	if t.trusted[s] == nil {
		t.trusted[s] = map[metadata.GroupQueue]bool{}
	}
	t.trusted[s][detached(k)] = true
	t.count++
}

// detached copies names that may point into a frame.
func detached(k metadata.GroupQueue) metadata.GroupQueue {
	return metadata.GroupQueue{Group: strings.Clone(k.Group), Topic: strings.Clone(k.Topic), Queue: k.Queue}
}

// startAfresh notes the answer that a group has no offset. The first pull may come on another connection.
func (cs *Service) startAfresh(s node.SessionID, k metadata.GroupQueue) {
	if !cs.doubts(s, k) {
		return
	}
	if _, known := cs.tail.starts[k]; !known && len(cs.tail.starts) < maxServedQueues {
		_, visible := cs.bounds(k.Topic, k.Queue)
		cs.tail.starts[detached(k)] = visible
	}
	cs.trust(s, k)
}

func (t *lostTail) sessionDown(s node.SessionID) {
	t.count -= len(t.trusted[s])
	delete(t.trusted, s)
}

func (cs *Service) evidenceOf(q *pullQuery) evidence {
	e := cs.evidenceAt(q.groupQueue(), q.offset)
	e.progress, e.broadcast = q.progress, q.broadcast
	if m := cs.marksFor(q.origin, q.subscription(), q.key.ID, metadata.NoOffset); m != nil {
		e.stored = m.of(m.own)
		e.changedFilter = m.doubts(m.state.Readers, m.member, e.pushes())
	}
	return e
}

func (cs *Service) evidenceAt(k metadata.GroupQueue, offset int64) evidence {
	t := &cs.tail
	first, visible := cs.bounds(k.Topic, k.Queue)
	e := evidence{offset: offset, stored: cs.storedOffset(k), visible: visible, end: cs.log.QueueEnd(k.Topic, k.Queue)}
	e.unproven = cs.log.Unproven()
	e.leaseEnded = cs.log.IsMaster() && !cs.log.Leads(cs.env.Now.Mono)
	e.limit = max(t.ends[commitlog.QueueKey{Topic: k.Topic, ID: k.Queue}], e.stored, first)
	e.start, e.hasStart = t.starts[k]
	e.ownLog, e.served = cs.ownLog, t.served[k]
	return e
}

func (t *lostTail) setServed(k metadata.GroupQueue, end int64) {
	if was, known := t.served[k]; end != was && (known || len(t.served) < maxServedQueues) {
		t.served[detached(k)] = end // an assignment replaces the key too
	}
}

// noteServed follows an answer that moves a consumer forward.
func (cs *Service) noteServed(q *pullQuery, out pullOutcome) {
	if cs.tail.ends != nil && out.code != wire.CodePullOffsetMoved {
		cs.tail.setServed(q.groupQueue(), cs.evidenceOf(q).servedAfterAnswer(out.next))
	}
}

// leavesLostTail answers a pull whose position may stem from a lost tail, and reports whether it did.
func (cs *Service) leavesLostTail(q *pullQuery) bool {
	k := q.groupQueue()
	if !cs.doubts(q.session, k) {
		return false
	}
	e := cs.evidenceOf(q)
	r := decide(doubtedPull, e)
	cs.tail.setServed(k, e.servedAfterDoubt())
	if r.verdict == trust {
		cs.trust(q.session, k)
	}
	q.stalled = r.verdict == stall
	if r.verdict != move {
		return false
	}
	cs.storeTarget(k, r, e)
	cs.env.Emit(event.Event{Kind: event.ConsumerMoved, Text: fmt.Sprintf(
		"group %s goes back from offset %d to %d in queue %d of %s: it may have read messages that this master lacks",
		k.Group, q.offset, r.target(e), k.Queue, k.Topic)})
	cs.answerPull(cs.log.QueueOf(k.Topic, k.Queue), q, pullOutcome{code: wire.CodePullOffsetMoved, remark: wire.RemarkOffsetReset, next: r.target(e)})
	return true
}

func (cs *Service) storeTarget(k metadata.GroupQueue, r *row, e evidence) {
	if r.storesTarget(e) {
		cs.metadata.CommitFromPull(cs.env.Now, 0, nil, &wire.PullRequest{ConsumerGroup: k.Group, Topic: k.Topic, QueueID: k.Queue, CommitOffset: r.target(e)})
	}
}

// commitFromPull stores the offset that a pull carries to a master.
func (cs *Service) commitFromPull(now node.Now, q *pullQuery, h *wire.PullRequest) {
	e := cs.evidenceOf(q)
	switch r := decide(anyPull, e); {
	case r.verdict == move, r.verdict == stall:
		cs.storeTarget(q.groupQueue(), r, e)
	case h.SysFlag&wire.PullCommitOffset != 0:
		h.CommitOffset = cs.CertainOffset(q.session, q.groupQueue(), h.CommitOffset)
		cs.metadata.CommitFromPull(now, q.session, q.forwarded, h)
	}
}

// CertainOffset implements metadata.Consumers.
func (cs *Service) CertainOffset(s node.SessionID, k metadata.GroupQueue, offset int64) int64 {
	if !cs.doubts(s, k) {
		return offset
	}
	e := cs.evidenceAt(k, offset)
	cs.tail.setServed(k, e.servedAfterDoubt())
	if r := decide(doubtedCommit, e); r.verdict == move {
		return r.target(e)
	}
	return offset
}

// ReadAtSlave implements metadata.Consumers. A group that has gone on there from a certain position is trusted.
func (cs *Service) ReadAtSlave(k metadata.GroupQueue, from int64) {
	if cs.doubts(allConnections, k) && cs.evidenceAt(k, from).withinLimit() {
		cs.trust(allConnections, k)
	}
}
