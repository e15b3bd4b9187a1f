package broker

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"lockstep/internal/health"
	"lockstep/node/wire"
	"lockstep/storage"
)

// throttledDisk is a master's disk that is offered four times what it writes.
type throttledDisk struct {
	h       *bench
	written int
}

// offer lets 50 ms pass with one send, and reports whether that was refused.
func (d *throttledDisk) offer() (refused bool) {
	const bytesPerTick = 4 << 10
	h := d.h
	h.stuck = true
	d.written += bytesPerTick
	for len(h.held) > 0 {
		op, size := h.held[0], 0
		for _, run := range op.Data {
			size += len(run)
		}
		if size > d.written {
			break
		}
		h.held, d.written = h.held[1:], d.written-size
		result := storage.Do(h.store, op)
		h.b.DiskDone(h.now, &result)
		h.run()
	}
	refused = refusedAsExcess(h, h.request(wire.ReqSendMessage, sendHeader("T", 0, ""), make([]byte, 4*bytesPerTick)))
	h.pass(50 * time.Millisecond)
	return refused
}

// throttled overloads a master until it refuses a send or 8 s have passed.
func throttled(h *bench) (refused bool) {
	disk := throttledDisk{h: h}
	for range 160 {
		if disk.offer() {
			return true
		}
	}
	return false
}

func refusedAsExcess(h *bench, f wire.Frame) bool {
	h.put(1, f)
	h.run()
	answer := h.answer(1, f.Head.Opaque)
	return answer != nil && strings.HasPrefix(answer.Head.Remark, wire.RemarkSaturated)
}

func TestOverloadRefusesOnlyNewMessagesOfProducers(t *testing.T) {
	const stored = "UNIQ_KEY\x01first\x02"
	o := benchOptions()
	o.DeduplicationWindow, o.AllowSendWithoutWait = time.Minute, true
	h := newBench(t, o)
	h.topic("T", 1)
	h.topic("%DLQ%G", 1)
	send := func(topic, properties string) wire.Frame {
		return h.request(wire.ReqSendMessage, sendHeader(topic, 0, properties), []byte("m"))
	}
	refusedAsExcess(h, send("T", stored))
	if !throttled(h) {
		t.Fatal("nothing was refused")
	}
	if v := health.Assess(h.b.Health()); v.Cause != health.CauseOverload {
		t.Errorf("the group's state is %+v, want overload", v)
	}
	oneWay := send("T", "")
	oneWay.Head.Flag |= wire.FlagOneway
	for name, c := range map[string]struct {
		send    wire.Frame
		refused int64
	}{
		"a new message": {send("T", "UNIQ_KEY\x01second\x02"), 1},
		"a repeat":      {send("T", stored), 0},
		"a retry":       {send("%RETRY%G", ""), 0},
		"a dead letter": {send("%DLQ%G", ""), 0},
		"no wait":       {send("T", "WAIT\x01false\x02"), 0},
		"one way":       {oneWay, 0},
	} {
		before := h.b.produce.Sent().SendsRefused
		refusedAsExcess(h, c.send)
		if got := h.b.produce.Sent().SendsRefused - before; got != c.refused {
			t.Errorf("%s: %d refusals, want %d", name, got, c.refused)
		}
	}
}

func TestOneKeyTurnsTheRefusalsOff(t *testing.T) {
	o := benchOptions()
	o.RefuseOverload = false
	h := newBench(t, o)
	h.topic("T", 1)
	if throttled(h) {
		t.Error("a send was refused")
	}
}

func TestNothingOfAChainFollowsARefusal(t *testing.T) {
	h := newBench(t, benchOptions())
	h.topic("T", 1)
	throttled(h)
	h.want(h.sendChained(1, 0, "a"), wire.CodeServiceNotAvailable, wire.RemarkSaturated)
	h.unstick()
	h.want(h.sendChained(1, 1, "b"), wire.CodeServiceNotAvailable, "FIFO call")
	h.ok(h.sendChained(2, 0, "a"))
}

