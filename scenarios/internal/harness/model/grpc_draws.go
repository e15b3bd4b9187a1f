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
		call{wire.MethodHeartbeat, &pb.HeartbeatRequest{Group: setup.Pick(d.Rnd, nil, illegal)}},
		call{wire.MethodTerminate, &pb.NotifyClientTerminationRequest{Group: setup.Pick(d.Rnd, nil, illegal)}},
		call{wire.MethodAckMessage, &pb.AckMessageRequest{Topic: topic, Group: group, Entries: []*pb.AckMessageEntry{{ReceiptHandle: "none"}}}},
		call{setup.Pick(d.Rnd, wire.MethodChangeInvisible, wire.MethodDeadLetter, wire.MethodSyncLite), &pb.SyncLiteSubscriptionRequest{}},
		call{setup.Pick(d.Rnd, wire.MethodSendMessage, wire.MethodReceiveMessage, wire.MethodEndTransaction, wire.MethodRecallMessage), &pb.SendMessageRequest{}})
	body, _ := proto.MarshalOptions{Deterministic: true}.Marshal(c.request) // its texts are UTF-8
	return (&wire.Call{Method: c.method, ClientID: "questions"}).Frame(0, body)
}
