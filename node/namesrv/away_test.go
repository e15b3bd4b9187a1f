package namesrv

import (
	"fmt"
	"strings"
	"testing"

	"lockstep/node"
	"lockstep/node/wire"
)

// orderFlag is the kind of a topic that has no type, and RocketMQ's order flag.
const orderFlag = "flag"

// registerTyped registers a broker whose topic T has a type. Its store id repeats the session's digit.
func (s *savingServer) registerTyped(session node.SessionID, b broker, kind string) {
	s.up(session)
	b.addr, b.store, b.boot = fmt.Sprint(b.group, ":", session), strings.Repeat(fmt.Sprint(session), 32), 1
	h, raw := b.request()
	var body wire.RegisterBrokerBody
	if err := wire.UnmarshalBody(raw, &body); err != nil {
		s.t.Fatal(err)
	}
	topic := body.Topics.TopicConfigTable["T"]
	topic.Attributes = map[string]string{wire.TypeAttribute: kind}
	topic.Order = kind == orderFlag
	body.Topics.TopicConfigTable["T"] = topic
	s.serve(session, wire.NewRequest(wire.ReqRegisterBroker, 1, h, wire.MarshalBody(&body)))
}

// wantAway checks what a proxy is told of T beside its route.
func (s *savingServer) wantAway(want string) {
	s.t.Helper()
	request := wire.NewRequest(wire.ReqGetRoute, 1, &wire.RouteRequest{Topic: "T"}, nil)
	request.Head.Ext.Set(wire.AwayField, "true")
	var route wire.RouteData
	if err := wire.UnmarshalBody(s.serve(1, request).Body, &route); err != nil {
		s.t.Fatal(err)
	}
	var told []string
	for _, q := range route.Away {
		told = append(told, fmt.Sprintf("%s has %d queues with permission %d", q.BrokerName, q.WriteQueueNums, q.Perm))
	}
	for _, name := range route.Retired {
		told = append(told, name+" is retired")
	}
	if got := strings.Join(told, "; "); got != want {
		s.t.Fatalf("a proxy is told %q, want %q", got, want)
	}
}

const bIsAway = "b has 4 queues with permission 6"

func startWithTwoGroups(t *testing.T, kind string) *savingServer {
	s := startSaving(t, files{})
	s.registerTyped(2, broker{group: "a"}, kind)
	s.registerTyped(3, broker{group: "b"}, kind)
	s.wantAway("")
	return s
}

func TestAStoppedGroupKeepsItsQueuesOfTopicsWithMessageGroups(t *testing.T) {
	for kind, want := range map[string]string{wire.TypeFIFO: bIsAway, wire.TypeMixed: bIsAway, "NORMAL": ""} {
		s := startWithTwoGroups(t, kind)
		s.down(3)
		s.wantAway(want)

		restarted := startSaving(t, s.file)
		restarted.registerTyped(2, broker{group: "a"}, kind)
		restarted.wantAway(want)
		restarted.registerTyped(3, broker{group: "b"}, kind)
		restarted.wantAway("")
	}
}

func TestAGroupWithOnlyASlaveIsAwayWithItsMastersQueues(t *testing.T) {
	s := startWithTwoGroups(t, wire.TypeFIFO)
	s.down(3)
	s.registerTyped(4, broker{group: "b", role: 1, acting: wire.True}, wire.TypeFIFO)
	s.wantAway(bIsAway)
}

func TestARemovedGroupIsNotAway(t *testing.T) {
	s := startWithTwoGroups(t, wire.TypeFIFO)
	s.down(3)
	s.forget("b")
	s.wantAway("b is retired")
	s.registerTyped(3, broker{group: "b"}, wire.TypeFIFO)
	s.wantAway("")
}

func TestADeletedTopicIsNotAway(t *testing.T) {
	s := startWithTwoGroups(t, wire.TypeFIFO)
	s.down(3)
	s.serve(1, wire.NewRequest(wire.ReqDeleteTopicInNamesrv, 1, &wire.DeleteTopicInNamesrvRequest{Topic: "T"}, nil))
	restarted := startSaving(t, s.file)
	restarted.registerTyped(2, broker{group: "a"}, wire.TypeFIFO)
	restarted.wantAway("")
}

// wantPinned checks the orderTopicConf that a stock client gets for T.
func (s *savingServer) wantPinned(want string) {
	s.t.Helper()
	if route, _ := s.routeFor(wire.Java5); route.OrderTopicConf != want {
		s.t.Fatalf("orderTopicConf = %q, want %q", route.OrderTopicConf, want)
	}
}

func TestRemotingProducersKeepTheQueuesOfAFIFOTopic(t *testing.T) {
	for kind, want := range map[string]string{wire.TypeFIFO: "a:4;b:4", orderFlag: "a:4;b:4", wire.TypeMixed: "", "NORMAL": ""} {
		s := startWithTwoGroups(t, kind)
		s.wantPinned("")
		s.down(2)
		s.wantPinned(want)
		s.registerTyped(4, broker{group: "a", role: 1, acting: wire.True}, kind)
		s.wantPinned(want)

		restarted := startSaving(t, s.file)
		restarted.registerTyped(3, broker{group: "b"}, kind)
		restarted.wantPinned(want)

		s.down(3)
		s.wantPinned("")
		s.registerTyped(2, broker{group: "a"}, kind)
		s.registerTyped(3, broker{group: "b"}, kind)
		s.wantPinned("")
	}
}

func TestADrainedGroupGetsNoKeysBackWhenItStops(t *testing.T) {
	s := startWithTwoGroups(t, wire.TypeFIFO)
	wipe := wire.NewRequest(wire.ReqWipeWritePerm, 1, nil, nil)
	wipe.Head.Ext.Set("brokerName", "b")
	s.serve(1, wipe)
	s.down(3)
	s.wantPinned("")
	s.wantAway("b has 4 queues with permission 4")
}

func TestNoClientGetsAnOrderConfThatItCannotRead(t *testing.T) {
	s := startSaving(t, files{})
	s.registerTyped(2, broker{group: "a;x"}, wire.TypeFIFO)
	s.registerTyped(3, broker{group: "b"}, wire.TypeFIFO)
	s.down(3)
	s.wantAway(bIsAway)
	s.wantPinned("")
}
