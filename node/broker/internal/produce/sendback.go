package produce

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/dedup"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/names"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/broker/internal/traffic"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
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
	mark    dedup.Mark
	failed  *replog.SendBack // nil unless its client commits the message whatever the answer is
}

// ServeSendBack answers code 36 once the copy satisfies the acknowledgement policy.
func (pr *Service) ServeSendBack(now node.Now, s node.SessionID, f *wire.Frame) {
	r := &sendBack{session: s, frame: *f}
	r.frame.Body = nil
	if err := f.Header(&r.header); err != nil {
		r.refuse(pr, &replog.Refusal{Code: wire.CodeSystemError, Remark: err.Error()})
		return
	}
	if wire.CommitsWhateverFollows(&f.Head) {
		r.failed = &replog.SendBack{Group: strings.Clone(r.header.Group), Log: ha.LogOffset(r.header.Offset)}
	}
	refusesLater := r.failed != nil && pr.log.IsMaster() // once it knows the message's queue
	if why := pr.log.Admit(now); why != nil && !refusesLater {
		r.refuse(pr, why)
		return
	}
	if _, confirmed := pr.earlierCopy(now, r.failed); confirmed {
		pr.env.ReplyOK(s, f, nil)
		return
	}
	if try, repeated := f.Try(); !r.replays() {
		if repeated && !pr.repeats.Ready() {
			r.refuse(pr, &replog.Refusal{Code: wire.CodeServiceNotAvailable, Remark: "service not available: the new master is loading its recent sends"})
			return
		}
		r.mark = dedup.MarkOf(&dedup.Send{Group: r.header.Group, Body: strconv.AppendInt(nil, r.header.Offset, 10)}, try, false)
	}
	// The bound is the log's end: after a failover a consumer may be ahead of confirm (P7).
	at := ha.LogOffset(r.header.Offset)
	if at < pr.log.Min() || at >= pr.log.End() {
		r.refuse(pr, r.notFound())
		return
	}
	switch record := pr.log.HotRecord(at); {
	case record != nil:
		r.store(pr, now, record)
	case pr.log.ReadsFull():
		r.refuse(pr, &replog.Refusal{Code: wire.CodeSystemBusy, Remark: env.Overloaded})
	default:
		pr.log.Read(storage.Op{Kind: storage.OpRead, Off: at, Max: 1},
			func(now node.Now, res storage.Result) { r.done(pr, now, res) })
	}
}

func (r *sendBack) done(pr *Service, now node.Now, res storage.Result) {
	if res.Err != nil || res.Op.Gen != pr.log.Generation() {
		r.refuse(pr, cmp.Or(pr.log.Admit(now), r.notFound()))
		return
	}
	r.store(pr, now, commitlog.FirstRecord(res.Bytes))
}

// ignoresErrors reports a client that must not be told of a failure. After a time-out it keeps the message.
func (r *sendBack) ignoresErrors() bool { return wire.MisreadsRefusal(&r.frame.Head) }

// replays reports an operator's request to deliver a dead letter again, at once and with all retries.
func (r *sendBack) replays() bool { return r.frame.Head.Code == wire.ReqReplayDeadLetter }

func (r *sendBack) refuse(pr *Service, why *replog.Refusal) {
	if r.ignoresErrors() {
		r.frame.Head.Flag |= wire.FlagOneway
	}
	if r.failed != nil && wire.SendBackMaySucceed(why.Code, why.Remark) {
		pr.consume.SendBackFailed(r.failed)
	}
	pr.env.Reject(r.session, &r.frame, why.Code, why.Remark)
}

func (r *sendBack) notFound() *replog.Refusal {
	return &replog.Refusal{Code: wire.CodeSystemError, Remark: fmt.Sprintf("look message by offset failed, %d", r.header.Offset)}
}

// store appends the copy of record and queues the answer.
func (r *sendBack) store(pr *Service, now node.Now, record []byte) {
	original, reason := storage.DecodeRecord(record)
	// The client has named the offset, and must learn nothing of a record that it may not read.
	noRecord := reason != "" || original.Verify(ha.LogOffset(r.header.Offset), storage.PropCRCPresent) != ""
	noMessage := noRecord || !consumable(string(original.Topic)) || original.Overruns()
	if noMessage || !acl.MayRead(&r.frame, string(original.Topic)) {
		r.refuse(pr, r.notFound())
		return
	}
	if b := r.failed; b != nil {
		b.Topic, b.Queue, b.QueueOffset = string(original.Topic), original.QueueID, original.QueueOffset
	}
	if why := pr.log.Admit(now); why != nil {
		r.refuse(pr, why)
		return
	}
	copied, _ := pr.earlierCopy(now, r.failed)
	if _, repeat := pr.repeats.Find(r.mark, ""); repeat || copied {
		r.await(pr, pr.log.End())
		return
	}
	retries := min(original.ReconsumeTimes, math.MaxInt32-1) + 1
	if r.replays() {
		retries = 0
		if string(original.Topic) != names.DLQPrefix+r.header.Group || pr.metadata.State().Deleted(&original) {
			r.refuse(pr, &replog.Refusal{Code: wire.CodeInvalidParameter, Remark: "the message is no dead letter of group " + names.QuoteShort(r.header.Group)})
			return
		}
		origin, popped := storage.Property(original.Properties, wire.PropPopOrigin)
		if popped && r.replayPopped(pr, now, string(origin)) {
			return
		}
	}
	target, why := r.target(pr, original.ReconsumeTimes)
	if why != nil {
		r.refuse(pr, why)
		return
	}
	topic, queue := target.config.TopicName, int32(original.QueueOffset%int64(target.config.WriteQueueNums))
	again, err := storage.PrepareRecord(nil, &storage.Draft{
		Topic: topic, QueueID: queue, Flag: original.Flag, SysFlag: original.SysFlag &^ storage.FlagTransactionMask,
		BornMillis: original.BornMillis, BornHost: original.BornHost(), StoreHost: pr.env.StoreHost,
		ReconsumeTimes: retries, Body: original.Body, Properties: retryProperties(r.mark.Append(nil), &original),
		PropCRC: pr.o.EnabledAppendPropCRC, MaxRecord: pr.o.MaxRecordBytes(),
	})
	if err != nil {
		r.refuse(pr, &replog.Refusal{Code: wire.CodeMessageIllegal, Remark: err.Error()})
		return
	}
	tag := storage.TagHash(original.Tag())
	pr.metadata.WishGroup(r.header.Group)
	if target.create {
		pr.metadata.CreateTopics(now, target.config)
	}
	var at commitlog.Placed
	if p := (commitlog.Placement{Topic: topic, Queue: queue, Record: again, Tag: tag}); r.replays() {
		at = pr.log.Append(now, p)
	} else if at, why = pr.appendRetry(now, p, int64(r.header.DelayLevel), int64(original.ReconsumeTimes)); why != nil {
		r.refuse(pr, why)
		return
	}
	r.count(pr, &original, topic, len(again.Bytes))
	if r.failed != nil {
		pr.noteCopy(now, r.failed, at.End)
	}
	r.await(pr, at.End)
}

