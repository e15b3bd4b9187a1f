package model

import (
	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/proto"

	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// drawCalls makes a few gRPC calls that store and take nothing. The workloads "sdk" and "pop" make the others.
func drawCalls(d *Draw) wire.Frame {
	d.Before = append(d.Before, d.call(), d.call(), d.call())
	return d.call()
}

func (d *Draw) call() wire.Frame {
	topic := &pb.Resource{Name: d.routedTopic()}
	group := &pb.Resource{Name: setup.Pick(d.Rnd, setup.WatchGroup, setup.WatchGroup, setup.WatchGroup, "a b")}
	endpoints := setup.Pick(d.Rnd, nil, &pb.Endpoints{Scheme: pb.AddressScheme_DOMAIN_NAME, Addresses: []*pb.Address{{Host: "left", Port: 1}, {Host: "right", Port: 2}}})
	illegal := &pb.Resource{Name: "a b"}
	type call struct {
		method  wire.Method
		request proto.Message
	}
	c := setup.Pick(d.Rnd,
		call{wire.MethodQueryRoute, &pb.QueryRouteRequest{Topic: topic, Endpoints: endpoints}},
		call{wire.MethodQueryRoute, &pb.QueryRouteRequest{Topic: topic}},
		call{wire.MethodQueryAssignment, &pb.QueryAssignmentRequest{Topic: topic, Group: group, Endpoints: endpoints}},
		call{wire.MethodTelemetry, d.settings(endpoints)},
		call{wire.MethodHeartbeat, &pb.HeartbeatRequest{Group: setup.Pick(d.Rnd, nil, illegal)}},
		call{wire.MethodTerminate, &pb.NotifyClientTerminationRequest{Group: setup.Pick(d.Rnd, nil, illegal)}},
		call{wire.MethodAckMessage, &pb.AckMessageRequest{Topic: topic, Group: group, Entries: []*pb.AckMessageEntry{{ReceiptHandle: "none"}}}},
		call{setup.Pick(d.Rnd, wire.MethodChangeInvisible, wire.MethodDeadLetter, wire.MethodSyncLite), &pb.SyncLiteSubscriptionRequest{}},
		call{setup.Pick(d.Rnd, wire.MethodSendMessage, wire.MethodReceiveMessage, wire.MethodEndTransaction, wire.MethodRecallMessage), &pb.SendMessageRequest{}})
	body, _ := proto.MarshalOptions{Deterministic: true}.Marshal(c.request) // its texts are UTF-8
	return (&wire.Call{Method: c.method, ClientID: "questions"}).Frame(0, body)
}

// settings are those of any SDK's consumer without a subscription, or of a producer without a topic.
func (d *Draw) settings(accessPoint *pb.Endpoints) *pb.TelemetryCommand {
	s := &pb.Settings{AccessPoint: accessPoint, PubSub: &pb.Settings_Publishing{Publishing: &pb.Publishing{}},
		UserAgent: &pb.UA{Language: setup.Pick(d.Rnd, pb.Language_JAVA, pb.Language_GOLANG, pb.Language_PYTHON, pb.Language_NODE_JS)}}
	if d.Rnd.Chance(2, 3) {
		s.PubSub = &pb.Settings_Subscription{Subscription: &pb.Subscription{Group: &pb.Resource{Name: "questions-grpc"}}}
	}
	return &pb.TelemetryCommand{Command: &pb.TelemetryCommand_Settings{Settings: s}}
}
