package core

import (
	"strings"
	"testing"
	"time"

	"lockstep/node/broker/internal/metadata"
	"lockstep/node/wire"
)

func TestPopResetBetweenMessagesInFlight(t *testing.T) {
	for _, levelKnown := range []bool{true, false} {
		h := newPendingBench(t, benchOptions())
		h.sendAll("a", "b", "c", "d")
		held := h.wantPop("a/1 b/1 c/1 d/1")
		h.ok(h.ack(held[1]))
		h.ok(h.ack(held[2]))
		if !levelKnown {
			h.reopen(0)
		}
		h.ok(h.call(wire.ReqResetOffset, &wire.ResetOffsetRequest{Topic: "T", Group: "G", QueueID: new(int32), Offset: new(int64(1))}, nil))
		h.reopenPop()
		h.wantCommitted(1)
		h.wantPop("b/1 c/1 d/1")
	}
}

func TestPopDeadLetterOfAnExpiredMessageFreesItsQueue(t *testing.T) {
	o := benchOptions()
	o.FileReservedTime, o.CleanResourceInterval, o.MappedFileSizeCommitLog = time.Second, time.Second, 16<<10
	h := newPendingBench(t, o)
	h.tuneGroup(func(c *wire.SubscriptionGroupConfig) { c.ConsumeMessageOrderly = true })
	h.sendAll("a")
	attempt := func(r *wire.PopRequest) { r.AttemptID, r.InvisibleTime = "first", time.Hour.Milliseconds() }
	m := h.wantPop("a/1", attempt)[0]
	h.topic("U", 1)
	for range 40 {
		h.ok(h.send("U", 0, "", strings.Repeat("x", 2000)))
	}
	h.pass(time.Minute)
	h.sendAll("b")
	h.want(h.startPop(attempt)(), wire.CodeSystemError, "attemptId")
	waiting := h.startPop(waitFor(time.Minute))
	if waiting() != nil {
		t.Fatal("a repeated pop has freed the queue while its holder may still work")
	}
	h.want(h.call(wire.ReqDeadLetter, m.handle.Ack("G", "T"), nil), wire.CodeNoMessage, "expired")
	h.wantPopped(waiting(), "b/1")
	if lost := h.b.pop.Counts().Lost; lost != 1 {
		t.Errorf("%d messages count as lost, want 1", lost)
	}
}

// What a repeat leaves out would be renewed for a consumer that has never seen it.
func TestRepeatedPopGetsItsWholeBatchOrFails(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	h.topic("T", 2)
	attempt := func(id string) func(*wire.PopRequest) {
		return func(r *wire.PopRequest) { r.AttemptID, r.Owner = id, id }
	}
	h.sendAll("a")
	h.wantPop("a/1", attempt("first"))
	h.sendAll("b")
	h.ok(h.send("T", 1, "", "c"))
	size := len(h.ok(h.startPop(attempt("second"))()).Body)

	h.reopenPop()
	h.put(1, h.request(wire.ReqPop, popHeader(attempt("first")), nil)) // it is reading queue 0 when the second looks
	second := h.startPop(attempt("second"))
	if h.pass(50 * time.Millisecond); len(h.ok(second()).Body) != size {
		t.Error("the repeat has got a part of its batch")
	}

	limit := h.b.o.MaxTransferBytesOnMessageInMemory
	h.b.o.MaxTransferBytesOnMessageInMemory = 1
	second = h.startPop(attempt("second"))
	if h.pass(50 * time.Millisecond); len(h.ok(second()).Body) != size {
		t.Error("after the limit was lowered, the repeat has got a part of its batch")
	}
	h.b.o.MaxTransferBytesOnMessageInMemory = limit

	h.b.o.MaxDiskReads = 0
	h.b.env.Budget.Reading("G", 1)
	second = h.startPop(attempt("second"))
	h.pass(2 * time.Second)
	h.want(second(), wire.CodeSystemError, "attemptId")
}

// A simple consumer asks for its topics in strict rotation.
func TestPopsInRotationReachEveryQueue(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	h.topic("T", 2)
	h.topic("U", 2)
	for range 16 {
		h.ok(h.send("T", 0, "", "0"))
		h.ok(h.send("T", 1, "", "1"))
	}
	for range 16 {
		h.ok(h.startPop(atMost(1))())
		h.wantPop("", func(r *wire.PopRequest) { r.Topic = "U" })
	}
	for id := range int32(2) {
		if _, received := h.b.metadata.State().Popped(metadata.OffsetKey{Group: "G", Topic: "T"}, id); received == 0 {
			t.Errorf("queue %d is never served while the other has a backlog", id)
		}
	}
}

// Another poll's empty search says nothing about a batch that is in flight.
func TestRepeatedPopDoesNotWaitBehindAnIdlePoll(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	attempt := func(r *wire.PopRequest) { r.AttemptID, r.Owner = "first", "first" }
	h.sendAll("a")
	h.wantPop("a/1", attempt)

	h.reopenPop()
	idle := h.startPop(waitFor(time.Minute))
	repeat := h.startPop(attempt, waitFor(time.Minute))
	h.pass(50 * time.Millisecond)
	h.wantPopped(repeat(), "a/1")
	if idle() != nil {
		t.Error("the idle poll has been answered")
	}
}
