package broker

import (
	"fmt"

	"lockstep/internal/feature"
	"lockstep/node"
	"lockstep/node/wire"
)

// lockBody reads and checks the body of 41 and 42.
func (b *Broker) lockBody(s node.SessionID, f *wire.Frame) (body wire.LockBatchRequest, ok bool) {
	if !b.body(s, f, &body) {
		return body, false
	}
	why := checkGroupName(body.ConsumerGroup)
	switch {
	case why != "":
	case body.ClientID == "" || len(body.ClientID) > maxClientID:
		why = fmt.Sprintf("clientId of %d bytes, want 1 to %d", len(body.ClientID), maxClientID)
	case len(body.Queues) > maxLockQueues:
		why = fmt.Sprintf("%d queues in one request, at most %d", len(body.Queues), maxLockQueues)
	}
	for _, q := range body.Queues {
		if why == "" && (q.QueueID < 0 || q.QueueID >= maxQueues || q.Topic == "" || len(q.Topic) > maxSystemTopicName) {
			why = fmt.Sprintf("queue %d of topic %s is no queue", q.QueueID, quoteShort(q.Topic))
		}
	}
	if why != "" {
		b.reject(s, f, wire.CodeInvalidParameter, why)
		return body, false
	}
	return body, true
}

// serveLock answers code 41 with the queues the client now holds. A new lock is granted
// when its record satisfies the policy. A renewal needs only the master's authority, so
// owners go on while the log is not writable.
func (b *Broker) serveLock(now node.Now, s node.SessionID, f *wire.Frame) {
	body, ok := b.lockBody(s, f)
	if !ok || f.Head.Oneway() {
		return
	}
	if !b.leads(now.Mono) {
		b.reject(s, f, wire.CodeSystemError, "this broker is no master, or is fenced: queue locks are held by the master")
		return
	}
	// In a group with a member that cannot read lock entries, locks are in memory only.
	replicated := b.groupLevel() >= feature.QueueLocks || len(b.meta.locks) > 0
	writable, wait := b.admit(now) == nil, false
	out := wire.LockBatchResponse{Locked: []wire.MessageQueue{}}
	var grants []metaEntry
	for _, q := range body.Queues {
		k := lockKey{body.ConsumerGroup, q.Topic, q.QueueID}
		owner := b.meta.locks[k]
		safe := !replicated || owner.client == body.ClientID && owner.granted <= b.confirmOffset()
		if !safe && !writable || !b.locks.lock(now, b, k.group, queueKey{k.topic, k.queue}, body.ClientID) {
			continue
		}
		if !safe && owner.client != body.ClientID {
			grants = append(grants, k.entry(body.ClientID))
		}
		out.Locked, wait = append(out.Locked, q), wait || !safe
	}
	if len(grants) > 0 {
		b.writeMeta(now, grants)
	}
	w := waiter{end: b.endOffset(), session: s, opaque: f.Head.Opaque, kind: waitResult, epoch: b.currentEpoch(),
		sealed: f.Head.Sealed, body: wire.MarshalBody(out)}
	if wait {
		b.await(w)
	} else {
		b.answer(now, w, proven)
	}
}

// leads reports whether this broker is the master and not fenced.
func (b *Broker) leads(now node.Time) bool {
	return b.isMaster() && b.lease.held(now) && b.stop.stage == stopNot && !b.failed()
}

// serveUnlock answers code 42. It does not wait for its record: if a failover loses that,
// the lock only lasts until it expires.
func (b *Broker) serveUnlock(now node.Now, s node.SessionID, f *wire.Frame) {
	body, ok := b.lockBody(s, f)
	if !ok {
		return
	}
	var ended []metaEntry
	for _, q := range body.Queues {
		b.locks.unlock(body.ConsumerGroup, queueKey{q.Topic, q.QueueID}, body.ClientID)
		if k := (lockKey{body.ConsumerGroup, q.Topic, q.QueueID}); b.meta.locks[k].client == body.ClientID {
			ended = append(ended, k.entry(""))
		}
	}
	if len(ended) > 0 && b.admit(now) == nil {
		b.writeMeta(now, ended)
	}
	b.replyOK(s, f, nil)
}

// inheritLocks gives every lock in the log a full period on a new master.
func (b *Broker) inheritLocks(now node.Now) {
	for _, e := range b.meta.locks.entries() {
		b.locks.lock(now, b, e.name, queueKey{e.topic, e.queue}, e.client)
	}
}

// settleLocks removes ended locks from the log, so that no later master revives them.
func (b *Broker) settleLocks(now node.Now) {
	b.locks.sweep(now)
	var ended []metaEntry
	for _, e := range b.meta.locks.entries() {
		if b.locks.owner(e.name, queueKey{e.topic, e.queue}) == "" {
			e.client = ""
			ended = append(ended, e)
		}
	}
	if len(ended) > 0 && b.admit(now) == nil {
		b.writeMeta(now, ended)
	}
	b.locks.nextSweep = node.Never
	if len(b.meta.locks) > 0 {
		b.locks.nextSweep = now.Mono.Add(b.o.RebalanceLockMaxLiveTime / 4)
	}
}
