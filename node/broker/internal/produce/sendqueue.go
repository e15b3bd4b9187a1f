package produce

import (
	"lockstep/node"
	"lockstep/node/broker/internal/fifo"
	"lockstep/node/broker/internal/overload"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// QueuedSendOverhead is what a queued message is charged beside its record, in bytes.
const QueuedSendOverhead = 1 << 10

// queuedSend is a send that waits for a slow disk, or for the meter. Nothing of it is stored yet.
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
	sends fifo.Queue[queuedSend]
	bytes int64
}

// push adds a send unless the queue would then exceed limit bytes.
func (q *sendQueue) push(s queuedSend, limit int64) bool {
	if q.bytes+s.bytes > limit {
		return false
	}
	q.bytes += s.bytes
	q.sends.Push(s)
	return true
}

func (q *sendQueue) pop() queuedSend {
	s := q.sends.Pop()
	q.bytes -= s.bytes
	return s
}

// recordBytes is what the queued sends will add to the log.
func (q *sendQueue) recordBytes() overload.Bytes {
	return overload.Bytes(q.bytes - int64(q.sends.Len())*QueuedSendOverhead)
}

func (q *sendQueue) deadline() node.Time {
	if q.sends.Len() == 0 {
		return node.Never
	}
	return q.sends.Front().expires
}

// queueSend queues or refuses a send that cannot be appended now, and reports whether it did.
func (pr *Service) queueSend(s node.SessionID, f *wire.Frame, p *preparedSend) bool {
	if pr.sendQueue.sends.Len() == 0 && !pr.log.DiskBehind() && !pr.awaitsIndex(p) && !pr.awaitsSample() {
		return false
	}
	if pr.log.DiskBehind() {
		if why := pr.shed(pr.env.Now, f, p, pr.sendQueue.recordBytes()); why != nil {
			pr.refuseSend(s, f, why)
			return true
		}
	}
	x := queuedSend{session: s, frame: *f, send: p, expires: pr.env.Now.Mono.Add(pr.o.MaxSendWait())}
	x.frame.Body = nil
	for i := range p.messages {
		x.bytes += int64(p.messages[i].record.Size())
	}
	x.bytes = max(x.bytes, int64(len(f.Body))) + QueuedSendOverhead
	if !pr.sendQueue.push(x, pr.o.MaxSendQueueBytes) {
		pr.meter.Failed(pr.env.Now.Mono, pr.overloadLimits())
		pr.refuseSend(s, f, replog.Busy(replog.ThrottleQueueFull,
			"[OVERLOAD]broker busy: %d bytes of sends wait for the disk (maxSendQueueBytes)", pr.sendQueue.bytes))
	}
	return true
}

// awaitsSample reports that sends should wait until the meter knows more. Otherwise several time-outs' worth of them would be
// stored before the first refusal. This wait refuses nothing: it ends early if the queue is short of room, or a send of time.
// Nor does it delay a refusal that has another cause.
func (pr *Service) awaitsSample() bool {
	bound, suspects := pr.meter.Suspects(pr.env.Now.Mono, pr.overloadLimits())
	roomy := 2*(pr.sendQueue.bytes+int64(pr.o.MaxMessageSize)) <= pr.o.MaxSendQueueBytes
	return suspects && roomy && overload.Bytes(pr.log.End()-pr.log.EssentialEnd()) > bound && pr.log.Admit(pr.env.Now) == nil
}

// SettleSendQueue serves queued sends once the disk has caught up, and refuses those
// that have waited too long.
func (pr *Service) SettleSendQueue() {
	pr.measureBacklog()
	q := &pr.sendQueue
	for q.sends.Len() > 0 {
		expired := pr.env.Now.Mono >= q.sends.Front().expires
		blocked := pr.log.DiskBehind() || pr.awaitsIndex(q.sends.Front().send)
		heldBack := !blocked && pr.awaitsSample()
		if !expired && (blocked || heldBack) {
			return
		}
		x := q.pop()
		if expired && !heldBack {
			pr.meter.Failed(pr.env.Now.Mono, pr.overloadLimits())
			pr.refuseSend(x.session, &x.frame, replog.Busy(replog.ThrottleQueueTimeout,
				"[TIMEOUT_CLEAN_QUEUE]broker busy: the send waited %d ms for the disk (sendQueueTimeoutMillis)", pr.o.MaxSendWait().Milliseconds()))
			continue
		}
		if heldBack {
			x.send.heldBack = pr.o.MaxSendWait()
		}
		pr.storeSend(pr.env.Now, x.session, &x.frame, x.send)
	}
	q.sends.Shrink()
}

func (pr *Service) refuseSend(s node.SessionID, f *wire.Frame, r *replog.Refusal) {
	try, _ := f.Try()
	pr.broken.Break(try)
	pr.sent.SendsRefused++
	pr.results.refused(r)
	pr.env.Reject(s, f, r.Code, r.Remark)
}
