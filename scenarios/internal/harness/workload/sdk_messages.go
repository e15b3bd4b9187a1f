package workload

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"lockstep/internal/invariant"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// This file has the messages of the workload "sdk".

const sdkBody = "a body, a body, a body"

// gzipped is made once, because a compressor takes a megabyte.
var gzipped = sync.OnceValue(func() []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, err := w.Write([]byte(sdkBody))
	invariant.That(errors.Join(err, w.Close()) == nil, "a body does not compress")
	return b.Bytes()
})

// spellMessage has what must reach a consumer unchanged.
func spellMessage(m *pb.Message) string {
	p := m.GetSystemProperties()
	return fmt.Sprintf("%q tag %q keys %q group %q trace %q from %q, %q", m.GetBody(), p.GetTag(), p.GetKeys(), p.GetMessageGroup(),
		p.GetTraceContext(), p.GetBornHost(), m.GetUserProperties()["n"])
}

// message draws a message, and notes it as sent.
func (s *sdkSession) message(messageGroup string) *pb.Message {
	n := strconv.Itoa(len(s.sent))
	m := NewMessage(sdkTopic, "sdk-message-"+n)
	m.Body, m.UserProperties = []byte(sdkBody), map[string]string{"n": n}
	p := m.GetSystemProperties()
	p.Tag, p.TraceContext = new("tag"+n), new("trace"+n)
	p.Keys, p.BornHost = []string{p.GetMessageId()}, "sdk"
	p.BornTimestamp = &timestamppb.Timestamp{Seconds: 1}
	if messageGroup != "" {
		p.MessageGroup = &messageGroup
	}
	s.sent[p.GetMessageId()] = spellMessage(m)
	if s.Rnd.Chance(1, 2) {
		m.Body, p.BodyEncoding = gzipped(), pb.Encoding_GZIP
	}
	return m
}

func sendOf(messages ...*pb.Message) proto.Message { return &pb.SendMessageRequest{Messages: messages} }

// sendGroup sends two messages of one message group, which must be stored in their order.
func (s *sdkSession) sendGroup() exchange {
	group := "order-" + strconv.Itoa(s.Rnd.Intn(4))
	request := func() proto.Message { return sendOf(s.message(group), s.message(group)) }
	return calls(s, "a send to a message group", wire.MethodSendMessage, request, func(got []*pb.SendMessageResponse) outcome {
		entries := got[0].GetEntries()
		return differs(len(entries) == 2 && entries[0].GetOffset() < entries[1].GetOffset(), true)
	})
}

// sendOne sends a message that prepare has given its type, and keeps the result.
func (s *sdkSession) sendOne(about string, result *pb.SendResultEntry, prepare func(*pb.SystemProperties)) exchange {
	request := func() proto.Message {
		m := s.message("")
		prepare(m.GetSystemProperties())
		return sendOf(m)
	}
	return calls(s, about, wire.MethodSendMessage, request, func(got []*pb.SendMessageResponse) outcome {
		for _, entry := range got[0].GetEntries() {
			proto.Merge(result, entry)
		}
		return differs(len(got[0].GetEntries()), 1)
	})
}

// sendPending sends a delayed or a transactional message, which stays pending if a fault ends the dialogue. So it
// leaves those to PendingLoad where that runs, which demands that none remains.
func (s *sdkSession) sendPending() []exchange {
	if s.Setup.PendingRate > 0 || s.mayHaveFilled(s.Setup.View().Broker(setup.BrokerNode(0, 0)).MaxPendingMessages) {
		return nil
	}
	return s.countUnended(setup.Pick(s.Rnd, s.sendDelayed, s.sendTransaction)())
}

// mayHaveFilled reports that a master may rightly refuse the next pending message. A proxy can have stored each one twice.
func (l *sdkLoad) mayHaveFilled(maxPending int64) bool { return 2*l.unended >= maxPending }

