package core

import (
	"testing"
	"time"

	"lockstep/node/wire"
)

// workOfAMessage is what a master spends on one message for 100 waiting pops, whose group has had firstTags before.
func workOfAMessage(t *testing.T, firstTags string) (work int64) {
	tags := func(text string) func(*wire.PopRequest) {
		return func(r *wire.PopRequest) { r.ExpType, r.Exp = wire.ExpressionTag, text }
	}
	h := newPendingBench(t, benchOptions())
	h.topic("T", 16)
	h.wantPop("", tags(firstTags))
	for range 100 {
		h.startPop(tags("a||b"), waitFor(time.Minute))
	}
	h.pass(time.Second)
	before := h.work
	h.sendAll("a")
	h.pass(time.Second)
	return h.work - before
}

func TestAFormerFilterDoesNotMakeEveryWaitingPopSearch(t *testing.T) {
	steady, changed := workOfAMessage(t, "a||b"), workOfAMessage(t, "a")
	if steady == 0 || changed > 3*steady {
		t.Errorf("a message costs %d after a change of the filter, and %d without one", changed, steady)
	}
}

// Only the changes that concern a waiting pop wake it, so each kind must.
func TestWaitingPopHearsOfItsOwnChanges(t *testing.T) {
	unreadable, disabled := topicHeader("T", 1), wire.NewSubscriptionGroup("G")
	unreadable.Perm, disabled.ConsumeEnable = wire.PermWrite, false
	for name, c := range map[string]struct {
		code   int32
		header any
		body   []byte
		want   int32
	}{
		"topic's permission":  {wire.ReqCreateTopic, unreadable, nil, wire.CodeNoPermission},
		"deleted topic":       {wire.ReqDeleteTopicInBroker, &wire.TopicRequest{Topic: "T"}, nil, wire.CodeTopicNotExist},
		"disabled group":      {wire.ReqUpdateGroup, nil, wire.MarshalBody(disabled), wire.CodeNoPermission},
		"broker's permission": {wire.ReqUpdateBrokerConfig, nil, []byte("brokerPermission=2\n"), wire.CodeNoPermission},
		"reset":               {wire.ReqResetOffset, &wire.ResetOffsetRequest{Topic: "T", Group: "G", Force: true}, nil, wire.CodeSuccess},
	} {
		t.Run(name, func(t *testing.T) {
			h := newPendingBench(t, benchOptions())
			h.sendAll("a")
			h.ok(h.ack(h.wantPop("a/1")[0]))
			answer := h.startPop(waitFor(time.Minute))
			if f := answer(); f != nil {
				t.Fatalf("the pop does not wait: %d %s", f.Head.Code, f.Head.Remark)
			}
			h.call(c.code, c.header, c.body)
			if f := answer(); f == nil || f.Head.Code != c.want {
				t.Errorf("the waiting pop gets %v, want code %d", f, c.want)
			}
		})
	}
}
