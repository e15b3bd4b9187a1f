package namesrv

import (
	"fmt"
	"slices"
	"sort"
	"strings"
	"testing"

	"lockstep/node"
	"lockstep/node/wire"
)

func (s *savingServer) routeFor(client *wire.Client) (route wire.RouteData, code int32) {
	request := wire.NewRequest(wire.ReqGetRoute, 1, &wire.RouteRequest{Topic: "T"}, nil)
	client.Announce(&request.Head)
	answer := s.serve(1, request)
	if answer.Head.Code == wire.CodeSuccess {
		if err := wire.UnmarshalBody(answer.Body, &route); err != nil {
			s.t.Fatal(err)
		}
	}
	return route, answer.Head.Code
}

// wantMasters checks each group in a client's route of T, as "NAME PERMISSION MASTER". Only a group's first entry counts.
func (s *savingServer) wantMasters(client *wire.Client, want ...string) {
	s.t.Helper()
	route, code := s.routeFor(client)
	var got []string
	for _, q := range route.QueueDatas {
		if q != (wire.QueueData{}) { // padding
			d := route.BrokerDatas[slices.IndexFunc(route.BrokerDatas, func(d wire.BrokerData) bool { return d.BrokerName == q.BrokerName })]
			got = append(got, strings.TrimSpace(fmt.Sprintln(q.BrokerName, q.Perm, d.BrokerAddrs[masterRole])))
		}
	}
	if code != wire.CodeSuccess {
		got = []string{fmt.Sprint("code ", code)}
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("%s gets %q, want %q", client.Name, got, want)
	}
}

const noTopic = "code 17"

func TestAKeyedTopicKeepsItsLastRoute(t *testing.T) {
	last := []string{"a 6 a:4", "b 6 b:3"}
	for kind, want := range map[string][]string{wire.TypeFIFO: last, wire.TypeMixed: last, orderFlag: last, "NORMAL": {noTopic}} {
		s := startWithTwoGroups(t, kind)
		s.down(2)
		s.registerTyped(4, broker{group: "a"}, kind)
		s.down(3)
		s.down(4)
		restarted := startSaving(t, s.file)
		restarted.n.OwnKVFile()
		for _, client := range wire.StockClients {
			s.wantMasters(client, want...)
			restarted.wantMasters(client, want...)
		}
		s.wantMasters(wire.Lockstep, noTopic)
	}
}

func TestAProxyIsToldOfATopicWhoseGroupsAreAllAway(t *testing.T) {
	s := startSaving(t, files{})
	s.registerTyped(3, broker{group: "b"}, wire.TypeFIFO)
	s.down(3)
	s.wantAway(bIsAway)
}

func TestTheLastRouteEndsWithTheTopicOrItsGroups(t *testing.T) {
	deletion := wire.NewRequest(wire.ReqDeleteTopicInNamesrv, 1, &wire.DeleteTopicInNamesrvRequest{Topic: "T"}, nil)
	s := startWithTwoGroups(t, wire.TypeFIFO)
	s.down(2)
	s.down(3)
	s.forget("a")
	s.wantMasters(wire.Java5, "b 6 b:3")

	dormant := startSaving(t, s.file)
	dormant.serve(1, deletion)
	dormant.n.OwnKVFile()
	dormant.wantMasters(wire.Java5, noTopic)

	s.serve(1, deletion)
	s.wantMasters(wire.Java5, noTopic)
	s.registerTyped(4, broker{group: "c"}, wire.TypeFIFO)
	s.wantMasters(wire.Go, "c 6 c:4")
}

func TestALastMasterThatIsUnknownOrReusedIsNotNamed(t *testing.T) {
	s := startSaving(t, files{table: []byte(releasedFile)})
	s.n.OwnKVFile()
	s.wantMasters(wire.Java5, "a 6 "+nowhere)

	s.registerTyped(2, broker{group: "a"}, wire.TypeFIFO)
	s.down(2)
	s.wantMasters(wire.Java5, "a 6 a:2")
	h, body := broker{group: "c", addr: "a:2", topics: []string{"U", "V"}}.request()
	s.serve(1, wire.NewRequest(wire.ReqRegisterBroker, 1, h, body))
	s.wantMasters(wire.Java5, "a 6 "+nowhere)
}

