package model

import (
	"bytes"
	"cmp"
	"crypto/md5"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"lockstep/node/wire"
	"lockstep/node/wire/compression"
	"lockstep/storage"
)

func propertiesOf(text []byte) map[string]string {
	all := map[string]string{}
	for len(text) > 0 {
		name, value, rest, good := storage.NextProperty(text)
		if text = rest; good {
			all[string(name)] = string(value)
		}
	}
	return all
}

// isPlain reports a message that no check of a proxy can refuse.
func (x *Exchange) isPlain(m *pb.Message) bool {
	p, o := m.GetSystemProperties(), x.proxy.o
	texts := slices.Concat([]string{p.GetMessageId(), cmp.Or(p.GetTag(), "-"), cmp.Or(p.GetMessageGroup(), "-"), cmp.Or(p.GetBornHost(), "-")}, p.GetKeys())
	odd := func(s string) bool {
		return strings.TrimSpace(s) == "" || strings.Contains(s, "|") || strings.ContainsFunc(s, unicode.IsControl)
	}
	_, reserved := m.GetUserProperties()[storage.PropTags]
	limited := o.MaxMessageSize < 1<<20 || o.MaxUserPropertySize < 1<<10 || o.UserPropertyMaxNum < 16 || o.MaxMessageGroupSize < 32 || o.MaxDelay < 24*time.Hour
	takesAll := !slices.ContainsFunc(x.proxy.typesOf(m.GetTopic().GetName()), func(types []pb.MessageType) bool { return !slices.Contains(types, typeOfSend(p)) })
	writable := !slices.ContainsFunc(x.proxy.routes[m.GetTopic().GetName()], func(q wire.QueueData) bool { return writableQueues([]wire.QueueData{q}) == "" })
	return len(bodyOfSend(m)) > 0 && !slices.ContainsFunc(texts, odd) && !reserved && p.GetDeliveryTimestamp().GetSeconds() >= 0 && !limited && takesAll && writable &&
		x.truth.Unscripted
}

func typeOfSend(p *pb.SystemProperties) pb.MessageType {
	switch {
	case p.GetMessageType() == pb.MessageType_TRANSACTION:
		return pb.MessageType_TRANSACTION
	case p.GetDeliveryTimestamp() != nil:
		return pb.MessageType_DELAY
	case p.GetMessageGroup() != "":
		return pb.MessageType_FIFO
	}
	return pb.MessageType_NORMAL
}

// bodyOfSend is nil if it does not inflate.
func bodyOfSend(m *pb.Message) []byte {
	if m.GetSystemProperties().GetBodyEncoding() != pb.Encoding_GZIP {
		return m.GetBody()
	}
	for _, kind := range []compression.Kind{compression.Gzip, compression.Zlib} {
		if body, err := compression.Inflate(kind, m.GetBody(), wire.MaxBodyBytes); err == nil {
			return body
		}
	}
	return nil
}

// sendsOf lists the remoting sends that have carried a message, and demands that each has all of it.
func (x *Exchange) sendsOf(m *pb.Message) []*errand {
	p := m.GetSystemProperties()
	want := map[string]string{"UNIQ_KEY": p.GetMessageId(), storage.PropTags: p.GetTag(), storage.PropKeys: strings.Join(p.GetKeys(), " "),
		"__SHARDINGKEY": p.GetMessageGroup(), "__BORNHOST": p.GetBornHost(), "TRACE_CONTEXT": p.GetTraceContext(), "TIMER_DELIVER_MS": "", "TRAN_MSG": ""}
	maps.Copy(want, m.GetUserProperties())
	if at := p.GetDeliveryTimestamp(); at != nil {
		want["TIMER_DELIVER_MS"] = strconv.FormatInt(at.AsTime().UnixMilli(), 10)
	}
	half := typeOfSend(p) == pb.MessageType_TRANSACTION
	if half {
		want["TRAN_MSG"] = "true"
	}
	return x.errandsOf(wire.ReqSendMessageV2, func(e *errand) bool {
		h, _ := e.request.SendRequest() // the proxy has written it
		if id, _ := storage.Property([]byte(h.Properties), "UNIQ_KEY"); string(id) != p.GetMessageId() || h.Topic != m.GetTopic().GetName() {
			return false
		}
		sent := propertiesOf([]byte(h.Properties))
		for _, name := range sortedKeys(want) {
			Is(x, "the property "+name+" that it has sent on", sent[name], want[name])
		}
		Is(x, "whether it has sent on a half message", h.SysFlag&storage.FlagTransactionMask == storage.FlagPrepared, half)
		Is(x, "whether it has sent on the same body", bytes.Equal(e.request.Body, bodyOfSend(m)), true)
		if p.GetBornTimestamp() != nil {
			Is(x, "the time of birth that it has sent on", h.BornTimestamp, p.GetBornTimestamp().AsTime().UnixMilli())
		}
		return true
	})
}

