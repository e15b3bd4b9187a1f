package broker

import (
	"fmt"
	"math"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/storage"
)

// Properties by which consumers recognise a retried message.
const (
	propRetryTopic = "RETRY_TOPIC"
	propOriginID   = "ORIGIN_MESSAGE_ID"
)

// sendBack is a request 36: a consumer could not process a message, and a copy goes to
// its group's retry or dead-letter topic.
type sendBack struct {
	session node.SessionID
	frame   wire.Frame
	header  wire.SendBackRequest
}

// serveSendBack answers code 36 once the copy satisfies the acknowledgement policy.
func (b *Broker) serveSendBack(now node.Now, s node.SessionID, f *wire.Frame) {
	r := &sendBack{session: s, frame: *f}
	r.frame.Body = nil
	if err := f.Header(&r.header); err != nil {
		r.refuse(b, &refusal{wire.CodeSystemError, err.Error()})
		return
	}
	if why := b.admit(now); why != nil {
		r.refuse(b, why)
		return
	}
	// The bound is the log's end: after a failover a consumer may be ahead of confirm (P7).
	at := ha.LogOffset(r.header.Offset)
	if at < b.minOffset() || at >= b.endOffset() {
		r.refuse(b, r.notFound())
		return
	}
	switch record := b.hotRecord(at); {
	case record != nil:
		r.store(b, now, record)
	case b.reads.full(b):
		r.refuse(b, &refusal{wire.CodeSystemBusy, overloaded})
	default:
		b.reads.start(b, storage.Op{Kind: storage.OpRead, Off: at, Max: 1}, r)
	}
}

func (r *sendBack) done(b *Broker, now node.Now, res storage.Result) {
	switch why := b.admit(now); {
	case why != nil:
		r.refuse(b, why)
	case res.Err != nil || res.Op.Gen != b.log.gen:
		r.refuse(b, r.notFound())
	default:
		r.store(b, now, firstRecord(res.Bytes))
	}
}

// ignoresErrors reports a client that must not be told of a failure. The Go client v2.1.2
// takes any answer as success and drops the message; after a time-out it keeps it.
func (r *sendBack) ignoresErrors() bool { return r.frame.Head.Language == wire.LanguageGo }

func (r *sendBack) refuse(b *Broker, why *refusal) {
	if r.ignoresErrors() {
		r.frame.Head.Flag |= wire.FlagOneway
	}
	b.reject(r.session, &r.frame, why.code, why.remark)
}

func (r *sendBack) notFound() *refusal {
	return &refusal{wire.CodeSystemError, fmt.Sprintf("look message by offset failed, %d", r.header.Offset)}
}

// store appends the copy of record and queues the answer. The caller admitted.
func (r *sendBack) store(b *Broker, now node.Now, record []byte) {
	original, reason := storage.DecodeRecord(record)
	if reason != "" || original.Verify(ha.LogOffset(r.header.Offset), storage.PropCRCPresent) != "" || sendForbidden(string(original.Topic)) {
		r.refuse(b, r.notFound())
		return
	}
	target, why := r.target(b, original.ReconsumeTimes)
	if why != nil {
		r.refuse(b, why)
		return
	}
	topic, queue := target.config.TopicName, int32(original.QueueOffset%int64(target.config.WriteQueueNums))
	again, err := storage.PrepareRecord(nil, &storage.Draft{
		Topic: topic, QueueID: queue, Flag: original.Flag, SysFlag: original.SysFlag &^ storage.FlagTransactionMask,
		BornMillis: original.BornMillis, BornHost: original.BornHost(), StoreHost: b.storeHost,
		ReconsumeTimes: min(original.ReconsumeTimes, math.MaxInt32-1) + 1, Body: original.Body, Properties: retryProperties(&original),
		PropCRC: b.o.EnabledAppendPropCRC, MaxRecord: b.o.MaxRecordBytes(),
	})
	if err != nil {
		r.refuse(b, &refusal{wire.CodeMessageIllegal, err.Error()})
		return
	}
	tag := storage.TagHash(original.Tag())
	b.wishGroup(r.header.Group)
	if target.create {
		b.createTopics(now, target.config)
	}
	end := b.append(now, placement{topic: topic, queue: queue, record: again, tag: tag}).end
	b.counts.sends++
	b.counts.sendBytes += int64(len(again.Bytes))
	if r.frame.Head.Oneway() {
		return
	}
	kind := waitResult
	if r.ignoresErrors() {
		kind = waitSuccess
	}
	b.await(waiter{end: end, session: r.session, opaque: r.frame.Head.Opaque, kind: kind, epoch: b.currentEpoch(), sealed: r.frame.Head.Sealed})
}

// target is the topic for a message that has been retried so often. A group without
// retry queues gets a dead letter, where RocketMQ would drop the message.
func (r *sendBack) target(b *Broker, retries int32) (t sendTarget, why *refusal) {
	h := &r.header
	group, ok := b.group(h.Group)
	if !ok {
		return t, &refusal{wire.CodeGroupNotExist, "subscription group not exist, " + quoteShort(h.Group)}
	}
	limit := group.RetryMaxTimes
	if h.MaxReconsumeTimes != nil {
		limit = *h.MaxReconsumeTimes
	}
	name, queues := retryPrefix+h.Group, group.RetryQueueNums
	if retries >= limit || h.DelayLevel < 0 || queues <= 0 {
		name, queues = dlqPrefix+h.Group, 1
	}
	if t.config, ok = b.topic(name); !ok {
		t = sendTarget{config: newTopic(name, queues, wire.PermRead|wire.PermWrite), create: true}
	}
	switch {
	case b.o.BrokerPermission&wire.PermWrite == 0:
		return t, &refusal{wire.CodeNoPermission, "the broker[" + b.storeAddress() + "] sending message is forbidden"}
	case t.config.Perm&wire.PermWrite == 0 || t.config.WriteQueueNums <= 0:
		return t, &refusal{wire.CodeNoPermission, "the topic[" + name + "] sending message is forbidden"}
	case t.create && len(b.meta.topics) >= b.o.MaxTopics:
		return t, &refusal{wire.CodeTopicNotExist, fmt.Sprintf("topic[%s] not exist, and this broker already has %d topics (maxTopics)", name, b.o.MaxTopics)}
	}
	return t, nil
}

// retryProperties are the properties of the copy: the original's, with the topic and id
// that the message had at first.
func retryProperties(original *storage.Record) []byte {
	var out []byte
	for rest := original.Properties; len(rest) > 0; {
		name, value, next, good := storage.NextProperty(rest)
		if rest = next; good && string(name) != storage.PropCRC && string(name) != storage.PropDelay {
			out = storage.AppendProperty(out, string(name), string(value))
		}
	}
	if _, ok := storage.Property(out, propRetryTopic); !ok {
		out = storage.AppendProperty(out, propRetryTopic, string(original.Topic))
	}
	if _, ok := storage.Property(out, propOriginID); !ok {
		out = storage.AppendProperty(out, propOriginID, original.MessageID())
	}
	return out
}

// statesRetryLimit reports whether a maxReconsumeTimes of 0 in a send means "no retry".
// Go producers write 0 when they mean nothing.
func statesRetryLimit(f *wire.Frame) bool {
	ext := f.ExtFields()
	_, long := ext.Get("maxReconsumeTimes")
	_, short := ext.Get("l")
	return (long || short) && f.Head.Language != wire.LanguageGo
}
