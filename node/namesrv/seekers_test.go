package namesrv

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"lockstep/node"
	"lockstep/node/wire"
)

func TestSeekersFindTheirOwnGroup(t *testing.T) {
	ask := func(group, addr string) wire.MemberGroupRequest {
		return wire.MemberGroupRequest{ClusterName: "c", BrokerName: group, Seeker: addr}
	}
	var ss seekers
	for _, h := range []wire.MemberGroupRequest{ask("a", "h1:1"), ask("a", "h2:1"), ask("a", "h2:1"), ask("b", "h3:1"), ask("a", "no address")} {
		ss.note(h, 0)
	}
	if got := ss.of(ask("a", "h1:1"), 1); !slices.Equal(got, []string{"h2:1"}) {
		t.Errorf("h1 finds %v", got)
	}
	if got := ss.of(ask("a", "h1:1"), node.Time(0).Add(seekerLifetime)); got != nil {
		t.Errorf("h1 still finds %v", got)
	}
	for i := range 2 * maxSeekers {
		ss.note(ask("b", fmt.Sprintf("h%d:2", i)), 0)
	}
	if len(ss) != maxSeekers {
		t.Errorf("%d seekers are kept", len(ss))
	}
}

func TestExitIsKeptForDoctorAlone(t *testing.T) {
	h := wire.MemberGroupRequest{ClusterName: "c", BrokerName: "a", Seeker: "h1:1", Exit: "a copy"}
	var ss seekers
	ss.note(h, 0)
	h.Seeker, h.Exit = "h2:1", strings.Repeat("x", wire.MaxExitBytes+1)
	ss.note(h, 0)
	if got := ss.of(h, 1); got != nil {
		t.Errorf("a peer is sent to %v", got)
	}
	if got := ss.all(node.Time(0).Add(exitLifetime - 1)); len(got) != 1 || got[0].Exit != "a copy" {
		t.Errorf("doctor finds %v", got)
	}
	if got := ss.all(node.Time(0).Add(exitLifetime)); got != nil {
		t.Errorf("doctor still finds %v", got)
	}
}

func TestRegistrationEndsAnExit(t *testing.T) {
	r := newRig(t, nil)
	r.up(1)
	r.n.seekers.note(wire.MemberGroupRequest{BrokerName: "other", Seeker: addrX, Exit: "the wrong name"}, 0)
	r.mustRegister(1, broker{group: "g", addr: addrX})
	if got := r.n.seekers.all(0); got != nil {
		t.Errorf("doctor still finds %v", got)
	}
}

func TestDoctorFindsAnOutrankedMaster(t *testing.T) {
	r := newRig(t, nil)
	r.up(1)
	r.up(2)
	former := broker{group: "g", addr: addrX, epoch: 5}
	r.mustRegister(1, former)
	r.register(2, broker{group: "g", addr: addrY, epoch: 2})
	if got := r.n.outrankedMasters(); len(got) != 1 || got[0].Addr != addrY || !got[0].Outranked {
		t.Errorf("doctor finds %v", got)
	}
	r.mustRegister(1, former)
	if got := r.n.outrankedMasters(); got != nil {
		t.Errorf("doctor still finds %v", got)
	}
}