func allowsCallSend(x *Exchange, r *pb.SendMessageRequest, got *pb.SendMessageResponse) {
	messages, entries := r.GetMessages(), got.GetEntries()
	if len(entries) == 0 {
		g := grounds{refusal: pb.Code_MESSAGE_CORRUPTED, mistaken: slices.ContainsFunc(messages, func(m *pb.Message) bool { return !x.isPlain(m) })}
		if len(messages) > 0 {
			g.refusal, g.errands = illegalName(nameOf(messages[0].GetTopic()), nil), x.sendsOf(messages[0])
		}
		if x.ok(got.GetStatus(), g) {
			x.Wrong("it has no entry")
		}
		return
	}
	if !sumsUp(x, got.GetStatus(), entries, len(messages)) {
		return
	}
	for i, m := range messages {
		sends, p := x.sendsOf(m), m.GetSystemProperties()
		want := &pb.SendResultEntry{Status: entries[i].GetStatus(), MessageId: p.GetMessageId()}
		if x.ok(entries[i].GetStatus(), grounds{errands: sends}) {
			for _, e := range slices.DeleteFunc(sends, func(e *errand) bool { return !e.succeeded() }) {
				h, _ := e.answer.SendResponse() // the broker's row has judged it
				want.Offset, want.RecallHandle, want.TransactionId = h.QueueOffset, h.RecallHandle, p.GetMessageId()
				if id, _ := wire.ParseOffsetMessageID(h.MsgID); typeOfSend(p) == pb.MessageType_TRANSACTION {
					want.TransactionId = transactionID(e.group, h.QueueOffset, id.Offset)
				}
				if proto.Equal(entries[i], want) {
					x.keepsQueue(m, e)
					break
				}
			}
		}
		x.equals(entries[i], want)
	}
}

// keepsQueue demands one queue for a message group, at every proxy, as long as the topic has only ever had one route there.
func (x *Exchange) keepsQueue(m *pb.Message, sent *errand) {
	topic, group := m.GetTopic().GetName(), m.GetSystemProperties().GetMessageGroup()
	if routes := x.proxy.routes[topic]; group != "" && len(routes) == 1 {
		h, _ := sent.request.SendRequest()
		key := fmt.Sprint(topic, " ", group, routes)
		if _, known := x.keyQueues[key]; !known {
			x.keyQueues[key] = h.QueueID
		}
		Is(x, "the queue of the message group", h.QueueID, x.keyQueues[key])
	}
}

// sumsUp demands an entry for each one of the request, and a status that they all share or that says that they differ.
func sumsUp[E interface{ GetStatus() *pb.Status }](x *Exchange, status *pb.Status, entries []E, asked int) bool {
	Is(x, "the number of entries", len(entries), asked)
	want := entries[0].GetStatus().GetCode()
	if slices.ContainsFunc(entries, func(e E) bool { return e.GetStatus().GetCode() != want }) {
		want = pb.Code_MULTIPLE_RESULTS
	}
	Is(x, "the status", status.GetCode(), want)
	return x.problem == ""
}

func transactionID(group string, half, at int64) string {
	return fmt.Sprintf("%d-%d-%s", half, at, group)
}

