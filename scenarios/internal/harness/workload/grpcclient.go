package workload

import (
	"slices"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"lockstep/internal/invariant"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/cluster"
	"lockstep/scenarios/internal/harness/setup"
)

// callTimeout is the SDKs' default. A receive gets it on top of its poll time.
const callTimeout = 3 * time.Second

// GRPCClient is a RocketMQ 5 client on a node of its own. It keeps to one proxy, and takes the
// next when a call gets no answer. It sends no Settings unless asked to, like one whose proxy has restarted.
type GRPCClient struct {
	*Client
	id      string
	proxy   int  // rises with each reconnect; see Endpoint
	streams bool // it opens a telemetry stream on each connection
	onCheck func(*pb.RecoverOrphanedTransactionCommand)
	topic   string // the topic whose check-backs onCheck answers

	authorization, date string // of a client that signs in
}

// NewGRPCClient adds a client that begins with the proxy of that number. The setup must have one.
func NewGRPCClient(c *cluster.Cluster, name string, proxy int) *GRPCClient {
	return &GRPCClient{Client: newClient(c, name), id: name, proxy: proxy}
}

// Endpoint is the proxy's address. Either of its first two ports will do.
func (g *GRPCClient) Endpoint() string {
	return setup.Addr(setup.ProxyNode(g.proxy%g.Setup.Proxies), setup.ProxyPort+g.proxy/g.Setup.Proxies%2)
}

// Reconnect drops the connection, and goes on with the next proxy.
func (g *GRPCClient) Reconnect() {
	g.post.HangUp(g.Endpoint())
	g.proxy++
	if g.onCheck != nil {
		g.AnswerChecks(g.topic, g.onCheck)
	} else if g.streams {
		g.openStream()
	}
}

// openStream leaves a call open on the connection, as the SDKs' telemetry does.
func (g *GRPCClient) openStream() {
	g.begin(wire.MethodTelemetry, &pb.TelemetryCommand{}, 0, func(*wire.Frame) {})
}

func (g *GRPCClient) begin(method wire.Method, request proto.Message, timeout time.Duration, answer func(*wire.Frame)) {
	body, err := proto.MarshalOptions{Deterministic: true}.Marshal(request)
	invariant.That(err == nil, "a request does not encode: %v", err)
	id := g.id
	if consumer, ok := request.(interface{ GetGroup() *pb.Resource }); ok { // consumers of several groups share the connection
		id += "@" + consumer.GetGroup().GetName()
	}
	if command, ok := request.(*pb.TelemetryCommand); ok && command.GetSettings().GetSubscription() != nil {
		id += "@" + command.GetSettings().GetSubscription().GetGroup().GetName()
	}
	f := (&wire.Call{Method: method, ClientID: id, Timeout: timeout, Authorization: g.authorization, DateTime: g.date}).Frame(0, body)
	wire.Seal(&f) // TLS would detect a damaged byte
	g.post.Post(g.Endpoint(), f, answer)
}

type messageType[M any] interface {
	*M
	proto.Message
}

func messagesIn[M any, P messageType[M]](g *GRPCClient, f *wire.Frame) (out []P) {
	for rest := f.Body; len(rest) > 0; {
		raw, next, err := wire.NextCallMessage(rest)
		m := P(new(M))
		rest = next
		if err != nil || proto.Unmarshal(raw, m) != nil {
			g.Fail("grpc", "malformed-answer", "%s gets an answer that does not decode", g.id)
			return nil
		}
		out = append(out, m)
	}
	return out
}

// call makes a gRPC call, and calls done once. done gets the answer's messages followed by a nil, or only the nil
// at the deadline. So it may always read the first message.
func call[M any, P messageType[M]](g *GRPCClient, method wire.Method, request proto.Message, timeout time.Duration, done func([]P)) {
	open, via := true, g.proxy
	g.begin(method, request, timeout, func(f *wire.Frame) {
		if open {
			open = false
			done(append(messagesIn[M, P](g, f), nil))
		}
	})
	g.After(timeout, func() {
		if !open {
			return
		}
		open = false
		if via == g.proxy {
			g.Reconnect()
		}
		done([]P{nil})
	})
}

// Send makes one try. The entry is nil unless the message is stored.
func (g *GRPCClient) Send(m *pb.Message, done func(*pb.SendResultEntry)) {
	call(g, wire.MethodSendMessage, &pb.SendMessageRequest{Messages: []*pb.Message{m}}, callTimeout, func(got []*pb.SendMessageResponse) {
		entries := got[0].GetEntries()
		switch {
		case got[0].GetStatus().GetCode() != pb.Code_OK:
			done(nil)
		case len(entries) != 1:
			g.Fail("pop", "wrong-message", "the send of one message succeeds with %d results", len(entries))
		default:
			done(entries[0])
		}
	})
}

// Subscriber is a consumer group on a topic.
type Subscriber struct{ Group, Topic string }

// Request is a receive from a broker group. Without an invisible time it is a push consumer's.
func (s Subscriber) Request(broker string, count int32, invisible, poll time.Duration) *pb.ReceiveMessageRequest {
	return &pb.ReceiveMessageRequest{Group: &pb.Resource{Name: s.Group}, BatchSize: count, AutoRenew: invisible == 0,
		MessageQueue:      &pb.MessageQueue{Topic: &pb.Resource{Name: s.Topic}, Broker: &pb.Broker{Name: broker}},
		InvisibleDuration: durationpb.New(invisible), LongPollingTimeout: durationpb.New(poll)}
}

