package core

import (
	"slices"
	"testing"
	"time"

	"lockstep/node"
	"lockstep/node/wire"
)

// newForwardingBench has the topics Plain and Ordered.
func newForwardingBench(t *testing.T) *bench {
	o := thinOptions()
	o.NamesrvAddr = []string{"10.0.0.200:9876"}
	h := newBench(t, o)
	h.topic("Plain", 1)
	h.ok(h.call(wire.ReqCreateTopic, &wire.CreateTopicRequest{Topic: "Ordered", DefaultTopic: "TBW102", ReadQueueNums: 1, WriteQueueNums: 1,
		Perm: wire.PermRead | wire.PermWrite, TopicFilterType: wire.FilterTypeSingleTag, Order: true}, nil))
	return h
}

func (h *bench) replace() { h.electUnasked(2, "10.0.0.2:10911", "10.0.0.2:10912") }

// sendAs returns the answer that comes at once, or nil.
func (h *bench) sendAs(c *wire.Client, s node.SessionID, topic string, flag int32) *wire.Frame {
	f := h.request(wire.ReqSendMessage, sendHeader(topic, 0, ""), []byte("m"))
	c.Announce(&f.Head)
	f.Head.Flag = flag
	h.put(s, f)
	h.run()
	return h.answer(s, f.Head.Opaque)
}

func TestWhichSendsAReplacedMasterForwards(t *testing.T) {
	for name, c := range map[string]struct {
		client    *wire.Client
		topic     string
		flag      int32
		forwarded bool
	}{
		"awaited":           {wire.Java4, "Plain", 0, false},
		"one-way, in order": {wire.Java4, "Ordered", wire.FlagOneway, true},
		"Go":                {wire.Go, "Plain", 0, true},
		"Go, in order":      {wire.Go, "Ordered", 0, false},
		"C++":               {wire.CPP, "Plain", 0, true},
		"C++, in order":     {wire.CPP, "Ordered", 0, false},
	} {
		h := newForwardingBench(t)
		h.replace()
		h.pass(time.Minute)
		answer := h.sendAs(c.client, 1, c.topic, c.flag)
		if got := h.b.forward.forwarded() == 1; got != c.forwarded || got == (answer != nil) {
			t.Errorf("%s: forwarded = %v with the answer %v, want %v", name, got, answer, c.forwarded)
		}
		h.pass(time.Second)
		if closed := slices.Contains(h.closed, 1); closed == c.forwarded {
			t.Errorf("%s: closed = %v", name, closed)
		}
	}
}

func TestAReplacedMasterEndsPollsBeforeItCloses(t *testing.T) {
	h := newForwardingBench(t)
	h.replace()
	poll := h.request(wire.ReqPull, &wire.PullRequest{ConsumerGroup: "G", Topic: "Plain", SysFlag: wire.PullSuspend, SuspendTimeoutMillis: 15000}, nil)
	h.put(1, poll)
	h.sendAs(wire.Java4, 1, "Plain", 0)
	h.pass(time.Second)
	h.want(h.answer(1, poll.Head.Opaque), wire.CodeServiceNotAvailable, "closes the connection")
}

func TestAReplacedMasterRefusesWhatHasWaitedInItsQueue(t *testing.T) {
	h := newForwardingBench(t)
	h.stuck = true
	h.sendAs(wire.Java4, 2, "Plain", wire.FlagOneway)
	h.pass(time.Second)
	h.sendAs(wire.Go, 1, "Ordered", 0)
	h.sendAs(wire.Go, 1, "Plain", 0)
	h.pass(3 * time.Second) // both are answered early
	if waiting := h.b.sends.Unheard(); waiting != 2 {
		t.Fatalf("%d sends wait, want 2", waiting)
	}
	h.replace()
	h.unstick()
	h.pass(100 * time.Millisecond)
	if got := h.b.forward.forwarded(); got != 1 || h.b.sends.Unheard() != 0 {
		t.Errorf("%d sends are forwarded and %d wait, want only the one to Plain forwarded", got, h.b.sends.Unheard())
	}
}

func TestAMasterThatReturnsTrustsItsConnectionsOnlyIfNobodyElseHasLed(t *testing.T) {
	for replaced, want := range map[bool]int32{false: wire.CodeSuccess, true: wire.CodeServiceNotAvailable} {
		h := newForwardingBench(t)
		if replaced {
			h.epoch++ // of which it has heard nothing
		}
		h.electUnasked(1, h.b.o.Address, "")
		h.want(h.sendAs(wire.Java4, 1, "Plain", 0), want, "")
	}
}