// countUnended counts a message from the start of its send until the exchange that ends it has succeeded.
func (l *sdkLoad) countUnended(pair []exchange) []exchange {
	if len(pair) == 0 {
		return nil
	}
	send, end := pair[0], pair[1]
	return []exchange{
		{send.about, func(done func(outcome)) {
			l.unended++
			send.start(done)
		}},
		{end.about, func(done func(outcome)) {
			end.start(func(o outcome) {
				if o.problem == "" {
					l.unended--
				}
				done(o)
			})
		}},
	}
}

// sendDelayed sends a message for a time that no clock of the run is near, and recalls it.
func (s *sdkSession) sendDelayed() []exchange {
	const delay = 5 * time.Hour
	if s.World.Host() != "sim" { // only the simulator tells the proxy's time
		return nil
	}
	sent := &pb.SendResultEntry{}
	recall := func() proto.Message {
		return &pb.RecallMessageRequest{Topic: sdkTopicName, RecallHandle: sent.GetRecallHandle()}
	}
	return []exchange{
		s.sendOne("a delayed send", sent, func(p *pb.SystemProperties) {
			p.DeliveryTimestamp = &timestamppb.Timestamp{Seconds: (s.WallMillis(setup.ProxyNode(s.via.proxy)) + delay.Milliseconds()) / 1000}
		}),
		calls(s, "a recall", wire.MethodRecallMessage, recall, func(got []*pb.RecallMessageResponse) outcome {
			return differs(got[0].GetMessageId(), sent.GetMessageId())
		}),
	}
}

func (s *sdkSession) sendTransaction() []exchange {
	sent, resolution := &pb.SendResultEntry{}, setup.Pick(s.Rnd, pb.TransactionResolution_COMMIT, pb.TransactionResolution_ROLLBACK)
	end := func() proto.Message {
		s.cancelled[sent.GetMessageId()] = resolution == pb.TransactionResolution_ROLLBACK
		return &pb.EndTransactionRequest{Topic: sdkTopicName, MessageId: sent.GetMessageId(), TransactionId: sent.GetTransactionId(), Resolution: resolution}
	}
	return []exchange{
		s.sendOne("a half message", sent, func(p *pb.SystemProperties) {
			p.MessageType, p.OrphanedTransactionRecoveryDuration = pb.MessageType_TRANSACTION, durationpb.New(time.Second)
		}),
		s.afterCheck(calls(s, "the end of a transaction", wire.MethodEndTransaction, end, anyAnswer[*pb.EndTransactionResponse])),
	}
}

// afterCheck delays an exchange until the master has had time to check the session's transaction, if that is soon.
// The reference model judges the check as the proxy passes it on.
func (s *sdkSession) afterCheck(x exchange) exchange {
	if s.Healing || s.Setup.View().Broker(setup.BrokerNode(0, 0)).TransactionCheckInterval > briefCheckInterval {
		return x
	}
	wait := time.Second + briefCheckInterval*3/2
	return exchange{x.about, func(done func(outcome)) { s.After(wait, func() { x.start(done) }) }}
}

// consume receives at least one message, compares each with its send, and acknowledges them in one call.
func (s *sdkSession) consume() []exchange {
	ack := &pb.AckMessageRequest{Group: sdkGroupName, Topic: sdkTopicName}
	invisible := time.Duration(0)
	if s.simple {
		invisible = leastInvisible
	}
	receive := Subscriber{sdkGroup, sdkTopic}.Request(setup.GroupName(0), 8, invisible, probePoll)
	receive.MessageQueue.Id = wire.AllQueues
	receive.FilterExpression = setup.Pick(s.Rnd, nil, &pb.FilterExpression{Type: pb.FilterType_TAG, Expression: "*"})
	return []exchange{
		calls(s, "a receive", wire.MethodReceiveMessage, fixed(receive), func(parts []*pb.ReceiveMessageResponse) outcome {
			for _, part := range parts {
				if m := part.GetMessage(); m != nil {
					s.judgeMessage(m)
					p := m.GetSystemProperties()
					ack.Entries = append(ack.Entries, &pb.AckMessageEntry{MessageId: p.GetMessageId(), ReceiptHandle: p.GetReceiptHandle()})
				}
			}
			return differs(len(ack.GetEntries()) > 0, true)
		}),
		calls(s, "an acknowledgement", wire.MethodAckMessage, fixed(ack), func(got []*pb.AckMessageResponse) outcome {
			return differs(len(got[0].GetEntries()), len(ack.GetEntries()))
		}),
	}
}

