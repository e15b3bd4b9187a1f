package consume

import (
	"errors"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/names"
	"lockstep/node/wire"
	"lockstep/storage"
)

// pullHot serves a pull whose first message is still in memory: it looks at the
// queue's entries, then copies the wanted records once. A slow reader must not hold on to
// the chunks of the log that they lie in. ok is false when the data has to come from the
// disk.
func (cs *Service) pullHot(que *commitlog.Queue, q *pullQuery) (out pullOutcome, ok bool) {
	limits := cs.limits(q, cs.o.MaxTransferCountOnMessageInMemory, cs.o.MaxTransferBytesOnMessageInMemory)
	end := min(cs.log.Visible(que), q.offset+names.MaxScanEntries)
	next, count, size := q.offset, 0, 0
	for ; next < end; next++ {
		e, hot := que.Entry(next)
		if !hot || cs.log.Hot(e.Log, e.Size) == nil {
			break
		}
		if !q.filter.matches(e.Tag) {
			continue
		}
		if count > 0 && (count == limits.msgs || size+int(e.Size) > limits.bytes) {
			break
		}
		count, size = count+1, size+int(e.Size)
	}
	if next == q.offset {
		return out, false
	}
	out = pullOutcome{code: wire.CodeSuccess, remark: "FOUND", next: next, suggest: q.usual}
	if count == 0 {
		out.code, out.remark = wire.CodePullRetryImmediately, "NO_MATCHED_MESSAGE"
		return out, true
	}
	out.messages = count
	out.body = make([]byte, 0, size)
	for off := q.offset; off < next; off++ {
		if e, _ := que.Entry(off); q.filter.matches(e.Tag) {
			out.body = append(out.body, cs.log.Hot(e.Log, e.Size)...)
		}
	}
	return out, true
}

// pullLimits bound one answer; the first message always fits.
type pullLimits struct{ msgs, bytes int }

func (cs *Service) limits(q *pullQuery, msgs, bytes int) pullLimits {
	l := pullLimits{msgs: min(q.maxMsgs, msgs, cs.o.MaxMsgsNumBatch), bytes: min(bytes, names.MaxPullAnswerBytes)}
	if q.maxBytes > 0 {
		l.bytes = min(l.bytes, q.maxBytes)
	}
	return l
}

// pullCold asks the disk.
func (cs *Service) pullCold(now node.Now, que *commitlog.Queue, q *pullQuery) {
	if cs.log.ReadsFull() {
		cs.failPull(q, wire.CodeSystemBusy, "[OVERLOAD]system busy, start flow control for a while: too many disk reads")
		return
	}
	cs.served.Cold++
	limits := cs.limits(q, cs.o.MaxTransferCountOnMessageInDisk, cs.o.MaxTransferBytesOnMessageInDisk)
	// The disk knows confirm, not which messages of a retry topic still rest.
	limits.msgs = int(min(int64(limits.msgs), cs.log.Visible(que)-q.offset))
	args := storage.PullArgs{Topic: q.key.Topic, Queue: q.key.ID, Offset: q.offset, MaxMsgs: limits.msgs,
		MaxBytes: limits.bytes, Limit: cs.log.Confirm(), Tags: q.filter.tags}
	cold := &coldPull{query: *q, began: now.Mono}
	cs.log.Read(storage.Op{Kind: storage.OpPull, Pull: args},
		func(now node.Now, res storage.Result) { cold.done(cs, now, res) })
}

// coldPull is a pull that waits for the disk.
type coldPull struct {
	query pullQuery
	began node.Time
}

// done answers with what the disk found. A log that was cut meanwhile may have
// given records that exist no more: the consumer asks again.
func (c *coldPull) done(cs *Service, now node.Now, r storage.Result) {
	q := &c.query
	cs.served.LongestRead = max(cs.served.LongestRead, now.Mono.Sub(c.began))
	que := cs.log.QueueOf(q.key.Topic, q.key.ID)
	out := pullOutcome{suggest: q.slow, next: q.offset, code: wire.CodePullRetryImmediately, remark: "NO_MATCHED_MESSAGE"}
	switch {
	case r.Op.Gen != cs.log.Generation() || que == nil:
		out.remark = "MESSAGE_WAS_REMOVING"
	case errors.Is(r.Err, storage.ErrRange): // expired while we read
		out.code, out.remark, out.next = wire.CodePullNotFound, "OFFSET_FOUND_NULL", max(q.offset, cs.metadata.MinOf(que))
	case r.Err != nil:
		cs.env.Emit(event.Event{Kind: event.DiskFailed, Text: "pull " + q.key.Topic + ": " + r.Err.Error()})
		cs.failPull(q, wire.CodeSystemError, "store getMessage failed: "+r.Err.Error())
		return
	case r.Pull.Matched > 0:
		out.code, out.remark, out.next, out.body = wire.CodeSuccess, "FOUND", r.Pull.Next, r.Bytes
		out.messages = r.Pull.Matched
	case r.Pull.Scanned > 0:
		out.next = r.Pull.Next
	default: // nothing below the confirm offset yet
		out.code, out.remark = wire.CodePullNotFound, "OFFSET_FOUND_NULL"
	}
	cs.answerPull(que, q, out)
}

// failPull answers a pull with an error.
func (cs *Service) failPull(q *pullQuery, code int32, remark string) {
	cs.env.Emit(event.Event{Kind: event.RequestRefused, Code: code, Count: int64(wire.ReqPull), Text: remark})
	cs.env.Respond(q.session, q.opaque, q.sealed, code, remark)
}
