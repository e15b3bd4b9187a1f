package core

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"lockstep/node/wire"
)

func windowOptions() Options {
	o := benchOptions()
	o.DeduplicationWindow = time.Minute
	return o
}

// placeOf is all that an answer says about where a message is.
func (h *bench) placeOf(f *wire.Frame) string {
	r := h.ok(f).SendOK
	id := r.MsgID
	if id == "" {
		id = string(r.Stored.AppendText(nil))
	}
	return strings.Join([]string{id, strconv.Itoa(int(r.QueueID)), strconv.FormatInt(r.QueueOffset, 10), r.RecallHandle}, " ")
}

// tried makes a request as a proxy does.
func (h *bench) tried(id string, again bool, code int32, header any, body string) *wire.Frame {
	f := h.request(code, header, []byte(body))
	f.SetRelayed(wire.Relayed{Try: id, Repeated: again})
	return h.callAs("JAVA", f)
}

func TestProxysResendIsStoredOnce(t *testing.T) {
	for _, resendFirst := range []bool{false, true} {
		h := newPendingBench(t, benchOptions())
		send := sendHeader("T", 0, "")
		first := h.placeOf(h.tried("1", resendFirst, wire.ReqSendMessage, send, "m"))
		back := &wire.SendBackRequest{Group: "cg", Offset: int64(h.recordAt("T", 0).Physical)}
		h.ok(h.tried("2", resendFirst, wire.ReqSendBack, back, ""))
		if !resendFirst {
			h.reopen(0)
			h.tried("2", true, wire.ReqSendBack, back, "") // may be refused while the log is read
		}
		if again := h.placeOf(h.tried("1", !resendFirst, wire.ReqSendMessage, send, "m")); again != first {
			t.Errorf("the answers are %q and %q", first, again)
		}
		h.ok(h.tried("2", !resendFirst, wire.ReqSendBack, back, ""))
		h.ok(h.tried("3", true, wire.ReqSendMessage, send, "m"))
		h.pass(time.Minute)
		h.wantQueue("T", "m", "m")
		h.wantQueue("%RETRY%cg", "m")
	}
}

func TestWindow(t *testing.T) {
	for kind, properties := range map[string][]string{"plain": nil, "timer": {"TIMER_DELAY_SEC", "20"}, "level": {"DELAY", "3"}} {
		t.Run(kind, func(t *testing.T) {
			h := newPendingBench(t, windowOptions())
			h.topic("T", 2)
			send := func(queue int32) string {
				return h.placeOf(h.call(wire.ReqSendMessage, sendHeader("T", queue, props(properties...)+props("UNIQ_KEY", "k")), []byte("m")))
			}
			first := send(0)
			for i, step := range []func(){func() {}, func() { h.reopen(0) }, func() { h.pass(30 * time.Second) }, func() { h.reopen(0) }} {
				if step(); send(1) != first {
					t.Fatalf("step %d: the answer is %q, at first %q", i, send(1), first)
				}
			}
			h.pass(31 * time.Second)
			send(0)
			h.pass(30 * time.Second)
			h.wantQueue("T", "m", "m")
		})
	}
}

func TestWindowIsOffByDefault(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	h.ok(h.sendWith("m", "UNIQ_KEY", "k"))
	h.ok(h.sendWith("m", "UNIQ_KEY", "k"))
	h.wantQueue("T", "m", "m")
}

func TestSendAfterItsOriginalHasGone(t *testing.T) {
	h := newPendingBench(t, windowOptions())
	timer := func() *wire.Frame { return h.ok(h.sendWith("timer", "UNIQ_KEY", "k", "TIMER_DELAY_SEC", "6")) }
	timer()
	h.ok(h.recall(timer()))
	timer()
	for _, decision := range []int32{wire.TransactionRollback, wire.TransactionCommit} {
		end := h.begin("half")
		if again := h.begin("half"); again.CommitLogOffset != end.CommitLogOffset {
			t.Errorf("the half message is at %d and %d", end.CommitLogOffset, again.CommitLogOffset)
		}
		end.CommitOrRollback = decision
		h.ok(h.call(wire.ReqEndTransaction, &end, nil))
	}
	h.begin("half")
	h.pass(10 * time.Second)
	h.wantQueue("T", "half", "timer")
	if n := h.b.pending.Count(0) + h.b.pending.Count(1); n != 0 {
		t.Errorf("%d messages are pending", n)
	}

	both := func() string { return h.placeOf(h.sendWith("m", "UNIQ_KEY", "k")) }
	before, handle := both(), h.placeOf(timer())
	h.ok(h.call(wire.ReqDeleteTopicInBroker, &wire.TopicRequest{Topic: "T"}, nil))
	h.topic("T", 1)
	if both() == before || h.placeOf(timer()) == handle {
		t.Error("a send matches a message of the deleted topic")
	}
}

func TestRepeatedBatch(t *testing.T) {
	h := newPendingBench(t, windowOptions())
	send := func(keys ...string) string {
		var entries []wire.BatchEntry
		for _, key := range keys {
			entries = append(entries, wire.BatchEntry{Body: []byte(key), Properties: props("UNIQ_KEY", key)})
		}
		header := sendHeader("T", 0, "")
		header.Batch = true
		return h.placeOf(h.call(wire.ReqSendBatch, header, batchBody(entries...)))
	}
	send("a", "a") // as if the rest had been truncated
	if first, again := send("a", "a", "b"), send("a", "a", "b"); first != again {
		t.Errorf("the answers are %q and %q", first, again)
	}
	h.wantQueue("T", "a", "a", "b")
}

func TestBoundShortensTheWindow(t *testing.T) {
	o := windowOptions()
	o.DeduplicationMaxMessages = 2
	h := newPendingBench(t, o)
	for _, key := range []string{"a", "b", "c", "c", "a"} {
		h.ok(h.sendWith(key, "UNIQ_KEY", key))
	}
	h.wantQueue("T", "a", "b", "c", "a")
	if c := h.b.repeats.Counts(); c.Shortened != 2 || c.Repeats != 1 {
		t.Errorf("counts %+v", c)
	}
}

func TestRecordsThatSeemOutdatedKeepTheLastSends(t *testing.T) {
	o := windowOptions()
	o.DeduplicationMaxMessages = 16
	h := newBench(t, o)
	send := func(id string, again bool) string {
		return h.placeOf(h.tried(id, again, wire.ReqSendMessage, sendHeader("T", 0, ""), id))
	}
	var last string
	for _, id := range []string{"1", "2", "3", "4"} {
		last = send(id, false)
	}
	h.restart(true, o)
	h.now.Wall += time.Hour.Milliseconds()
	h.lead()
	if again := send("4", true); again != last {
		t.Errorf("the resend is at %q, want %q", again, last)
	}
	if n := h.b.repeats.Len(); n != 2 {
		t.Errorf("%d sends are remembered, want 2", n)
	}
}
