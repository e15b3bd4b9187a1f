package proxy

import (
	"testing"
	"time"

	"lockstep/node"
	"lockstep/node/wire"
)

const (
	crowd        = 640
	firstOfCrowd = node.SessionID(100)
)

func (r *rig) dials(addr string) (sessions []node.SessionID) {
	for s, to := range r.addrs {
		if to == addr {
			sessions = append(sessions, s)
		}
	}
	return sessions
}

// asked finds the connection to a server that has got a request.
func (r *rig) asked(addr string, code int32) (node.SessionID, *wire.Head) {
	for _, s := range r.dials(addr) {
		for _, f := range r.sent[s] {
			if f.Head.Code == code {
				return s, &f.Head
			}
		}
	}
	return 0, nil
}

// crowdedRig has lost its master under many long polls.
func crowdedRig(t *testing.T) *rig {
	r := newRig(t)
	for s := firstOfCrowd; s < firstOfCrowd+crowd; s++ {
		r.p.SessionUp(r.now, s, node.Peer{Local: r.p.Listeners()[1].Addr})
		r.give(s, longPoll())
	}
	r.give(alice, send("1"))
	r.dead["a1:1"] = true
	for _, s := range r.dials("a1:1") {
		r.p.SessionDown(r.now, s, "reset")
	}
	clear(r.addrs)
	r.wait(300 * time.Millisecond)
	if n := len(r.dials("a1:1")); n > crowd/4 {
		t.Errorf("%d dials of a dead master", n)
	}
	return r
}

func TestHeldSendGoesAheadOfACrowd(t *testing.T) {
	r := crowdedRig(t)
	r.give(firstOfCrowd, request(wire.ReqGetConsumerList))
	r.list("n1:1", 0, "a2:1", 2)
	r.wait(190 * time.Millisecond)
	upstream, held := r.asked("a2:1", wire.ReqSendMessage)
	if n := len(r.dials("a2:1")); held == nil || n > crowd/8 {
		t.Fatalf("%d dials, and the send is %v", n, held)
	}
	r.give(upstream, wire.NewResponse(held, wire.CodeSuccess, nil, nil))
	r.wait(120 * time.Millisecond)
	if _, list := r.asked("a2:1", wire.ReqGetConsumerList); list != nil || len(r.dials("a2:1")) != crowd+1 {
		t.Errorf("%d dials, and the list was asked for: %v", len(r.dials("a2:1")), list)
	}
	r.wait(300 * time.Millisecond)
	if _, list := r.asked("a2:1", wire.ReqGetConsumerList); list == nil {
		t.Error("the list is still held")
	}
}

func TestCrowdReconnectsWithoutAnAnswerToTheSend(t *testing.T) {
	for _, master := range []string{"a1:1", "a2:1"} {
		r := crowdedRig(t)
		for s := firstOfCrowd; s < firstOfCrowd+crowd/2; s++ {
			r.p.SessionDown(r.now, s, "closed")
		}
		clear(r.addrs)
		r.dead[master] = false
		r.list("n1:1", 0, master, 2)
		r.wait(700 * time.Millisecond)
		if n := len(r.dials(master)); n != crowd/2+1 {
			t.Errorf("%d dials of %s", n, master)
		}
	}
}

func TestCommitDoesNotExpireBehindACrowd(t *testing.T) {
	r := crowdedRig(t)
	r.give(firstOfCrowd+crowd-1, request(wire.ReqUpdateConsumerOffset))
	r.wait(2450 * time.Millisecond)
	r.list("n1:1", 0, "a2:1", 2)
	r.wait(time.Second)
	if _, commit := r.asked("a2:1", wire.ReqUpdateConsumerOffset); commit == nil {
		t.Error("the commit has not reached the master")
	}
}