func TestASlaveStandsInForClientsThatNeedAMaster(t *testing.T) {
	s := startSaving(t, files{})
	s.registerTyped(2, broker{group: "a"}, wire.TypeFIFO)
	s.registerTyped(3, broker{group: "a", role: 1}, wire.TypeFIFO)
	s.down(2)
	s.wantMasters(wire.Go, "a 6 a:3")
	s.wantMasters(wire.CPP, "a 6 a:3")
	s.wantMasters(wire.Java5, "a 6")
	s.wantMasters(wire.Lockstep, "a 6")
}

func TestOnlyGoClientsOfAFIFOTopicGetAStandIn(t *testing.T) {
	alone, both := []string{"b 6 b:3"}, []string{"a is away 2 a is away", "b 6 b:3"}
	for kind, want := range map[string][]string{wire.TypeFIFO: both, orderFlag: both, wire.TypeMixed: alone, "NORMAL": alone} {
		s := startWithTwoGroups(t, kind)
		s.down(2)
		s.wantMasters(wire.Go, want...)
		for _, client := range []*wire.Client{wire.Java5, wire.CPP, wire.Lockstep} {
			s.wantMasters(client, alone...)
		}
	}
}

func TestAGoConsumerSeldomAsksAStandIn(t *testing.T) {
	s := startWithTwoGroups(t, wire.TypeFIFO)
	s.down(2)
	route, _ := s.routeFor(wire.Go)
	running := slices.DeleteFunc(route.BrokerDatas, func(d wire.BrokerData) bool { return d.BrokerName != "b" })
	if len(running) != 31 || len(route.BrokerDatas) != 32 {
		t.Errorf("%d of %d entries run, want 31 of 32", len(running), len(route.BrokerDatas))
	}
}

func TestARestartedNameServerDoesNotCutOffAGroupThatHasYetToRegister(t *testing.T) {
	s := startSavingWith(t, startWithTwoGroups(t, wire.TypeFIFO).file, func(o *Options) { o.NeedWaitForService = true })
	s.registerTyped(3, broker{group: "b"}, wire.TypeFIFO)
	s.wantMasters(wire.Go, "a 2 a:2", "b 6 b:3")
	s.advance(s.n.opt.WaitSecondsForService)
	s.wantMasters(wire.Go, "a is away 2 a is away", "b 6 b:3")
}

// goSelectorGroups lists the groups as the Go client does for a selector. Like that client, it changes the route.
func goSelectorGroups(route wire.RouteData) (groups []string) {
	sort.Slice(route.QueueDatas, func(i, j int) bool { return i >= j })
	for _, q := range route.QueueDatas {
		if takesSends(q) {
			groups = append(groups, strings.TrimSuffix(q.BrokerName, wire.AwaySuffix))
		}
	}
	return groups
}

func TestAGoProducerListsTheGroupsOfAFIFOTopicInOneOrder(t *testing.T) {
	for _, groups := range []int{2, 3, 7, len(steadyPlaces)} {
		s := startSaving(t, files{})
		for i := range groups {
			s.registerTyped(node.SessionID(2+i), broker{group: fmt.Sprintf("g%02d", i)}, wire.TypeFIFO)
		}
		route, _ := s.routeFor(wire.Go)
		want := goSelectorGroups(route)
		if len(want) != groups || !slices.IsSorted(want) {
			t.Errorf("the order is %v, and Java's is by name", want)
		}
		if readable := slices.DeleteFunc(route.QueueDatas, func(q wire.QueueData) bool { return q.Perm&wire.PermRead == 0 }); len(readable) != groups {
			t.Errorf("a consumer gets %v from %d groups", readable, groups)
		}
		for stopped := range groups {
			s.down(node.SessionID(2 + stopped))
			route, _ = s.routeFor(wire.Go)
			for range 2 {
				if got := goSelectorGroups(route); !slices.Equal(got, want) {
					t.Errorf("with %d stopped groups the order is %v, want %v", stopped+1, got, want)
				}
			}
		}
	}
}

func TestOtherRoutesListEachGroupOnce(t *testing.T) {
	for kind, client := range map[string]*wire.Client{wire.TypeFIFO: wire.Java5, orderFlag: wire.Lockstep, wire.TypeMixed: wire.Go, "NORMAL": wire.Go} {
		if route, _ := startWithTwoGroups(t, kind).routeFor(client); len(route.QueueDatas) != 2 {
			t.Errorf("%s gets %v for a %s topic", client.Name, route.QueueDatas, kind)
		}
	}
}
