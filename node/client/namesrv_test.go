package client

import (
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/node/wire"
)

// eachDeadNameServer runs a test with either of two name servers silent, or with dials to it hanging.
func eachDeadNameServer(t *testing.T, change func(*Options), test func(r *rig, dead string)) {
	t.Helper()
	for _, dead := range []string{ns1, ns2} {
		for _, dialHangs := range []bool{false, true} {
			r := newRig(t, func(o *Options) {
				o.NamesrvAddrs = []string{ns1, ns2}
				change(o)
			})
			r.silent[dead], r.hang[dead] = true, dialHangs
			test(r, dead)
		}
	}
}

func TestSendDoesNotWaitOutADeadNameServer(t *testing.T) {
	eachDeadNameServer(t, func(*Options) {}, func(r *rig, dead string) {
		r.routes["T"], r.routes["U"] = routed(1, "ga", addrA), routed(1, "ga", addrA)
		r.send(Message{})
		r.advance(routePatience)
		r.stored(r.next(), 0, 0)
		r.want(r.outcome(), Done, 0, TryDone)
		if n := len(r.asked); slices.Contains(r.dials, dead) {
			r.send(Message{Topic: "U"})
			if len(r.asked) != n+1 || strings.HasPrefix(r.asked[n], dead) {
				t.Errorf("asked %v although %s is dead", r.asked[n:], dead)
			}
		}
	})
}

func TestHalfOpenStreamToANameServerIsClosed(t *testing.T) {
	r := newRig(t, func(o *Options) { o.NamesrvAddrs = []string{ns1, ns2} })
	r.routes["T"], r.silent[ns1] = routed(1, "ga", addrA), true
	r.send(Message{})
	r.advance(routePatience)
	r.stored(r.next(), 0, 0)
	for range 8 {
		r.advance(r.c.opt.PollNameServerInterval)
		r.send(Message{})
		r.stored(r.next(), 0, 0)
	}
	if !slices.Contains(r.closed, ns1) || slices.Contains(r.closed, ns2) {
		t.Errorf("closed %v, want the stream to %s", r.closed, ns1)
	}
}

func TestDeadNameServerDoesNotKeepATopicFromBeingCreated(t *testing.T) {
	eachDeadNameServer(t, func(o *Options) { o.CreateTopicIfAbsent = true }, func(r *rig, _ string) {
		r.routes[templateTopic] = routed(1, "ga", addrA)
		r.send(Message{})
		r.advance(r.c.opt.RouteTimeout)
		r.stored(r.next(), 0, 0)
		r.want(r.outcome(), Done, 0, TryDone)
	})
}

func TestNoSuchTopicWhileANameServerIsDead(t *testing.T) {
	eachDeadNameServer(t, func(*Options) {}, func(r *rig, _ string) {
		r.send(Message{})
		r.advance(r.c.opt.RouteTimeout)
		r.want(r.outcome(), NotDone, wire.CodeTopicNotExist)
	})
}

func TestSlowNameServersAnswerStillCounts(t *testing.T) {
	r := newRig(t, func(o *Options) { o.NamesrvAddrs = []string{ns1, ns2} })
	r.routes["T"] = routed(1, "ga", addrA)
	r.silent[ns1], r.silent[ns2] = true, true
	r.send(Message{})
	first := *r.c.routes.byTopic["T"].asks[0]
	r.advance(500 * time.Millisecond)
	route := r.routes["T"]
	r.answer(sentFrame{session: first.conn.id, Frame: wire.Frame{Head: wire.Head{Opaque: first.opaque}}}, 0, "", nil, wire.MarshalBody(&route))
	r.stored(r.next(), 0, 0)
	r.want(r.outcome(), Done, 0, TryDone)
}
