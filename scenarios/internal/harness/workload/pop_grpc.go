package workload

import (
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"lockstep/checker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// ReceivedByGRPC marks a message that a gRPC client of the workload "pop" has got.
const ReceivedByGRPC = "message received by gRPC"

// leastInvisible is what a gRPC receive may ask for.
const leastInvisible = 10 * time.Second

// grpcPop makes gRPC calls to the proxies. Its consumers are simple consumers: a push consumer's lost
// message returns after a minute, which only the drill M-grpc waits for.
type grpcPop struct{ *GRPCClient }

func newGRPCPop(c *Client) popTransport {
	if c.Setup.Proxies == 0 {
		return newRemotingPop(c)
	}
	return grpcPop{&GRPCClient{Client: c, id: PopWorkload}}
}

var popTopic = &pb.Resource{Name: PopTopic}

func (t grpcPop) send(key, tag string, _ int32, body []byte) {
	m := NewMessage(PopTopic, key)
	m.Body, m.SystemProperties.Tag = body, &tag
	t.Send(m, func(*pb.SendResultEntry) {})
}

// started reports whether the master knows where a group begins, and no failover may undo that. A gRPC receive
// would let a new group begin at the last message of an old topic, and the workload accounts for every message.
func (t grpcPop) started(g *popGroup) bool {
	if !g.served || t.Judge.Ledger.ExcusedLoss(setup.GroupName(0)) {
		return false
	}
	b := t.BrokerAt(t.One("@master/a"))
	if b == nil {
		return false
	}
	_, _, known := b.ConsumerOffset(g.GroupName, PopTopic, 0)
	return known
}

// receive shortens the invisible time afterwards, so that messages expire as often as with remoting.
func (t grpcPop) receive(g *popGroup, r popReceive, got func([]popMessage)) {
	r.owned = false
	if !t.started(g) {
		remotingPop{Client: t.Client}.receive(g, r, got)
		return
	}
	request := Subscriber{g.GroupName, PopTopic}.Request(setup.GroupName(0), r.max, leastInvisible, r.wait)
	request.FilterExpression, request.AttemptId = &pb.FilterExpression{Expression: g.tag}, &r.attemptID
	t.Receive(request, func(code pb.Code, received []*pb.Message) {
		if (code == pb.Code_OK) != (len(received) > 0) || len(received) > int(r.max) {
			t.Fail("pop", "wrong-message", "a receive for %d messages is answered with %d and %v", r.max, len(received), code)
		}
		var messages []popMessage
		for _, m := range received {
			p := m.GetSystemProperties()
			messages = append(messages, popMessage{p.GetMessageId(), p.GetTag(), p.GetReceiptHandle(), checker.Sum(m.GetBody())})
			t.change(g, messages[len(messages)-1], r.invisible, false)
			t.Mark(ReceivedByGRPC)
		}
		if len(messages) > 0 {
			got(messages)
		}
	})
}

func (t grpcPop) ack(g *popGroup, messages []popMessage, done func()) {
	r := &pb.AckMessageRequest{Group: &pb.Resource{Name: g.GroupName}, Topic: popTopic}
	for _, m := range messages {
		r.Entries = append(r.Entries, &pb.AckMessageEntry{MessageId: m.key, ReceiptHandle: m.handle})
	}
	call(t.GRPCClient, wire.MethodAckMessage, r, callTimeout, func(got []*pb.AckMessageResponse) {
		if got[0].GetStatus().GetCode() == pb.Code_OK {
			done()
		}
	})
}

func (t grpcPop) change(g *popGroup, m popMessage, invisible time.Duration, suspend bool) {
	r := &pb.ChangeInvisibleDurationRequest{Group: &pb.Resource{Name: g.GroupName}, Topic: popTopic, ReceiptHandle: m.handle,
		InvisibleDuration: durationpb.New(invisible), Suspend: &suspend}
	call(t.GRPCClient, wire.MethodChangeInvisible, r, callTimeout, func([]*pb.ChangeInvisibleDurationResponse) {})
}

func (t grpcPop) deadLetter(g *popGroup, m popMessage) {
	r := &pb.ForwardMessageToDeadLetterQueueRequest{Group: &pb.Resource{Name: g.GroupName}, Topic: popTopic, ReceiptHandle: m.handle}
	call(t.GRPCClient, wire.MethodDeadLetter, r, callTimeout, func([]*pb.ForwardMessageToDeadLetterQueueResponse) {})
}

func (t grpcPop) owner(g *popGroup, release bool) {
	if !release {
		t.Heartbeat(g.GroupName)
		return
	}
	r := &pb.NotifyClientTerminationRequest{Group: &pb.Resource{Name: g.GroupName}}
	call(t.GRPCClient, wire.MethodTerminate, r, callTimeout, func([]*pb.NotifyClientTerminationResponse) {})
}
