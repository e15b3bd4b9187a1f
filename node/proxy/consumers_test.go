package proxy

import (
	"fmt"
	"slices"
	"testing"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/node/wire"
)

// addGroup lets the name server list a broker group "b", which proxyGroups lacks.
func (r *callRig) addGroup() {
	r.give(r.dialled["n2:1"], wire.NewResponse(&wire.Head{}, 0, nil, wire.MarshalBody(wire.ClusterWatch{
		BrokerAddrTable: map[string]wire.BrokerData{"b": {BrokerAddrs: map[int64]string{0: "b1:1"}}}})))
}

// pushReceive makes a push consumer's receive, and returns the owner that the broker sees.
func (r *callRig) pushReceive(group string) string {
	push := receiveRequest()
	push.AutoRenew, push.InvisibleDuration, push.MessageQueue.Broker.Name = true, nil, group
	r.begin(wire.MethodReceiveMessage, push)
	heard[pb.ReceiveMessageResponse](r)
	owner, _ := r.asked(wire.ReqPop)[0].Head.Ext.Get("lsOwner")
	return owner
}

// renews reports whether a heartbeat renews an owner.
func (r *callRig) renews(owner string) bool {
	unary[pb.HeartbeatResponse](r, wire.MethodHeartbeat, &pb.HeartbeatRequest{Group: groupG}, pb.Code_OK)
	return slices.ContainsFunc(r.asked(wire.ReqRenewOwner), func(f wire.Frame) bool {
		name, _ := f.Head.Ext.Get("lsOwner")
		return name == owner
	})
}

func TestRenewalOutlastsAnotherBrokerGroupsFailure(t *testing.T) {
	r := newCallRig(t)
	r.addGroup()
	r.pops(record(t, 0, 0, "", []byte("slow")))
	owner := r.pushReceive("a")
	r.refuses(wire.ReqPop, wire.CodeSystemError, "store getMessage failed")
	if failed := r.pushReceive("b"); !r.renews(owner) || r.renews(failed) {
		t.Error("a failed receive must end the renewal in its own broker group, and only there")
	}
}

func TestRenewalEndsWhenTheClientCancelsAnAnsweredReceive(t *testing.T) {
	r := newCallRig(t)
	r.pops(record(t, 0, 0, "", []byte("unread")))
	owner := r.pushReceive("a")
	receive, id := r.head, r.id
	if !r.renews(owner) {
		t.Fatal("the message is not renewed")
	}
	if r.give(alice, r.head.End(r.id)); !r.renews(owner) {
		t.Error("a cancelled heartbeat ends the renewal")
	}
	if r.give(alice, receive.End(id)); r.renews(owner) {
		t.Error("a message is renewed for a client that has not read it")
	}
}

// A broker group without the topic may not know the consumer group, and would answer with defaults.
func TestConsumerSettingsComeFromTheTopicsBrokers(t *testing.T) {
	r := newCallRig(t)
	r.addGroup()
	r.queues[0].BrokerName = "b"
	r.answers[wire.ReqGetGroupSettings] = func(f *wire.Frame) *wire.Frame {
		return success(f, nil, fmt.Appendf(nil, `{"consumeMessageOrderly":%v}`, r.on[len(r.on)-1] == r.dialled["b1:1"]))
	}
	settings := func(topic *pb.Resource) *pb.Subscription {
		r.begin(wire.MethodTelemetry, &pb.TelemetryCommand{Command: &pb.TelemetryCommand_Settings{Settings: &pb.Settings{PubSub: &pb.Settings_Subscription{
			Subscription: &pb.Subscription{Group: groupG, Subscriptions: []*pb.SubscriptionEntry{{Topic: topic}}}}}}})
		got, _ := heard[pb.TelemetryCommand](r)
		return got[0].GetSettings().GetSubscription()
	}
	if !settings(topicT).GetFifo() {
		t.Error("a proxy that has not read the topic yet tells a FIFO consumer to work concurrently")
	}
	r.refuses(wire.ReqGetRoute, wire.CodeTopicNotExist, "")
	if settings(&pb.Resource{Name: "U"}) == nil {
		t.Error("a consumer of a deleted topic gets no Settings")
	}
}

// The Python and Node clients of a process share a connection.
func TestTerminatedClientsGiveWay(t *testing.T) {
	r := newCallRig(t)
	for i := range 300 {
		r.head.ClientID = fmt.Sprint("brief", i)
		r.send(pb.Code_OK, message("m"))
		unary[pb.NotifyClientTerminationResponse](r, wire.MethodTerminate, &pb.NotifyClientTerminationRequest{}, pb.Code_OK)
	}
}
