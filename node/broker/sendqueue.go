package broker

import (
	"time"

	"lockstep/node"
	"lockstep/node/wire"
)

// queuedSendOverhead is what a queued message is charged beside its record, in bytes.
const queuedSendOverhead = 1 << 10

// queuedSend is a send that waits for a slow disk. Nothing of it is stored yet.
type queuedSend struct {
	session node.SessionID
	frame   wire.Frame
	send    *preparedSend
	bytes   int64
	expires node.Time
}

// sendQueue holds sends in order of arrival, bounded by bytes and time. Appending them
// instead would end in a flush time-out, which stock clients do not retry.
type sendQueue struct {
	sends fifo[queuedSend]
	bytes int64
}

// push adds a send unless the queue would then exceed limit bytes.
func (q *sendQueue) push(s queuedSend, limit int64) bool {
	if q.bytes+s.bytes > limit {
		return false
	}
	q.bytes += s.bytes
	q.sends.push(s)
	return true
}

func (q *sendQueue) pop() queuedSend {
	s := q.sends.pop()
	q.bytes -= s.bytes
	return s
}

func (q *sendQueue) deadline() node.Time {
	if q.sends.len() == 0 {
		return node.Never
	}
	return q.sends.front().expires
}

// maxSendWait is how long a write may wait for its turn before it is refused.
func (o *Options) maxSendWait() time.Duration {
	return max(o.SendQueueTimeout, o.WaitTimeMillsInSendQueue)
}

// diskBehind reports whether only a slow disk keeps a send from being appended.
func (b *Broker) diskBehind() bool {
	slow := b.stuck() > b.o.WaitTimeMillsInSendQueue || int64(b.log.end-b.log.written) > b.o.MaxUnwrittenBytes
	return slow && b.unwritable(b.now.Mono) == nil
}

// queueSend queues or refuses a send that cannot be appended now, and reports whether it did.
func (b *Broker) queueSend(s node.SessionID, f *wire.Frame, p *preparedSend) bool {
	if b.sendQueue.sends.len() == 0 && !b.diskBehind() {
		return false
	}
	x := queuedSend{session: s, frame: *f, send: p, expires: b.now.Mono.Add(b.o.maxSendWait())}
	x.frame.Body = nil
	for i := range p.messages {
		x.bytes += int64(p.messages[i].record.Size())
	}
	x.bytes = max(x.bytes, int64(len(f.Body))) + queuedSendOverhead
	if !b.sendQueue.push(x, b.o.MaxSendQueueBytes) {
		b.refuseSend(s, f, busy("[OVERLOAD]broker busy: %d bytes of sends wait for the disk (maxSendQueueBytes)", b.sendQueue.bytes))
	}
	return true
}

// settleSendQueue serves queued sends once the disk has caught up, and refuses those
// that have waited too long.
func (b *Broker) settleSendQueue() {
	q := &b.sendQueue
	for q.sends.len() > 0 {
		expired := b.now.Mono >= q.deadline()
		if !expired && b.diskBehind() {
			return
		}
		x := q.pop()
		if expired {
			b.refuseSend(x.session, &x.frame, busy("[TIMEOUT_CLEAN_QUEUE]broker busy: the send waited %d ms for the disk (sendQueueTimeoutMillis)", b.o.maxSendWait().Milliseconds()))
			continue
		}
		b.storeSend(b.now, x.session, &x.frame, x.send)
	}
	q.sends.shrink()
}

func (b *Broker) refuseSend(s node.SessionID, f *wire.Frame, r *refusal) {
	b.counts.sendsRefused++
	b.reject(s, f, r.code, r.remark)
}
