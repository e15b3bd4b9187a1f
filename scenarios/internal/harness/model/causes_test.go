package model

import (
	"testing"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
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