// judgeMessage holds whatever faults have come.
func (l *sdkLoad) judgeMessage(m *pb.Message) {
	switch id := m.GetSystemProperties().GetMessageId(); {
	case l.sent[id] != spellMessage(m):
		l.Fail("sdk", "wrong-message", "%s arrives as %s, and was sent as %s", id, spellMessage(m), l.sent[id])
	case l.cancelled[id]:
		l.Fail("sdk", "wrong-message", "%s arrives, and nobody has committed it", id)
	}
}

// mistakes are calls that a proxy must refuse by itself.
func (s *sdkSession) mistakes() []exchange {
	send := func(about string, want pb.Code, spoil func(*pb.Message, *pb.SystemProperties)) exchange {
		m := NewMessage(sdkTopic, "refused")
		spoil(m, m.GetSystemProperties())
		return callsFor(s, "a send with "+about, wire.MethodSendMessage, fixed(sendOf(m)), want, anyAnswer[*pb.SendMessageResponse])
	}
	type (
		message    = *pb.Message
		properties = *pb.SystemProperties
	)
	return append(s.otherMistakes(),
		send("a blank in its topic", pb.Code_ILLEGAL_TOPIC, func(m message, _ properties) { m.Topic.Name = "a b" }),
		send("no body", pb.Code_MESSAGE_BODY_EMPTY, func(m message, _ properties) { m.Body = nil }),
		send("no id", pb.Code_ILLEGAL_MESSAGE_ID, func(_ message, p properties) { p.MessageId = "" }),
		send("a bar in its tag", pb.Code_ILLEGAL_MESSAGE_TAG, func(_ message, p properties) { p.Tag = new("a|b") }),
		send("a blank key", pb.Code_ILLEGAL_MESSAGE_KEY, func(_ message, p properties) { p.Keys = []string{" "} }),
		send("a blank group", pb.Code_ILLEGAL_MESSAGE_GROUP, func(_ message, p properties) { p.MessageGroup = new(" ") }),
		send("a time before 1970", pb.Code_ILLEGAL_DELIVERY_TIME, func(_ message, p properties) { p.DeliveryTimestamp = &timestamppb.Timestamp{Seconds: -1} }),
		send("a line break in its host", pb.Code_BAD_REQUEST, func(_ message, p properties) { p.BornHost = "a\nb" }),
		send("a body that is no gzip", pb.Code_MESSAGE_CORRUPTED, func(_ message, p properties) { p.BodyEncoding = pb.Encoding_GZIP }),
		send("a reserved property", pb.Code_ILLEGAL_MESSAGE_PROPERTY_KEY, func(m message, _ properties) { m.UserProperties = map[string]string{"TAGS": "a"} }),
	)
}