func allowsCallEndTransaction(x *Exchange, r *pb.EndTransactionRequest, got *pb.EndTransactionResponse) {
	decision := map[pb.TransactionResolution]int32{pb.TransactionResolution_COMMIT: wire.TransactionCommit, pb.TransactionResolution_ROLLBACK: wire.TransactionRollback}
	x.ok(got.GetStatus(), grounds{refusal: illegalName(nameOf(r.GetTopic()), nil), badArgument: badIf(strings.Count(r.GetTransactionId(), "-") < 2, pb.Code_INVALID_TRANSACTION_ID),
		errands: x.errandsOf(wire.ReqEndTransaction, func(e *errand) bool {
			var h wire.EndTransactionRequest
			return e.request.Header(&h) == nil && transactionID(e.group, h.TranStateTableOffset, h.CommitLogOffset) == r.GetTransactionId() &&
				h.CommitOrRollback == decision[r.GetResolution()]
		})})
}

func allowsCallRecall(x *Exchange, r *pb.RecallMessageRequest, got *pb.RecallMessageResponse) {
	errands, ids := x.errandsOf(wire.ReqRecallMessage, about("recallHandle", r.GetRecallHandle())), []string{""}
	if x.ok(got.GetStatus(), grounds{refusal: illegalName(nameOf(r.GetTopic()), nil), badArgument: badIf(r.GetRecallHandle() == "", pb.Code_BAD_REQUEST), errands: errands}) {
		ids = nil
		for _, e := range errands {
			if id, has := e.answer.Head.Ext.Get("msgId"); has {
				ids = append(ids, id)
			}
		}
	}
	OneOf(x, "the message id", got.GetMessageId(), ids...)
}

// messageOf is a record as gRPC clients get it. The answer gives only the properties that servers add for themselves.
func messageOf(r *storage.Record, group string, got *pb.Message) *pb.Message {
	props, body := propertiesOf(r.Properties), r.Body
	if r.SysFlag&storage.FlagCompressed != 0 { // it was inflated, or else is labelled
		body = got.GetBody()
	}
	take := func(name string) *string {
		value, has := props[name]
		delete(props, name)
		if !has {
			return nil
		}
		return &value
	}
	text := func(name string) string { return *cmp.Or(take(name), new("")) }
	p := &pb.SystemProperties{Tag: take(storage.PropTags), Keys: strings.Fields(text(storage.PropKeys)), MessageId: cmp.Or(text("UNIQ_KEY"), r.MessageID()),
		BodyDigest: &pb.Digest{Type: pb.DigestType_MD5, Checksum: fmt.Sprintf("%X", md5.Sum(body))}, BodyEncoding: pb.Encoding_IDENTITY, MessageType: pb.MessageType_NORMAL,
		BornTimestamp: timestamp(r.BornMillis), BornHost: cmp.Or(text("__BORNHOST"), r.BornHost().String()), StoreTimestamp: timestamp(r.StoreMillis),
		StoreHost: r.StoreHost().String(), QueueId: r.QueueID, QueueOffset: new(r.QueueOffset), DeliveryAttempt: new(r.ReconsumeTimes + 1), TraceContext: take("TRACE_CONTEXT")}
	if key, has := props["__SHARDINGKEY"]; has {
		p.MessageGroup, p.MessageType = &key, pb.MessageType_FIFO
	}
	if at := take("TIMER_DELIVER_MS"); at != nil {
		p.DeliveryTimestamp, p.MessageType = timestamp(number(*at)), pb.MessageType_DELAY
	}
	if text("TIMER_DELAY_SEC")+text("TIMER_DELAY_MS")+text(storage.PropDelay) != "" {
		p.MessageType = pb.MessageType_DELAY
	}
	if r.SysFlag&storage.FlagTransactionMask != 0 {
		p.MessageType = pb.MessageType_TRANSACTION
	}
	if half := take("TRAN_PREPARED_QUEUE_OFFSET"); half != nil && r.SysFlag&storage.FlagTransactionMask == storage.FlagCommit {
		props["__transactionId__"] = transactionID(group, number(*half), r.PreparedOffset)
	}
	if origin := take("RETRY_TOPIC"); origin != nil && bytes.HasPrefix(r.Topic, []byte(wire.DLQPrefix)) {
		p.DeadLetterQueue = &pb.DeadLetterQueue{Topic: *origin, MessageId: p.GetMessageId()}
	}
	maps.DeleteFunc(props, func(name, _ string) bool { // RocketMQ's own names have no small letters
		_, shown := got.GetUserProperties()[name]
		return !shown && name == strings.ToUpper(name) && name != "__SHARDINGKEY"
	})
	return &pb.Message{Topic: &pb.Resource{Name: string(r.Topic)}, UserProperties: props, SystemProperties: p, Body: body}
}