func TestOverloadRefusesNoWorkOnStoredMessages(t *testing.T) {
	const timerDue = 15 * time.Second
	h := newPendingBench(t, benchOptions())
	h.topic("Timers", 1)
	h.sendAll("m")
	inFlight, half := h.wantPop("m/1", func(r *wire.PopRequest) { r.InvisibleTime = time.Minute.Milliseconds() })[0], h.begin("half")
	requests := []wire.Frame{
		h.request(wire.ReqUpdateConsumerOffset, &wire.UpdateOffsetRequest{ConsumerGroup: "cg", Topic: "T", CommitOffset: 1}, nil),
		h.request(wire.ReqAck, inFlight.handle.Ack("G", "T"), nil),
		h.request(wire.ReqSendBack, &wire.SendBackRequest{Offset: int64(h.recordAt("T", 0).Physical), Group: "cg"}, nil),
		h.request(wire.ReqEndTransaction, &half, nil),
	}
	h.ok(h.call(wire.ReqSendMessage, sendHeader("Timers", 0, props("TIMER_DELAY_MS", fmt.Sprint(timerDue.Milliseconds()))), []byte("due")))
	disk := throttledDisk{h: h}
	for end := h.now.Mono.Add(timerDue + 100*time.Millisecond); h.now.Mono < end; {
		disk.offer()
	}
	if h.b.log.QueueEnd("Timers", 0) != 1 {
		t.Error("the timer is held back")
	}
	// A large message that is exempt makes the backlog far longer than any that is admitted.
	h.put(1, h.request(wire.ReqSendMessage, sendHeader("%RETRY%G", 0, ""), make([]byte, 128<<10)))
	for _, f := range requests {
		h.put(1, f)
	}
	if !refusedAsExcess(h, h.request(wire.ReqSendMessage, sendHeader("T", 0, ""), []byte("new"))) {
		t.Fatal("the master refuses nothing")
	}
	h.unstick()
	h.pass(time.Second)
	for _, f := range requests {
		if answer := h.answer(1, f.Head.Opaque); answer == nil || answer.Head.Code != wire.CodeSuccess {
			t.Errorf("request %d is answered with %+v, want success", f.Head.Code, answer)
		}
	}
}

// A master that acknowledges alone waits for syncFlushTimeout, so a longer one lets it take a longer burst.
func TestALoneMasterRefusesByItsOwnTimeout(t *testing.T) {
	admitted := func(timeout time.Duration) int64 {
		o := benchOptions()
		o.AllAckInSyncStateSet, o.InSyncReplicas = false, 1
		o.SyncFlushTimeout = timeout
		o.WaitTimeMillsInSendQueue = time.Minute // no send waits before its append
		h := newBench(t, o)
		h.topic("T", 1)
		if !throttled(h) {
			t.Fatalf("nothing was refused with a time-out of %v", timeout)
		}
		return h.b.produce.Sent().Sends
	}
	slaveTimeout := benchOptions().SlaveTimeout
	if short, long := admitted(slaveTimeout), admitted(2*slaveTimeout); long <= short {
		t.Errorf("%d sends were admitted, and %d with twice the time-out", short, long)
	}
}

// suspicious stalls the slaves, so that the master awaits its next sample of the capacity.
// One slow proof and then a stall look like the beginning of an overload.
func suspicious(t *testing.T) (*world, *client) {
	w := started(t, 3, func(_ int, o *Options) { o.SendQueueTimeout = 500 * time.Millisecond })
	m := w.master()
	c := w.client(m)
	pause := func(s *machine) { s.paused = true }
	w.eachSlave(pause)
	c.send("slow")
	w.run(150 * time.Millisecond)
	w.eachSlave((*machine).resume)
	w.until("an answer", time.Second, func() bool { return len(m.answers) > 0 })
	w.eachSlave(pause)
	w.run(50 * time.Millisecond) // the sample ends
	c.send(strings.Repeat("x", 16<<10))
	w.run(600 * time.Millisecond)
	return w, c
}

func (w *world) eachSlave(do func(*machine)) {
	for _, s := range w.slaves() {
		do(s)
	}
}

func TestASuspicionDelaysSendsAndRefusesNone(t *testing.T) {
	for _, lateTimer := range []bool{false, true} {
		w, c := suspicious(t)
		m := w.master()
		end := m.b.log.End()
		c.send("held")
		w.run(480 * time.Millisecond)
		if m.b.log.End() != end {
			t.Error("the send did not wait for the next sample")
		}
		m.paused = lateTimer
		w.run(40 * time.Millisecond)
		m.resume()
		w.eachSlave((*machine).resume)
		w.until("all answers", time.Second, func() bool { return len(m.answers) == 3 })
		if a := m.answers["held"]; a.code != wire.CodeSuccess {
			t.Errorf("late timer %v: code %d %s, want success", lateTimer, a.code, a.remark)
		}
	}
}