func (s *sdkSession) otherMistakes() []exchange {
	receive := func(about string, want pb.Code, spoil func(*pb.ReceiveMessageRequest)) exchange {
		r := Subscriber{sdkGroup, sdkTopic}.Request(setup.GroupName(0), 1, leastInvisible, 0)
		spoil(r)
		return callsFor(s, "a receive with "+about, wire.MethodReceiveMessage, fixed(r), want, anyAnswer[*pb.ReceiveMessageResponse])
	}
	badHandle := &pb.AckMessageRequest{Group: sdkGroupName, Topic: sdkTopicName, Entries: []*pb.AckMessageEntry{{ReceiptHandle: "none"}}}
	blank := &pb.Resource{Name: "a b"}
	settings := func(about string, want pb.Code, settings *pb.Settings) exchange {
		return callsFor(s, "settings with "+about, wire.MethodTelemetry, settingsCommand(settings), want, anyAnswer[*pb.TelemetryCommand])
	}
	return []exchange{
		settings("a blank in a topic", pb.Code_ILLEGAL_TOPIC,
			&pb.Settings{PubSub: &pb.Settings_Publishing{Publishing: &pb.Publishing{Topics: []*pb.Resource{blank}}}}),
		settings("a blank in the group", pb.Code_ILLEGAL_CONSUMER_GROUP,
			&pb.Settings{PubSub: &pb.Settings_Subscription{Subscription: &pb.Subscription{Group: blank}}}),
		callsFor(s, "a heartbeat with a blank in its group", wire.MethodHeartbeat, fixed(&pb.HeartbeatRequest{Group: blank}),
			pb.Code_ILLEGAL_CONSUMER_GROUP, anyAnswer[*pb.HeartbeatResponse]),
		callsFor(s, "a goodbye with a blank in its group", wire.MethodTerminate, fixed(&pb.NotifyClientTerminationRequest{Group: blank}),
			pb.Code_ILLEGAL_CONSUMER_GROUP, anyAnswer[*pb.NotifyClientTerminationResponse]),
		callsFor(s, "a send of nothing", wire.MethodSendMessage, fixed(sendOf()), pb.Code_MESSAGE_CORRUPTED, anyAnswer[*pb.SendMessageResponse]),
		callsFor(s, "the route of a long name", wire.MethodQueryRoute, fixed(&pb.QueryRouteRequest{Topic: &pb.Resource{Name: strings.Repeat("t", 300)}}),
			pb.Code_ILLEGAL_TOPIC, anyAnswer[*pb.QueryRouteResponse]),
		callsFor(s, "the assignment of no group", wire.MethodQueryAssignment, fixed(&pb.QueryAssignmentRequest{Topic: sdkTopicName}),
			pb.Code_ILLEGAL_CONSUMER_GROUP, anyAnswer[*pb.QueryAssignmentResponse]),
		callsFor(s, "settings of no kind", wire.MethodTelemetry, settingsCommand(&pb.Settings{}), pb.Code_UNRECOGNIZED_CLIENT_TYPE, anyAnswer[*pb.TelemetryCommand]),
		callsFor(s, "a handle that is none", wire.MethodAckMessage, fixed(badHandle), pb.Code_INVALID_RECEIPT_HANDLE, anyAnswer[*pb.AckMessageResponse]),
		callsFor(s, "a change without a handle", wire.MethodChangeInvisible, fixed(&pb.ChangeInvisibleDurationRequest{Group: sdkGroupName, Topic: sdkTopicName}),
			pb.Code_INVALID_RECEIPT_HANDLE, anyAnswer[*pb.ChangeInvisibleDurationResponse]),
		callsFor(s, "the end of no transaction", wire.MethodEndTransaction, fixed(&pb.EndTransactionRequest{Topic: sdkTopicName, TransactionId: "none"}),
			pb.Code_INVALID_TRANSACTION_ID, anyAnswer[*pb.EndTransactionResponse]),
		callsFor(s, "a recall without a handle", wire.MethodRecallMessage, fixed(&pb.RecallMessageRequest{Topic: sdkTopicName}),
			pb.Code_BAD_REQUEST, anyAnswer[*pb.RecallMessageResponse]),
		receive("no batch size", pb.Code_BAD_REQUEST, func(r *pb.ReceiveMessageRequest) { r.BatchSize = 0 }),
		receive("a negative invisible time", pb.Code_ILLEGAL_INVISIBLE_TIME, func(r *pb.ReceiveMessageRequest) { r.InvisibleDuration = durationpb.New(-time.Second) }),
		receive("a filter without a tag", pb.Code_ILLEGAL_FILTER_EXPRESSION, func(r *pb.ReceiveMessageRequest) {
			r.FilterExpression = &pb.FilterExpression{Type: pb.FilterType_TAG, Expression: "||"}
		}),
	}
}
