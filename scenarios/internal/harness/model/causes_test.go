package model

import (
	"slices"
	"testing"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

// These tests give each cause that excuses an answer the nearest history that it must not excuse.

func emptyModel(t *testing.T) *Model {
	t.Helper()
	w := sim.New(sim.Options{}, &sim.Plan{})
	t.Cleanup(w.Close)
	return &Model{world: w, stalledUntil: map[string]int64{}}
}

func TestOnlyANewerConnectionOfTheSameSenderOvertakes(t *testing.T) {
	b := &brokerState{senders: map[sender]node.SessionID{}}
	for _, c := range []struct {
		why     string
		from    sender
		session node.SessionID
		want    bool
	}{
		{"the first send", sender{"p1", "T"}, 5, false},
		{"the same connection", sender{"p1", "T"}, 5, false},
		{"an older connection of another host", sender{"p2", "T"}, 3, false},
		{"an older connection to another topic", sender{"p1", "U"}, 3, false},
		{"an older connection", sender{"p1", "T"}, 3, true},
		{"a newer connection", sender{"p1", "T"}, 7, false},
		{"the connection that it has replaced", sender{"p1", "T"}, 5, true},
	} {
		if got := b.overtakes(c.from, c.session); got != c.want {
			t.Errorf("%s: overtaken = %t, want %t", c.why, got, c.want)
		}
	}
}

func TestARetransmissionExcusesOnlyItsNodesAndItsTime(t *testing.T) {
	m := emptyModel(t)
	m.OnRetransmit("c1", "c2", 2*time.Second)
	m.OnRetransmit("c3", "a1", 200*time.Millisecond)
	for _, c := range []struct {
		node  string
		since time.Duration
		want  bool
	}{
		{"c1", time.Second, true},
		{"c2", time.Second, true},
		{"c1", 3 * time.Second, false},
		{"c3", 0, false},
		{"proxy1", -time.Minute, false},
	} {
		if got := m.stalled(c.node, int64(c.since)); got != c.want {
			t.Errorf("%s since %v: stalled = %t, want %t", c.node, c.since, got, c.want)
		}
	}
}

func TestOnlyAClientsOwnGoodbyeEndsItsReceive(t *testing.T) {
	p := &process{proxy: &proxyState{goodbyes: map[string]int64{}}}
	call := func(method wire.Method, client string, asked, answered int64) *Exchange {
		f := (&wire.Call{Method: method, ClientID: client}).Frame(1, nil)
		x := &Exchange{process: p, Request: &f, Asked: asked, Answered: answered}
		x.noteGoodbye()
		return x
	}
	call(wire.MethodTerminate, "before", 1, 9)
	call(wire.MethodTerminate, "during", 1, 11)
	call(wire.MethodAckMessage, "acknowledges", 11, 12)
	p.open = []*Exchange{call(wire.MethodTerminate, "unanswered", 2, 0)}
	receive := &Exchange{process: p, Asked: 10}
	for client, want := range map[string]bool{"before": false, "during": true, "acknowledges": false, "unanswered": true, "silent": false} {
		if got := receive.leaves(client); got != want {
			t.Errorf("%s: leaves = %t, want %t", client, got, want)
		}
	}
}

func TestALaterTryOrAReleaseExcusesOnlyThePopOfANewGroup(t *testing.T) {
	for _, c := range []struct {
		why      string
		try      int
		owner    string
		initMode int32
		answered time.Duration
		want     bool
	}{
		{"the first of two tries", 1, "", wire.PopFromLast, time.Millisecond, true},
		{"the last try", 2, "", wire.PopFromLast, time.Millisecond, false},
		{"the last try of an owner", 2, "push", wire.PopFromLast, time.Millisecond, true},
		{"a pop from the first message", 1, "push", wire.PopFromFirst, time.Millisecond, false},
		{"a start that is a second old", 1, "push", wire.PopFromLast, time.Second, false},
	} {
		x := &Exchange{Model: &Model{attempts: map[string]int{"id": 2}}, process: &process{broker: &brokerState{}}, Answered: int64(c.answered)}
		x.try = c.try
		p := &poll{Exchange: x, PopRequest: wire.PopRequest{AttemptID: "id", Owner: c.owner, InitMode: c.initMode}, code: wire.ReqPop}
		if got := p.endsBeforeItsStart(); got != c.want {
			t.Errorf("%s: excused = %t, want %t", c.why, got, c.want)
		}
	}
}

func TestOnlyASlaveThatAcknowledgesUnsyncedMayForgetAConfirmation(t *testing.T) {
	for class, want := range map[ha.AckClass]ha.LogOffset{ha.ClassDurable: 100, ha.ClassReceived: 0} {
		b := &brokerState{o: &broker.Options{}}
		b.o.AckClass = class
		b.tell(100, 1)
		new(Model).seeBrokerEvent(&process{broker: b}, event.Event{Kind: event.PromotionBegun})
		if b.told.end != want {
			t.Errorf("%v: it must show %d, want %d", class, b.told.end, want)
		}
	}
}

func TestOnlyALaterHeartbeatOfItsGroupOnItsConnectionDisplacesAMember(t *testing.T) {
	member := func(group string, session node.SessionID, entered, refreshed int) *membership {
		return &membership{ConsumerData: wire.ConsumerData{GroupName: group}, session: session, entered: entered, refreshed: refreshed}
	}
	for why, c := range map[string]struct {
		other *membership
		want  bool
	}{
		"a later first heartbeat": {member("g", 1, 6, 0), true},
		"a later second one":      {member("g", 1, 1, 6), true},
		"an earlier one":          {member("g", 1, 4, 0), false},
		"another group":           {member("h", 1, 6, 0), false},
		"another connection":      {member("g", 2, 6, 0), false},
	} {
		own := member("g", 1, 2, 5)
		if got := (&clients{all: []*membership{own, c.other}}).displaced(own); got != c.want {
			t.Errorf("%s: displaced = %t, want %t", why, got, c.want)
		}
	}
}

func TestAdviceCountsFromALeadersSecondAnswer(t *testing.T) {
	var a advice
	advised := &wire.Frame{Head: wire.Head{Ext: wire.Ext{{Key: "lsAdvised", Value: "true"}}}}
	for i, c := range []struct {
		from node.SessionID
		want int64
	}{{1, 0}, {1, 1}, {2, 1}, {2, 3}, {2, 4}} {
		if a.seeAnswer(requestID{session: c.from}, advised, int64(i)); a.at != c.want {
			t.Errorf("after answer %d: advised at %d, want %d", i, a.at, c.want)
		}
	}
}

func TestOnlyPaddingExtendsALog(t *testing.T) {
	for following, want := range map[int]int64{0: 90, 5: 90, 10: 100} {
		if got := paddedEnd(90, following, 100); got != want {
			t.Errorf("with %d bytes after the last record: end = %d, want %d", following, got, want)
		}
	}
}

func TestTheSpareDisturbsOnlyAQuorumThatHasIt(t *testing.T) {
	m := &Model{setup: &setup.Setup{Controllers: 3}}
	m.controllerNodes = []string{"c1", "c2", "c3", "c4"}
	for _, voters := range []int{3, 4} {
		state := &appliedState{}
		state.Voters = slices.Grow(state.Voters, voters)[:voters]
		x := &Exchange{Model: m, process: &process{controller: &controllerState{latest: state}}}
		if got := x.quorumNodes(); len(got) != voters {
			t.Errorf("with %d voters: the quorum is %v", voters, got)
		}
	}
}

func TestOnlyAMoveBackGivesAGroupItsFirstOffset(t *testing.T) {
	for _, c := range []struct {
		why      string
		from, to int64
		stored   int64
		want     bool
	}{
		{"a move back without an offset", 3, 0, -1, true},
		{"a move forward", 0, 3, -1, false},
		{"a group that has an offset", 3, 0, 2, false},
	} {
		if got := storesTarget(c.from, c.to, offsets{values: []int64{c.stored}}); got != c.want {
			t.Errorf("%s: stored = %t, want %t", c.why, got, c.want)
		}
	}
}

func TestOnlyADisturbedMasterSendsUnseen(t *testing.T) {
	seen := transfer{sends: Span{10, 20}}
	for calm, want := range map[bool]Span{true: {10, 20}, false: {10, 30}} {
		if got := seen.maySend(30, calm); got != want {
			t.Errorf("calm = %t: it may have sent %v, want %v", calm, got, want)
		}
	}
}

func TestAFindingAboutConnectionsIsFirm(t *testing.T) {
	x := &Exchange{Model: emptyModel(t)}
	x.Wrong("the disk may lag")
	x.atOnce(func() {})
	if x.firm || x.problem != "the disk may lag" {
		t.Errorf("without a finding: firm = %t, problem = %q", x.firm, x.problem)
	}
	x.atOnce(func() { x.Wrong("no such stream") })
	if !x.firm || x.problem != "no such stream" {
		t.Errorf("with a finding: firm = %t, problem = %q", x.firm, x.problem)
	}
}

func TestAStreamFollowsItsOwnFrames(t *testing.T) {
	var b brokerState
	see := func(s node.SessionID, h wire.Replica, size int) {
		b.seeReplication(s, &wire.Frame{Replica: &h, Body: make([]byte, size)})
	}
	see(1, wire.Replica{Kind: wire.ReplicaHello, Self: ha.Incarnation{Broker: 2}}, 0)
	see(2, wire.Replica{Kind: wire.ReplicaHello, Self: ha.Incarnation{Broker: 3}}, 0)
	see(1, wire.Replica{Kind: wire.ReplicaStart, Offset: 100}, 0)
	see(1, wire.Replica{Kind: wire.ReplicaAppend, Offset: 100, Confirm: 90}, 50)
	see(1, wire.Replica{Kind: wire.ReplicaAck, Offset: 120}, 0)
	want := []stream{
		{session: 1, slave: ha.Incarnation{Broker: 2}, started: true, acked: 120, sent: 150, confirm: 90},
		{session: 2, slave: ha.Incarnation{Broker: 3}},
	}
	for i, s := range b.streams {
		if s != want[i] {
			t.Errorf("stream %d = %+v, want %+v", i, s, want[i])
		}
	}
}

func TestTheSetIsUnknownUntilItsChangeHasSucceeded(t *testing.T) {
	var a advice
	answer := func(id requestID, code int32) { a.seeAnswer(id, &wire.Frame{Head: wire.Head{Code: code}}, 0) }
	alter := requestID{1, 7}
	a.seeRequest(alter, &wire.Frame{Head: wire.Head{Code: wire.ReqAlterSyncStateSet}})
	answer(requestID{1, 8}, wire.CodeSuccess)
	answer(alter, wire.CodeSystemError)
	if !a.altering {
		t.Error("the set is known after another request's success, or an unknown outcome")
	}
	answer(alter, wire.CodeSuccess)
	if a.altering {
		t.Error("the set is unknown after the success")
	}
}

func TestOnlyALookupOfThisExchangeCanBeLost(t *testing.T) {
	lookup := routeLookup{at: 5}
	if !lookup.lostSince(5, false) {
		t.Error("a lookup on a dead connection is not lost")
	}
	if lookup.lostSince(6, false) || lookup.lostSince(5, true) {
		t.Error("an earlier lookup, or one on a live connection, excuses a missing route")
	}
}

func TestACallBelongsToTheCopyOfAForwardedRequest(t *testing.T) {
	call := &wire.Frame{Head: wire.Head{Code: wire.ReqGetConsumerRunningInfo}}
	for passedOn, want := range map[bool]bool{false: true, true: false} {
		if got := (&Exchange{Request: call, PassedOn: passedOn}).awaits(call); got != want {
			t.Errorf("passed on = %t: it awaits the call = %t, want %t", passedOn, got, want)
		}
	}
}

func TestOnlyAnUnconfirmedMatchExcusesAnIncompleteQuery(t *testing.T) {
	q := promise.Queue{Messages: []promise.Message{{At: 100}, {At: 200}}}
	first := func(m promise.Message) bool { return m.At == 100 }
	if !anyFrom(q, 100, first) {
		t.Error("an unconfirmed match does not count")
	}
	if anyFrom(q, 200, first) {
		t.Error("a confirmed match counts, or an unconfirmed message without the key")
	}
}

func TestANameServerListsOnlyARegisteredMaster(t *testing.T) {
	member := func(role int64) []*registered { return []*registered{{BrokerID: role}} }
	n := &nameServer{groups: map[string]*routedGroup{"led": {members: member(masterRole), ledSince: 5}, "slave": {members: member(1)}}}
	if !n.listsMaster("led", 5) {
		t.Error("a registered master excuses a proxy's refusal")
	}
	if n.listsMaster("led", 4) || n.listsMaster("slave", 5) || n.listsMaster("unknown", 5) {
		t.Error("a later master, a slave or an unknown group counts as listed")
	}
}

func TestOnlyHeartbeatsOfOneConnectionOverlap(t *testing.T) {
	p := &process{}
	arrive := func(s node.SessionID) *Exchange {
		x := &Exchange{process: p, id: requestID{session: s}, Request: &wire.Frame{Head: wire.Head{Code: wire.ReqHeartbeat}}}
		x.noteOverlap()
		p.open = append(p.open, x)
		return x
	}
	if first, other, second := arrive(1), arrive(2), arrive(1); !first.overlapped || !second.overlapped || other.overlapped {
		t.Errorf("overlapped: the first %t, the second %t, that of another connection %t", first.overlapped, second.overlapped, other.overlapped)
	}
}

func TestOnlyTheSameRequestOnADeadConnectionCountsAsPassedOn(t *testing.T) {
	request := func(body string) *wire.Frame {
		return new(wire.NewRequest(wire.ReqLockBatch, 0, nil, []byte(body)))
	}
	same, other := &Exchange{Request: request("a")}, &Exchange{Request: request("b")}
	p := &process{proxy: &proxyState{}, open: []*Exchange{same, other}, upstream: map[requestID][]*Exchange{}}
	(&Model{processes: map[string]*process{"proxy1": p}}).OnDrop("proxy1", node.Dialled|1, request("a"))
	if !same.PassedOn || other.PassedOn {
		t.Errorf("passed on: the same request %t, another %t", same.PassedOn, other.PassedOn)
	}
}

func TestANameServerKeepsTheConnectionOfAnotherBroker(t *testing.T) {
	n := &nameServer{groups: map[string]*routedGroup{"a": {members: []*registered{{session: 1}}}}}
	n.hangUp(1)
	n.hangUp(2)
	if !slices.Equal(n.hungUp, []node.SessionID{2}) {
		t.Errorf("it has closed the connections %v, want only 2", n.hungUp)
	}
}

func TestOnlyARecentResetEndsAHeldPull(t *testing.T) {
	const asked = int64(time.Minute)
	for _, c := range []struct {
		r    reading
		want bool
	}{
		{reading{}, false},
		{reading{reset: true, resetAt: asked - int64(10*time.Second)}, false},
		{reading{reset: true, resetAt: asked + int64(time.Second)}, true},
	} {
		if got := c.r.resetEnds(asked); got != c.want {
			t.Errorf("%+v: %t, want %t", c.r, got, c.want)
		}
	}
}

func TestOnlyALongElectionTimeoutDelaysAConfirmation(t *testing.T) {
	o := broker.DefaultOptions()
	o.Mode = broker.ModeDLedger
	usual := confirmLimit(&o)
	o.DLegerElectionTimeout = time.Minute
	slow := confirmLimit(&o)
	o.Mode = broker.ModeController
	if usual != 5*time.Second || slow != 2*time.Minute || confirmLimit(&o) != usual {
		t.Errorf("the limits are %v, %v with a long timeout, and %v without DLedger", usual, slow, confirmLimit(&o))
	}
}
