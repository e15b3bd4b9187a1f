package messaging

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/types/known/timestamppb"

	"lockstep/node/wire"
	"lockstep/node/wire/compression"
	"lockstep/storage"
)

// maxMessageID is in bytes.
const maxMessageID = 255

// The properties that stand for gRPC's system properties.
const (
	propID            = "UNIQ_KEY"
	propMessageGroup  = "__SHARDINGKEY"
	propDeliverAt     = "TIMER_DELIVER_MS"
	propBornHost      = "__BORNHOST"
	propBornAt        = "BORN_TIMESTAMP"
	propTrace         = "TRACE_CONTEXT"
	propTransaction   = "TRAN_MSG"
	propTransactionID = "__transactionId__"
	propHalfSeq       = "TRAN_PREPARED_QUEUE_OFFSET"
	propProducer      = "PGROUP"
	propImmunity      = "CHECK_IMMUNITY_TIME_IN_SECONDS"
	propOriginTopic   = "RETRY_TOPIC"
	propOriginID      = "ORIGIN_MESSAGE_ID"
)

// systemProperty reports a name that servers or clients act on. Users cannot set it.
func systemProperty(name string) bool {
	switch name {
	case propID, propMessageGroup, propDeliverAt, propBornHost, propBornAt, propTrace, propTransaction, propProducer, propImmunity, propOriginTopic, propOriginID,
		wire.PropPopOrigin, storage.PropTags, storage.PropKeys, storage.PropDelay, storage.PropCRC, "WAIT", "CLUSTER", "MSG_REGION", "TRACE_ON", "__SEND", "POP_CK", "POP_CK_OFFSET", "1ST_POP_TIME",
		"REAL_TOPIC", "REAL_QID", "MIN_OFFSET", "MAX_OFFSET", "BUYER_ID", "TRANSFER_FLAG", "CORRECTION_FLAG", "MQ2_FLAG", "RECONSUME_TIME", "MAX_RECONSUME_TIMES",
		"CONSUME_START_TIME", "INSTANCE_ID", "CORRELATION_ID", "REPLY_TO_CLIENT", "TTL", "ARRIVE_TIME", "PUSH_REPLY_TIME", "MSG_TYPE", "DUP_INFO", "EXTEND_UNIQ_INFO",
		"TIMER_DELAY_SEC", "TIMER_DELAY_MS", "TIMER_DELAY_LEVEL", "TIMER_OUT_MS", "TIMER_ENQUEUE_MS", "TIMER_DEQUEUE_MS", "TIMER_ROLL_TIMES", "TIMER_ROLL_LABEL", "TIMER_DEL_UNIQKEY",
		propTransactionID, "TRANSACTION_CHECK_TIMES", propHalfSeq, "TRANS_OFFSET", "DLQ_ORIGIN_TOPIC", "DLQ_ORIGIN_MESSAGE_ID",
		"INNER_MULTI_DISPATCH", "INNER_MULTI_QUEUE_OFFSET", "INNER_NUM", "INNER_BASE", "__STARTDELIVERTIME", "__LITE_TOPIC", "_SYS_MSG_PRIORITY_":
		return true
	}
	return false
}

// draft is a checked message in the form of a remoting send.
type draft struct {
	topic, id, group string
	kind             pb.MessageType
	properties       string
	sysFlag          int32
	bornAt           int64 // 0: not given
	deliverAt        int64
	body             []byte
}

// draftsOf refuses all messages of a request if one is wrong.
func (c *Checks) draftsOf(messages []*pb.Message) ([]draft, *pb.Status) {
	if len(messages) == 0 {
		return nil, status(pb.Code_MESSAGE_CORRUPTED, "the request has no message")
	}
	drafts, size := make([]draft, len(messages)), 0
	for i, m := range messages {
		if fault := cmp.Or(checkTopic(m.GetTopic().GetName()), c.checkBody(m), c.checkSystemProperties(m.GetSystemProperties())); fault != nil {
			return nil, fault
		}
		if fault := drafts[i].fill(m, c); fault != nil {
			return nil, fault
		}
		size += len(drafts[i].body)
		if size > c.sendBytes() {
			return nil, status(pb.Code_PAYLOAD_TOO_LARGE, "the inflated bodies exceed %d bytes: send fewer messages at a time", c.sendBytes())
		}
		if d := &drafts[i]; d.topic != drafts[0].topic || d.group != drafts[0].group {
			return nil, status(pb.Code_MESSAGE_CORRUPTED, "the messages of one request must have the same topic and message group")
		}
	}
	return drafts, nil
}

func (c *Checks) checkBody(m *pb.Message) *pb.Status {
	switch n := len(m.GetBody()); {
	case n == 0:
		return status(pb.Code_MESSAGE_BODY_EMPTY, "the message has no body")
	case n > c.Body:
		return status(pb.Code_MESSAGE_BODY_TOO_LARGE, "a body of %d bytes exceeds the limit of %d: raise maxMessageSize on the proxy and "+
			"the brokers, up to %d, or compress or split the body", n, c.Body, wire.MaxBodyBytes)
	}
	return nil
}

func hasControl(s string) bool { return strings.ContainsFunc(s, unicode.IsControl) }

// unfit reports a text that is blank or has a control character.
func unfit(s string) bool { return strings.TrimSpace(s) == "" || hasControl(s) }