func timestamp(millis int64) *timestamppb.Timestamp {
	return timestamppb.New(time.UnixMilli(max(millis, 0)))
}

// recordsIn splits the body of a broker's frame.
func recordsIn(body []byte) (all []storage.Record) {
	for len(body) >= storage.MinRecord {
		r, fault := storage.DecodeRecord(body[:min(int(binary.BigEndian.Uint32(body)), len(body))])
		if fault != "" {
			break
		}
		all, body = append(all, r), body[r.Size():]
	}
	return all
}

// allowsCheck demands a half message that a broker has just asked about.
func (x *Exchange) allowsCheck(got *pb.RecoverOrphanedTransactionCommand) {
	want := &pb.RecoverOrphanedTransactionCommand{}
	for _, e := range x.proxy.checks {
		for _, r := range recordsIn(e.request.Body) {
			want.Message = messageOf(&r, e.group, got.GetMessage())
			want.Message.SystemProperties.MessageType = pb.MessageType_TRANSACTION
			want.TransactionId = transactionID(e.group, number(e.field("tranStateTableOffset")), number(e.field("commitLogOffset")))
		}
		if proto.Equal(got, want) {
			return
		}
	}
	x.equals(got, want)
}

const (
	longestPoll    = 20 * time.Second
	leastInvisible = 10 * time.Second
	mostInvisible  = 12 * time.Hour
	// retryMark begins the handle of a message that lies in its group's retry topic.
	retryMark = "retry "
)

// popsFor lists the pops that ask what a receive asks.
func (x *Exchange) popsFor(r *pb.ReceiveMessageRequest) []*errand {
	invisible, filter := r.GetInvisibleDuration().AsDuration(), r.GetFilterExpression()
	if r.GetAutoRenew() {
		invisible = time.Minute
	}
	return x.errandsOf(wire.ReqPop, func(e *errand) bool {
		h, err := e.request.PopRequest()
		return err == nil && h.ConsumerGroup == r.GetGroup().GetName() && h.Topic == r.GetMessageQueue().GetTopic().GetName() &&
			h.MaxMsgNums == min(r.GetBatchSize(), wire.MaxPopMessages) && h.InvisibleTime == invisible.Milliseconds() && (h.Owner != "") == r.GetAutoRenew() &&
			e.field("attemptId") == r.GetAttemptId() && h.InitMode == wire.PopFromLast && h.QueueID == wire.AllQueues &&
			(h.ExpType == wire.ExpressionSQL92) == (filter.GetType() == pb.FilterType_SQL) && strings.TrimSpace(h.Exp) == cmp.Or(strings.TrimSpace(filter.GetExpression()), "*")
	})
}

// leaves reports that a client's goodbye was under way during the exchange. A proxy may carry it out after a later receive has arrived.
func (x *Exchange) leaves(client string) bool {
	said, ever := x.proxy.goodbyes[client]
	return ever && said >= x.Asked || slices.ContainsFunc(x.open, func(o *Exchange) bool { return o.isGoodbye() && o.Request.Call().ClientID == client })
}

func (x *Exchange) isGoodbye() bool {
	return x.Request.IsCall() && x.Request.Call().Method == wire.MethodTerminate
}

// noteGoodbye follows the arrival of a call, and its answer.
func (x *Exchange) noteGoodbye() {
	if x.isGoodbye() {
		x.proxy.goodbyes[x.Request.Call().ClientID] = max(x.Asked, x.Answered)
	}
}

