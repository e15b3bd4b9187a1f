package proxy

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/node/wire"
)

const refusedAsAway = "away"

// placesOfKeys sends one message of 16 message groups, and lists the server and queue of each.
func (r *callRig) placesOfKeys() (places []string) {
	for key := range 16 {
		m := message("id", func(m *pb.Message) { m.SystemProperties.MessageGroup = new(strconv.Itoa(key)) })
		r.begin(wire.MethodSendMessage, &pb.SendMessageRequest{Messages: []*pb.Message{m}})
		answers, _ := heard[pb.SendMessageResponse](r)
		sends := r.asked(wire.ReqSendMessageV2)
		switch {
		case len(sends) == 1:
			queue, _ := sends[0].Head.Ext.Get("queueId")
			places = append(places, r.server()+"/"+queue)
		case len(answers) == 1 && strings.Contains(answers[0].GetStatus().GetMessage(), "lockstep admin broker-group remove b"):
			places = append(places, refusedAsAway)
		default:
			r.Fatalf("message group %d is answered with %v", key, answers)
		}
	}
	return places
}

func (r *callRig) routes(route wire.RouteData) {
	r.answers[wire.ReqGetRoute] = func(f *wire.Frame) *wire.Frame { return success(f, nil, wire.MarshalBody(route)) }
}

func TestATopicWhoseBrokerGroupsAreAwayIsNotCalledMissing(t *testing.T) {
	r := newCallRig(t)
	r.routes(wire.RouteData{Away: []wire.QueueData{{BrokerName: "b", Perm: 6, ReadQueueNums: 4, WriteQueueNums: 4}}})
	unary[pb.QueryRouteResponse](r, wire.MethodQueryRoute, &pb.QueryRouteRequest{Topic: topicT}, pb.Code_HA_NOT_AVAILABLE)
}

func TestNoMessageGroupMovesWhileABrokerGroupIsAway(t *testing.T) {
	running := newTwoGroupRig(t)
	a, b := running.queues[:1], running.queues[1:]
	want := running.placesOfKeys()
	for i, place := range want {
		if strings.HasPrefix(place, "b1:1") {
			want[i] = refusedAsAway
		}
	}
	if !slices.Contains(want, refusedAsAway) {
		t.Fatalf("no message group is in b: %q", want)
	}

	started := newCallRig(t)
	started.routes(wire.RouteData{QueueDatas: a, Away: b})
	if got := started.placesOfKeys(); !slices.Equal(got, want) {
		t.Errorf("a proxy that starts in the outage sends to %q, want %q", got, want)
	}
	if got := started.sendsReach(); !slices.Equal(got, []string{"a1:1"}) {
		t.Errorf("messages without a message group reach %q", got)
	}

	running.routes(wire.RouteData{QueueDatas: a}) // this name server does not remember b
	running.queues = a
	running.list("n2:1", 0, "a1:1", 1)
	running.pass(2 * time.Minute)
	if got := running.placesOfKeys(); !slices.Equal(got, want) {
		t.Errorf("a running proxy sends to %q, want %q", got, want)
	}

	running.routes(wire.RouteData{QueueDatas: a, Retired: []string{"b"}})
	running.pass(30 * time.Second)
	if got, want := running.placesOfKeys(), newCallRig(t).placesOfKeys(); !slices.Equal(got, want) {
		t.Errorf("after the retirement it sends to %q, want %q", got, want)
	}
}
