package core

import (
	"fmt"
	"testing"
	"time"

	"lockstep/node/broker/internal/metadata"
	"lockstep/node/wire"
)

// steadyCommitters turn a commit into one of a stock consumer, which waits for no answer.
var steadyCommitters = map[string]func(*wire.Head){
	"Java": func(h *wire.Head) { h.Language, h.Flag = wire.LanguageJava, wire.FlagOneway },
	"Go":   func(h *wire.Head) { h.Language, h.Version = wire.LanguageGo, wire.VersionGoClient },
	"C++":  func(h *wire.Head) { h.Language = wire.LanguageCPP },
}

// commitAs is commit for a stock consumer.
func (h *bench) commitAs(client, group string, queue int32, offset int64) int32 {
	f := h.request(wire.ReqUpdateConsumerOffset, &wire.UpdateOffsetRequest{ConsumerGroup: group, Topic: "T", QueueID: queue, CommitOffset: offset}, nil)
	steadyCommitters[client](&f.Head)
	h.put(1, f)
	return f.Head.Opaque
}

// benchWithGroups has ten messages in queue 0 of topic T, and offset 0 there for each group.
func benchWithGroups(t testing.TB, groups ...string) *bench {
	h := newBench(t, oneSegmentOptions())
	h.topic("T", 1)
	for range 10 {
		h.ok(h.send("T", 0, "a", "m"))
	}
	for _, group := range groups {
		h.commit(group, "T", 0, 0)
	}
	h.pass(time.Second)
	return h
}

func TestAwaitedCommitWaitsOnlyForItsRecord(t *testing.T) {
	h := benchWithGroups(t, "tool")
	h.stuck = true
	op := h.commit("tool", "T", 0, 3)
	h.run()
	if h.answer(1, op) != nil {
		t.Fatal("the commit was answered before its record was durable")
	}
	h.unstick()
	h.ok(h.answer(1, op))

	before := h.metaRecords()
	op = h.commit("tool", "T", 0, 3)
	h.run()
	h.ok(h.answer(1, op))
	if n := h.metaRecords() - before; n != 0 {
		t.Errorf("%d records for an offset that the log has, want 0", n)
	}
	h.restart(false, h.b.o)
	if got := h.loggedOffset("tool", "T", 0); got != 3 {
		t.Errorf("offset after a crash = %d, want 3", got)
	}
}

func TestAwaitedCommitsOfOneStepShareARecord(t *testing.T) {
	h := benchWithGroups(t, "a", "b")
	before := h.metaRecords()
	var ops []int32
	for offset := range int64(10) {
		ops = append(ops, h.commit("a", "T", 0, offset+1), h.commit("b", "T", 0, offset+1))
	}
	h.run()
	for _, op := range ops {
		h.ok(h.answer(1, op))
	}
	if n := h.metaRecords() - before; n != 1 {
		t.Errorf("%d records, want 1", n)
	}
	if got := h.loggedOffset("b", "T", 0); got != 10 {
		t.Errorf("logged offset = %d, want 10", got)
	}
}

func TestAwaitedCommitsCountOnceTowardsTheRowLimit(t *testing.T) {
	o := oneSegmentOptions()
	o.MaxOffsetRows = 4
	h := newBench(t, o)
	h.topic("T", 1)
	for i := range o.MaxOffsetRows + 1 {
		op := h.commit(fmt.Sprint("g", i), "T", 0, 0)
		h.run()
		if stored, fits := h.answer(1, op).Head.Code == wire.CodeSuccess, i < o.MaxOffsetRows; stored != fits {
			t.Errorf("row %d: stored = %v, want %v", i, stored, fits)
		}
	}
}

func TestAwaitedCommitsLeaveSteadyConsumersToTheirInterval(t *testing.T) {
	for client := range steadyCommitters {
		h := benchWithGroups(t, "tool", "steady")
		before := h.metaRecords()
		for offset := range int64(10) {
			h.commitAs(client, "steady", 0, offset+1)
			h.run()
			op := h.commit("tool", "T", 0, offset+1)
			h.run()
			h.ok(h.answer(1, op))
		}
		if got := h.loggedOffset("steady", "T", 0); got != 0 {
			t.Errorf("%s: offset %d was logged within the interval", client, got)
		}
		h.pass(h.b.o.CommitOffsetInterval)
		if got := h.loggedOffset("steady", "T", 0); got != 10 {
			t.Errorf("%s: logged offset after the interval = %d, want 10", client, got)
		}
		if n := h.metaRecords() - before; n != 11 {
			t.Errorf("%s: %d records, want 10 for the tool and 1 for the consumer", client, n)
		}
	}
}

// A group's state in a queue may keep messages that the offset passes, so it must not come later.
func TestAwaitedCommitTakesAlongOnlyItsOwnQueueStates(t *testing.T) {
	h := benchWithGroups(t, "tool", "steady")
	h.raiseLevel()
	own, other := metadata.OffsetKey{Group: "tool", Topic: "T"}, metadata.OffsetKey{Group: "steady", Topic: "T"}
	filters := []metadata.Filter{{Digest: 1, Text: "a"}, {Digest: 2, Text: "b"}}
	for _, k := range []metadata.OffsetKey{own, other} {
		h.b.metadata.SetFilters(k, filters)
	}
	h.run()
	for _, k := range []metadata.OffsetKey{own, other} {
		h.b.metadata.SetQueueState(k, 0, metadata.QueueState{Marks: []metadata.Mark{{Filter: 1, Offset: 2}}})
	}
	op := h.commit("tool", "T", 0, 5)
	h.run()
	h.ok(h.answer(1, op))
	h.restart(false, h.b.o)
	for k, want := range map[metadata.OffsetKey]bool{own: true, other: false} {
		if logged := len(h.b.metadata.Subscription(k).Queue(0).Marks) > 0; logged != want {
			t.Errorf("group %s: marks are logged = %v, want %v", k.Group, logged, want)
		}
	}
}