func allowsReceive(x *Exchange, r *pb.ReceiveMessageRequest, got []*pb.ReceiveMessageResponse) {
	if len(got) == 0 {
		x.Wrong("it has no status")
		return
	}
	pops, invisible := x.popsFor(r), r.GetInvisibleDuration().AsDuration()
	g := grounds{refusal: illegalName(nameOf(r.GetMessageQueue().GetTopic()), nameOf(r.GetGroup())), errands: pops,
		badArgument: cmp.Or(badIf(!r.GetAutoRenew() && (invisible < leastInvisible || invisible > mostInvisible), pb.Code_ILLEGAL_INVISIBLE_TIME),
			badIf(r.GetBatchSize() < 1, pb.Code_BAD_REQUEST))}
	waited := time.Duration(x.Answered - x.Asked)
	poll := min(r.GetLongPollingTimeout().AsDuration(), longestPoll, cmp.Or(x.Request.Call().Timeout, time.Hour)/2) * 9 / 10
	polled := waited >= poll && waited > 0
	endsEarly := !x.Calm(x.name, x.Asked) || x.leaves(x.Request.Call().ClientID)
	nothing := got[0].GetStatus().GetCode() == pb.Code_MESSAGE_NOT_FOUND
	askedToWait := slices.ContainsFunc(pops, func(e *errand) bool { // a broker may end the poll early
		return time.Duration(number(e.field("pollTime")))*time.Millisecond+waited >= poll
	})
	if nothing && !polled && !askedToWait && !endsEarly && !x.outage() {
		x.Wrong("it has waited only %v", waited)
	}
	if nothing && (polled && (len(pops) == 0 || x.outage()) || endsEarly) || !x.ok(got[0].GetStatus(), g) {
		Is(x, "the number of parts", len(got), 1)
		return
	}
	last := got[len(got)-1].GetDeliveryTimestamp()
	if len(got) < 3 || last == nil {
		x.Wrong("allowed are a status, messages and a time")
		return
	}
	Is(x, "the time of the delivery", last.AsTime().UnixMilli(), x.world.Clock(x.name).Wall)
	var want []*pb.ReceiveMessageResponse
	parts := got[1 : len(got)-1]
	for _, e := range slices.DeleteFunc(pops, func(e *errand) bool { return !e.succeeded() }) {
		if want = deliveryOf(r, e, parts); slices.EqualFunc(parts, want, func(a, b *pb.ReceiveMessageResponse) bool { return proto.Equal(a, b) }) {
			return
		}
	}
	Is(x, "the number of messages", len(parts), len(want))
	for i := range min(len(parts), len(want)) {
		x.equals(parts[i], want[i])
	}
}

// deliveryOf has the messages of a pop. Large ones may be given back.
func deliveryOf(r *pb.ReceiveMessageRequest, pop *errand, got []*pb.ReceiveMessageResponse) (all []*pb.ReceiveMessageResponse) {
	const large = 1 << 20
	var h wire.PopResponse
	_ = pop.answer.Header(&h) // the broker's row has judged it
	for i, record := range recordsIn(pop.answer.Body) {
		if i >= len(got) && (len(pop.answer.Body) > large || record.SysFlag&storage.FlagCompressed != 0) {
			break
		}
		m := messageOf(&record, pop.group, got[min(i, len(got)-1)].GetMessage())
		handle, topic := h.Handle(pop.group, record.QueueID, record.QueueOffset).String(), r.GetMessageQueue().GetTopic().GetName()
		if m.Topic.Name != topic {
			handle, m.Topic.Name = retryMark+handle, topic
		}
		m.SystemProperties.ReceiptHandle, m.SystemProperties.InvisibleDuration = &handle, millis(h.InvisibleTime)
		all = append(all, &pb.ReceiveMessageResponse{Content: &pb.ReceiveMessageResponse_Message{Message: m}})
	}
	return all
}

