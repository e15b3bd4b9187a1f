package broker

import (
	"testing"

	"lockstep/node/broker/internal/metadata"
)

func TestSubscriptionReturnsWhenTheClientThatRemovedItLeaves(t *testing.T) {
	h := newBench(t, benchOptions())
	subscribed := func() bool {
		_, found := h.b.consume.Inspect().Tags[metadata.OffsetKey{Group: "cg", Topic: "T"}]
		return found
	}
	h.ok(h.heartbeat(1, "reader", "cg", sub("T", "a", 1)))
	h.ok(h.heartbeat(2, "idle", "cg"))
	if subscribed() {
		t.Fatal("a heartbeat without subscriptions has kept the group's")
	}
	h.b.SessionDown(h.now, 2, "closed")
	h.run()
	if !subscribed() {
		t.Error("the remaining client's subscription waits for its next heartbeat")
	}
}
