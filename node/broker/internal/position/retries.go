package position

import (
	"strings"
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
)

// A client with the habit CommitsAfterFailedSendBack commits a failed message whatever becomes of its send-back (Q11).
// The send-back goes to the server that has served the pull. So a connection's commits in a queue count only while it is
// steady there: it has begun at its group's position, and no send-back has failed since. Otherwise it goes back to that
// position, and gets the failed messages again.

const (
	// retryPause paces the repeats while send-backs fail. Java's client waits as long before it retries such a message itself.
	retryPause = 5 * time.Second
	// maxFailedQueues bounds retries.failed. Beyond it, no connection is steady.
	maxFailedQueues = 1 << 18
)

// turn orders the moments at which connections become steady, and those that end that. The first is 1.
type turn uint64

// retries is what has ended the steadiness of connections.
type retries struct {
	turn   turn
	oldest turn // that still counts
	// failed has the last failed send-back of a queue. A key with only a group stands for all its queues.
	failed map[metadata.GroupQueue]failedSendBack
}

type failedSendBack struct {
	before turn
	at     node.Time
}

// doubtAll ends the steadiness of every connection.
func (rs *retries) doubtAll() {
	rs.turn++
	rs.oldest = rs.turn
	clear(rs.failed)
}

func (rs *retries) noteFailure(k metadata.GroupQueue, now node.Time) {
	if len(rs.failed) >= maxFailedQueues {
		rs.doubtAll()
	}
	rs.turn++
	rs.failed[k] = failedSendBack{before: rs.turn, at: now}
}

// lastFailure is zero if no send-back has failed.
func (rs *retries) lastFailure(k metadata.GroupQueue) failedSendBack {
	inQueue, inGroup := rs.failed[k], rs.failed[metadata.GroupQueue{Group: k.Group}]
	if inGroup.before > inQueue.before {
		return inGroup
	}
	return inQueue
}

// SendBackFailed comes before a client with that habit learns that its send-back has no confirmed copy, although a later
// one might. k and offset name the message.
func (t *Tracker) SendBackFailed(k metadata.GroupQueue, offset int64) {
	t.retries.noteFailure(detached(k), t.now())
	if !t.log.IsMaster() {
		return
	}
	// After a move the client can hold a message twice. It commits past it once either listener has ended.
	if t.storedOffset(k) > offset {
		t.broker.StoreOffset(Origin{}, k, offset)
	}
	if m := t.marksFor(Origin{}, k, metadata.NoOffset); m != nil {
		m.startAgain(offset)
		t.storeMarks(m)
	}
}

// UnknownSendBackFailed is SendBackFailed for a message that the broker has not read.
func (t *Tracker) UnknownSendBackFailed(group string) {
	t.retries.noteFailure(metadata.GroupQueue{Group: strings.Clone(group)}, t.now())
}

// isSteady also holds for a connection that has no room for a record, because its commits would never count.
func (t *Tracker) isSteady(s node.SessionID, k metadata.GroupQueue) bool {
	since := t.records.get(s, k).steadySince
	if since == 0 {
		return t.records.counts.steady >= maxFirstPulls
	}
	return since >= max(t.retries.oldest, t.retries.lastFailure(k).before)
}

func (t *Tracker) makeSteady(s node.SessionID, k metadata.GroupQueue) {
	if !t.isSteady(s, k) {
		r := t.records.get(s, k)
		r.steadySince = t.retries.turn
		t.records.set(s, k, r)
	}
}

// checkRetries objects to a pull whose consumer may have passed a failed message.
func (t *Tracker) checkRetries(p *Pull, a *Arrival) Verdict {
	k, c := p.Queue, &a.Consumer
	if !p.CommitsFailures || t.isSteady(p.Session, k) {
		return Verdict{Action: Pass}
	}
	e := t.evidenceOf(p)
	e.first = t.broker.Bounds(k.Topic, k.Queue).First
	e.setFixedStart(t.startFor(c, k))
	e.notCurrent = !t.log.IsMaster() && !t.broker.IsCurrent()
	e.sendsNothingBack = t.sendsNothingBack(c, k) || e.keepsOwnOffsets() && !a.Versioned
	e.registered, e.fromLast = c.Registered, c.FromLast
	failure := t.retries.lastFailure(k)
	e.justFailed = failure.before != 0 && t.now().Sub(failure.at) < retryPause
	r := decide(unsteadyPull, e)
	if r.ruling == trust {
		t.makeSteady(p.Session, k)
	}
	return r.verdict(e).because(LostRetry)
}

// sendsNothingBack reports a pull consumer or an orderly one.
func (t *Tracker) sendsNothingBack(c *Consumer, k metadata.GroupQueue) bool {
	return c.Registered && !c.Pushes || t.broker.Ordered(k)
}

// mayPassFailure reports a commit of such a client that may lie after a failed message without a copy.
func (t *Tracker) mayPassFailure(s node.SessionID, k metadata.GroupQueue) bool {
	if t.isSteady(s, k) {
		return false
	}
	return !t.sendsNothingBack(new(t.members.ConsumerOn(s, keyOf(k))), k)
}