// receipt returns the grounds of a call about one delivery.
func (x *Exchange) receipt(code int32, group, topic *pb.Resource, handle string, matches func(*errand) bool) grounds {
	stored := topic.GetName()
	handle, retried := strings.CutPrefix(handle, retryMark)
	if retried {
		stored = wire.RetryPrefix + group.GetName()
	}
	h, err := wire.ParsePopHandle(handle)
	g := grounds{refusal: illegalName(nameOf(topic), nameOf(group))}
	if err != nil {
		g.refusal = cmp.Or(g.refusal, pb.Code_INVALID_RECEIPT_HANDLE)
	}
	g.errands = x.errandsOf(code, func(e *errand) bool {
		return e.field("extraInfo") == h.String() && e.field("topic") == stored && e.field("consumerGroup") == group.GetName() && e.group == h.BrokerName &&
			number(e.field("offset")) == h.Offset && number(e.field("queueId")) == int64(h.QueueID) && (matches == nil || matches(e))
	})
	return g
}

func allowsCallAck(x *Exchange, r *pb.AckMessageRequest, got *pb.AckMessageResponse) {
	if len(got.GetEntries()) == 0 {
		g := grounds{refusal: pb.Code_BAD_REQUEST}
		for _, asked := range r.GetEntries() {
			g = x.receipt(wire.ReqAck, r.GetGroup(), r.GetTopic(), asked.GetReceiptHandle(), nil)
		}
		if x.ok(got.GetStatus(), g) {
			x.Wrong("it has no entry")
		}
		return
	}
	if !sumsUp(x, got.GetStatus(), got.GetEntries(), len(r.GetEntries())) {
		return
	}
	for i, asked := range r.GetEntries() {
		e := got.GetEntries()[i]
		x.ok(e.GetStatus(), x.receipt(wire.ReqAck, r.GetGroup(), r.GetTopic(), asked.GetReceiptHandle(), nil))
		x.equals(e, &pb.AckMessageResultEntry{MessageId: asked.GetMessageId(), ReceiptHandle: asked.GetReceiptHandle(), Status: e.GetStatus()})
	}
}

// allowsCallChange demands the old handle in a refusal, because clients take the answer's in any case.
func allowsCallChange(x *Exchange, r *pb.ChangeInvisibleDurationRequest, got *pb.ChangeInvisibleDurationResponse) {
	invisible, handles := r.GetInvisibleDuration().AsDuration(), []string{r.GetReceiptHandle()}
	g := x.receipt(wire.ReqChangeInvisible, r.GetGroup(), r.GetTopic(), r.GetReceiptHandle(), func(e *errand) bool {
		return number(e.field("invisibleTime")) == invisible.Milliseconds() && (e.field("suspend") == "true") == r.GetSuspend()
	})
	g.badArgument = badIf(invisible < 0 || invisible > mostInvisible, pb.Code_ILLEGAL_INVISIBLE_TIME)
	if x.ok(got.GetStatus(), g) {
		handles = nil
		old, _ := strings.CutPrefix(r.GetReceiptHandle(), retryMark)
		for _, e := range g.errands {
			var changed wire.ChangeInvisibleResponse
			if h, _ := wire.ParsePopHandle(old); e.succeeded() && e.answer.Header(&changed) == nil {
				h.PopTime, h.InvisibleTime, h.Token = changed.PopTime, changed.InvisibleTime, changed.Token
				handles = append(handles, strings.TrimSuffix(r.GetReceiptHandle(), old)+h.String())
			}
		}
	}
	OneOf(x, "the handle", got.GetReceiptHandle(), handles...)
}

// allowsCallDeadLetter demands a success for a stale handle, because push consumers repeat the call for ever.
func allowsCallDeadLetter(x *Exchange, r *pb.ForwardMessageToDeadLetterQueueRequest, got *pb.ForwardMessageToDeadLetterQueueResponse) {
	g := x.receipt(wire.ReqDeadLetter, r.GetGroup(), r.GetTopic(), r.GetReceiptHandle(), nil)
	stale := func(e *errand) bool { return e.answer.Head.Code == wire.CodeNoMessage }
	g.optional = slices.ContainsFunc(g.errands, stale)
	g.errands = slices.DeleteFunc(g.errands, stale)
	x.ok(got.GetStatus(), g)
}