// Receive makes one receive.
func (g *GRPCClient) Receive(r *pb.ReceiveMessageRequest, done func(pb.Code, []*pb.Message)) {
	call(g, wire.MethodReceiveMessage, r, r.GetLongPollingTimeout().AsDuration()+callTimeout, func(parts []*pb.ReceiveMessageResponse) {
		var messages []*pb.Message
		for _, part := range parts {
			messages = append(messages, part.GetMessage())
		}
		done(parts[0].GetStatus().GetCode(), slices.DeleteFunc(messages, func(m *pb.Message) bool { return m == nil }))
	})
}

// LoseAnswer makes a receive whose answer dies with the connection, while a telemetry stream is open on it.
func (g *GRPCClient) LoseAnswer(r *pb.ReceiveMessageRequest, lost func([]*pb.Message)) {
	g.openStream()
	g.Receive(r, func(_ pb.Code, messages []*pb.Message) {
		g.Reconnect()
		lost(messages)
	})
}

// LoseAnswerBehindGateway makes a receive whose answer dies between a gateway and the client. Only
// another proxy sees anything of that: the end of the consumer's telemetry stream.
func (g *GRPCClient) LoseAnswerBehindGateway(r *pb.ReceiveMessageRequest, lost func([]*pb.Message)) {
	settings := &pb.Settings{PubSub: &pb.Settings_Subscription{Subscription: &pb.Subscription{Group: r.GetGroup()}}}
	stream, settled := g.Endpoint(), false
	g.begin(wire.MethodTelemetry, &pb.TelemetryCommand{Command: &pb.TelemetryCommand_Settings{Settings: settings}}, 0, func(*wire.Frame) {
		if settled {
			return
		}
		settled = true
		g.proxy++
		g.Receive(r, func(_ pb.Code, messages []*pb.Message) {
			g.post.HangUp(stream)
			lost(messages)
		})
	})
}

// Ack acknowledges a message.
func (g *GRPCClient) Ack(s Subscriber, handle string, done func(pb.Code)) {
	r := &pb.AckMessageRequest{
		Group:   &pb.Resource{Name: s.Group},
		Topic:   &pb.Resource{Name: s.Topic},
		Entries: []*pb.AckMessageEntry{{ReceiptHandle: handle}},
	}
	call(g, wire.MethodAckMessage, r, callTimeout, func(got []*pb.AckMessageResponse) { done(got[0].GetStatus().GetCode()) })
}

// Heartbeat keeps a push consumer's messages invisible.
func (g *GRPCClient) Heartbeat(group string) {
	call(g, wire.MethodHeartbeat, &pb.HeartbeatRequest{Group: &pb.Resource{Name: group}}, callTimeout, func([]*pb.HeartbeatResponse) {})
}

// Commit ends a transaction.
func (g *GRPCClient) Commit(m *pb.Message, transaction string, done func(pb.Code)) {
	r := &pb.EndTransactionRequest{
		Topic:         m.GetTopic(),
		MessageId:     m.GetSystemProperties().GetMessageId(),
		TransactionId: transaction,
		Resolution:    pb.TransactionResolution_COMMIT,
	}
	call(g, wire.MethodEndTransaction, r, callTimeout, func(got []*pb.EndTransactionResponse) { done(got[0].GetStatus().GetCode()) })
}

// AnswerChecks opens a producer's telemetry stream, now and on each new connection.
func (g *GRPCClient) AnswerChecks(topic string, onCheck func(*pb.RecoverOrphanedTransactionCommand)) {
	g.topic, g.onCheck = topic, onCheck
	settings := &pb.Settings{PubSub: &pb.Settings_Publishing{Publishing: &pb.Publishing{Topics: []*pb.Resource{{Name: topic}}}}}
	g.begin(wire.MethodTelemetry, &pb.TelemetryCommand{Command: &pb.TelemetryCommand_Settings{Settings: settings}}, 0, func(f *wire.Frame) {
		for _, command := range messagesIn[pb.TelemetryCommand](g, f) {
			if check := command.GetRecoverOrphanedTransactionCommand(); check != nil {
				onCheck(check)
			}
		}
	})
}

// NewMessage returns a message whose body is its id.
func NewMessage(topic, id string) *pb.Message {
	return &pb.Message{Topic: &pb.Resource{Name: topic}, Body: []byte(id), SystemProperties: &pb.SystemProperties{MessageId: id}}
}

// CreateMixedTopic creates a topic for every type of message on each group, and calls done when all have it.
func (g *GRPCClient) CreateMixedTopic(topic string, queues int32, done func()) {
	f, open := topicUpdate(topic, queues), g.Setup.Groups
	f.Head.Ext.Set("attributes", "+message.type=MIXED")
	for group := range g.Setup.Groups {
		g.Ask(setup.Addr(setup.ProxyNode(0), setup.ProxyPort+1+group), f, func(*wire.Frame) {
			open--
			if open == 0 {
				done()
			}
		})
	}
}