func (c *Checks) checkSystemProperties(p *pb.SystemProperties) *pb.Status {
	tag, group := p.GetTag(), p.GetMessageGroup()
	switch {
	case unfit(p.GetMessageId()) || len(p.GetMessageId()) > maxMessageID:
		return status(pb.Code_ILLEGAL_MESSAGE_ID, "a message needs an id of up to %d bytes without control characters", maxMessageID)
	case p.GetLiteTopic() != "" || p.GetMessageType() == pb.MessageType_LITE:
		return noLiteTopics
	case p.Priority != nil || p.GetMessageType() == pb.MessageType_PRIORITY:
		return noPriorities
	case tag != "" && (unfit(tag) || strings.Contains(tag, "|")):
		return status(pb.Code_ILLEGAL_MESSAGE_TAG, "the tag %.80q is blank, or has | or a control character", tag)
	case slices.ContainsFunc(p.GetKeys(), unfit):
		return status(pb.Code_ILLEGAL_MESSAGE_KEY, "a key is blank or has a control character")
	case group != "" && (unfit(group) || len(group) > c.MessageGroup):
		return status(pb.Code_ILLEGAL_MESSAGE_GROUP, "the message group %.80q is blank, has a control character or exceeds %d bytes", group, c.MessageGroup)
	case p.GetDeliveryTimestamp() != nil && (!p.GetDeliveryTimestamp().IsValid() || millisOf(p.GetDeliveryTimestamp()) < 0):
		return status(pb.Code_ILLEGAL_DELIVERY_TIME, "the delivery timestamp is no time since 1970")
	case hasControl(p.GetBornHost()) || hasControl(p.GetTraceContext()):
		return status(pb.Code_BAD_REQUEST, "the born host or the trace context has a control character")
	}
	return nil
}

func millisOf(t *timestamppb.Timestamp) int64 {
	return t.GetSeconds()*1000 + int64(t.GetNanos())/1_000_000
}

func (d *draft) fill(m *pb.Message, c *Checks) *pb.Status {
	p := m.GetSystemProperties()
	*d = draft{topic: m.GetTopic().GetName(), id: p.GetMessageId(), group: p.GetMessageGroup(), kind: pb.MessageType_NORMAL, body: m.GetBody()}
	var room [512]byte
	props, fault := c.appendUserProperties(room[:0], m.GetUserProperties())
	if fault != nil {
		return fault
	}
	add := func(name, value string) {
		if value != "" {
			props = storage.AppendProperty(props, name, value)
		}
	}
	add(propID, d.id)
	add(storage.PropTags, p.GetTag())
	add(storage.PropKeys, strings.Join(p.GetKeys(), " "))
	add(propBornHost, p.GetBornHost())
	add(propTrace, p.GetTraceContext())
	if p.GetBornTimestamp().IsValid() {
		d.bornAt = millisOf(p.GetBornTimestamp())
		add(propBornAt, strconv.FormatInt(d.bornAt, 10))
	}
	if add(propMessageGroup, d.group); d.group != "" {
		d.kind = pb.MessageType_FIFO
	}
	if at := p.GetDeliveryTimestamp(); at != nil {
		d.kind, d.deliverAt = pb.MessageType_DELAY, millisOf(at)
		add(propDeliverAt, strconv.FormatInt(d.deliverAt, 10))
	}
	if p.GetMessageType() == pb.MessageType_TRANSACTION {
		d.kind, d.sysFlag = pb.MessageType_TRANSACTION, storage.FlagPrepared
		add(propTransaction, "true")
		add(propProducer, d.topic)
		if wait := p.GetOrphanedTransactionRecoveryDuration(); wait != nil {
			add(propImmunity, strconv.FormatInt(min(max(wait.GetSeconds(), 0), math.MaxInt32), 10))
		}
	}
	if most := c.PropertyBytes + systemPropertyBytes; len(props) > most {
		return status(pb.Code_MESSAGE_PROPERTIES_TOO_LARGE, "keys, tag and properties have %d bytes, at most %d", len(props), most)
	}
	d.properties = string(props)
	return d.inflate(p.GetBodyEncoding(), c.Body)
}

// inflate stores a gzipped body as plain bytes, because remoting has no name for gzip.
func (d *draft) inflate(encoding pb.Encoding, maxBody int) *pb.Status {
	if encoding != pb.Encoding_GZIP {
		return nil
	}
	kind := compression.Zlib // some clients say GZIP for it
	if bytes.HasPrefix(d.body, []byte{0x1f, 0x8b}) {
		kind = compression.Gzip
	}
	body, err := compression.Inflate(kind, d.body, maxBody)
	if err != nil || len(body) == 0 {
		return status(pb.Code_MESSAGE_CORRUPTED, "the body does not inflate to between 1 and %d bytes: %v", maxBody, err)
	}
	d.body = body
	return nil
}

// appendUserProperties writes them in the order of their names.
func (c *Checks) appendUserProperties(props []byte, user map[string]string) ([]byte, *pb.Status) {
	var room [8]string
	names, size := room[:0], 0
	for name, value := range user { // tidy:unordered the names are sorted below
		names, size = append(names, name), size+len(name)+len(value)
	}
	if len(names) > c.Properties || size > c.PropertyBytes {
		return nil, status(pb.Code_MESSAGE_PROPERTIES_TOO_LARGE, "%d properties of %d bytes exceed the limit of %d with %d bytes", len(names), size, c.Properties, c.PropertyBytes)
	}
	slices.Sort(names)
	for _, name := range names {
		if name == propMessageGroup || name == propTransactionID {
			continue // a consumer sees these two, and may send a message on with all its properties
		}
		if name == "" || systemProperty(name) || hasControl(name) || hasControl(user[name]) {
			return nil, status(pb.Code_ILLEGAL_MESSAGE_PROPERTY_KEY, "the property %.80q has an empty or reserved name, or a control character", name)
		}
		props = storage.AppendProperty(props, name, user[name])
	}
	return props, nil
}