func (r *sendBack) await(pr *Service, end ha.LogOffset) {
	if r.frame.Head.Oneway() {
		return
	}
	head := &r.frame.Head
	w := replog.Waiter{End: end, Session: r.session, Opaque: head.Opaque, Kind: replog.WaitResult, Epoch: pr.log.CurrentEpoch(), Sealed: head.Sealed}
	if r.ignoresErrors() {
		w.Kind = replog.WaitSuccess
	}
	w.SendBack = r.failed
	pr.log.Await(w)
}

func (r *sendBack) count(pr *Service, original *storage.Record, topic string, size int) {
	pr.count(topic, 1, size)
	_, retry := names.RetryGroup(topic)
	kind := traffic.Normal
	if retry && !r.replays() {
		kind = traffic.Delay
	}
	pr.env.Totals.Add(traffic.Series{Subject: traffic.In, Topic: topic, Type: kind}, 1, int64(size))
	if origin, _ := storage.Property(original.Properties, propRetryTopic); !r.replays() {
		pr.countSendBack(cmp.Or(string(origin), string(original.Topic)), r.header.Group, !retry)
	}
}

// target is the topic for a message that has been retried so often. A group without
// retry queues gets a dead letter, where RocketMQ would drop the message.
func (r *sendBack) target(pr *Service, retries int32) (t sendTarget, why *replog.Refusal) {
	h := &r.header
	group, ok := pr.metadata.Group(h.Group)
	if !ok {
		return t, &replog.Refusal{Code: wire.CodeGroupNotExist, Remark: "subscription group not exist, " + names.QuoteShort(h.Group)}
	}
	limit := group.RetryMaxTimes
	if h.MaxReconsumeTimes != nil {
		limit = *h.MaxReconsumeTimes
	}
	name, queues := names.RetryPrefix+h.Group, group.RetryQueueNums
	if r.replays() {
		queues = max(queues, 1)
	} else if retries >= limit || h.DelayLevel < 0 || queues <= 0 {
		name, queues = names.DLQPrefix+h.Group, 1
	}
	if t.config, ok = pr.metadata.Topic(name); !ok {
		t = sendTarget{config: metadata.NewTopic(name, queues, wire.PermRead|wire.PermWrite), create: true}
	}
	switch {
	case pr.o.BrokerPermission&wire.PermWrite == 0:
		return t, &replog.Refusal{Code: wire.CodeNoPermission, Remark: "the broker[" + pr.env.StoreAddress() + "] sending message is forbidden"}
	case t.config.Perm&wire.PermWrite == 0 || t.config.WriteQueueNums <= 0:
		return t, &replog.Refusal{Code: wire.CodeNoPermission, Remark: "the topic[" + name + "] sending message is forbidden"}
	case t.create && len(pr.metadata.State().Topics) >= pr.o.MaxTopics:
		return t, &replog.Refusal{Code: wire.CodeTopicNotExist, Remark: fmt.Sprintf("topic[%s] not exist, and this broker already has %d topics (maxTopics)", name, pr.o.MaxTopics)}
	}
	return t, nil
}

// retryProperties appends the properties of the copy: the original's, with the topic and id
// that the message had at first.
func retryProperties(out []byte, original *storage.Record) []byte {
	for rest := original.Properties; len(rest) > 0; {
		name, value, next, good := storage.NextProperty(rest)
		rest = next
		switch string(name) {
		case storage.PropCRC, storage.PropDelay, dedup.Property, wire.PropPopOrigin:
			continue // they are true only of the original's record
		}
		if good {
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
func statesRetryLimit(f *wire.Frame) bool {
	ext := f.ExtFields()
	_, long := ext.Get("maxReconsumeTimes")
	_, short := ext.Get("l")
	return (long || short) && !wire.ClientOf(&f.Head).WritesZeroRetryLimit
}

// consumable reports whether consumers may have a message of the topic.
func consumable(topic string) bool {
	return !names.SendForbidden(topic) || topic == names.TransCheckTopic
}
