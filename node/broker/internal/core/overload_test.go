package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/internal/health"
	"lockstep/node"
	"lockstep/node/internal/chain"
	"lockstep/node/wire"
	"lockstep/storage"
)

// throttledDisk is a master's disk that is offered four times what it writes.
type throttledDisk struct {
	h       *bench
	written int
}

const bytesPerTick = 4 << 10

// thinOptions scale the window's floor to a throttledDisk.
func thinOptions() Options {
	o := benchOptions()
	o.MinSendWindowBytes = 32 << 10
	o.MappedFileSizeCommitLog = 8 << 20
	return o
}

// tick lets 50 ms pass.
func (d *throttledDisk) tick() {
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
	if len(h.held) == 0 {
		d.written = 0
	}
	h.pass(50 * time.Millisecond)
}

// offer is a tick with one send on session 1.
func (d *throttledDisk) offer() {
	d.h.put(1, d.h.request(wire.ReqSendMessage, sendHeader("T", 0, ""), make([]byte, 4*bytesPerTick)))
	d.h.run()
	d.tick()
}

func isExcess(answer wire.Frame) bool {
	return strings.HasPrefix(answer.Head.Remark, wire.RemarkSaturated)
}

// overload reports whether a send is refused for its excess within 10 s.
func (d *throttledDisk) overload() (refused bool) {
	for range 200 {
		d.offer()
		if slices.ContainsFunc(d.h.answers[1], isExcess) {
			return true
		}
	}
	return false
}

// refuses keeps the overload up, and reports whether one more send is refused for it.
func (d *throttledDisk) refuses(s node.SessionID, f wire.Frame) bool {
	before := d.h.b.produce.Sent().Sends
	for range 100 { // until the window has just been filled, so that this send has to wait
		if d.offer(); d.h.b.produce.Sent().Sends > before {
			break
		}
	}
	for range 8 {
		d.offer()
	}
	d.h.put(s, f)
	for range 10 {
		d.offer()
	}
	answer := d.h.answer(s, f.Head.Opaque)
	return answer != nil && isExcess(*answer)
}

func TestOverloadRefusesOnlyNewMessagesOfProducers(t *testing.T) {
	const stored = "UNIQ_KEY\x01first\x02"
	for _, c := range []struct {
		name, topic, properties string
		session                 node.SessionID
		edit                    func(*wire.Frame)
		refused                 bool
	}{
		{name: "a new message", topic: "T", properties: "UNIQ_KEY\x01second\x02", refused: true},
		{name: "the Go client's", topic: "T", edit: func(f *wire.Frame) { f.Head.Language = wire.LanguageGo }, refused: true},
		{name: "a small producer's", topic: "T", session: 2},
		{name: "a repeat", topic: "T", properties: stored},
		{name: "a retry", topic: "%RETRY%G"},
		{name: "a dead letter", topic: "%DLQ%G"},
		{name: "no wait", topic: "T", properties: "WAIT\x01false\x02"},
		{name: "a relay's first one-way send", topic: "T", edit: awaitOneWay},
	} {
		o := thinOptions()
		o.DeduplicationWindow, o.AllowSendWithoutWait = time.Minute, true
		h := newBench(t, o)
		h.topic("T", 1)
		h.topic("%DLQ%G", 1)
		h.ok(h.call(wire.ReqSendMessage, sendHeader("T", 0, stored), []byte("m")))
		disk := throttledDisk{h: h}
		if !disk.overload() {
			t.Fatal("nothing was refused")
		}
		if v := health.Assess(h.b.Health()); v.Cause != health.CauseOverload {
			t.Errorf("the group's state is %+v, want overload", v)
		}
		send := h.request(wire.ReqSendMessage, sendHeader(c.topic, 0, c.properties), []byte("m"))
		if c.edit != nil {
			c.edit(&send)
		}
		if got := disk.refuses(max(c.session, 1), send); got != c.refused {
			t.Errorf("%s: refused = %v, want %v", c.name, got, c.refused)
		}
	}
}

func TestEitherKeyTurnsTheWindowOff(t *testing.T) {
	for key, turnOff := range map[string]func(*Options){
		"refuseOverload":    func(o *Options) { o.RefuseOverload = false },
		"maxSendQueueBytes": func(o *Options) { o.MaxSendQueueBytes = 0 },
	} {
		o := thinOptions()
		o.WaitTimeMillsInSendQueue = time.Minute // no send waits for the disk
		turnOff(&o)
		h := newBench(t, o)
		h.topic("T", 1)
		disk := throttledDisk{h: h}
		for range 100 {
			h.sendOneWay(2, 1)
			disk.offer()
		}
		if got := h.b.log.QueueEnd("T", 0); got != 200 {
			t.Errorf("%s: %d sends were stored at once, want all 200", key, got)
		}
		if len(h.muted) > 0 {
			t.Errorf("%s: a connection was slowed", key)
		}
	}
}

func TestNothingOfAChainFollowsARefusal(t *testing.T) {
	h := newBench(t, thinOptions())
	h.topic("T", 1)
	disk := throttledDisk{h: h}
	disk.overload()
	first := h.request(wire.ReqSendMessage, sendHeader("T", 0, ""), []byte("a"))
	first.SetRelayed(wire.Relayed{Try: chain.ID(1).Try(0)})
	if !disk.refuses(1, first) {
		t.Fatal("the first message was not refused")
	}
	h.unstick()
	h.want(h.sendChained(1, 1, "b"), wire.CodeServiceNotAvailable, "FIFO call")
	h.ok(h.sendChained(2, 0, "a"))
}

func TestOverloadRefusesNoWorkOnStoredMessages(t *testing.T) {
	const timerDue = 15 * time.Second
	h := newPendingBench(t, thinOptions())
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
	for end := h.now.Mono.Add(timerDue + 3*time.Second); h.now.Mono < end; {
		disk.offer()
	}
	if h.b.log.QueueEnd("Timers", 0) != 1 {
		t.Error("the timer is held back")
	}
	for _, f := range requests {
		h.put(1, f)
	}
	if !h.b.sends.Overloaded() {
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

func TestDueTimersTakeAPartOfTheWindow(t *testing.T) {
	const timers, size = 40, 8 << 10
	o := thinOptions()
	o.MaxSyncedWrite = 0 // writes go on while no sync ends
	h := newPendingBench(t, o)
	h.topic("Timers", 1)
	for range timers {
		h.ok(h.call(wire.ReqSendMessage, sendHeader("Timers", 0, props("TIMER_DELAY_MS", "5000")), make([]byte, size)))
	}
	h.pass(3 * time.Second)
	h.ok(h.send("T", 0, "", "the window forgets the burst"))
	h.syncsStuck = true
	h.pass(3 * time.Second)
	if got := h.b.log.QueueEnd("Timers", 0); got == 0 || got*size > h.b.o.MinSendWindowBytes {
		t.Errorf("%d timers were delivered without a proof, want some, and no more than the window holds", got)
	}
	h.syncsStuck = false
	h.unstick()
	if got := h.b.log.QueueEnd("Timers", 0); got != timers {
		t.Errorf("%d timers were delivered, want %d", got, timers)
	}
}

// The disk's time-out is for sends that a broker without a window would have queued too.
func TestASendThatOnlyTheWindowHoldsOutlastsAStall(t *testing.T) {
	o := thinOptions()
	o.WaitTimeMillsInSendQueue = time.Second // until then, the disk holds no send back
	h := newBench(t, o)
	h.topic("T", 1)
	put := func(size int) wire.Frame {
		f := h.request(wire.ReqSendMessage, sendHeader("T", 0, ""), make([]byte, size))
		h.put(1, f)
		h.run()
		return f
	}
	h.stuck = true
	put(32 << 10)
	h.pass(650 * time.Millisecond)
	put(256 << 10) // the backlog grows, so it is no loader's
	held := put(4)
	if h.b.sends.Bytes() == 0 {
		t.Fatal("the send did not wait")
	}
	h.pass(2500 * time.Millisecond)
	h.unstick()
	h.ok(h.answer(1, held.Head.Opaque))
}

// startedWithFloor starts three brokers, whose controller has their minInSyncReplicas.
func startedWithFloor(t *testing.T, tune func(int, *Options)) *world {
	w := newWorld(t, 3, tune)
	w.ctl.min = w.nodes[0].o.MinInSync()
	for _, m := range w.nodes {
		m.start()
	}
	w.until("a full set", time.Minute, func() bool { return w.writable() != nil && len(w.master().b.quorum.Members()) == 3 && w.converged() })
	return w
}

func TestAFullWindowDelaysNoOtherRefusal(t *testing.T) {
	w := startedWithFloor(t, func(_ int, o *Options) { o.MinSendWindowBytes = 4 << 10 })
	m := w.master()
	for _, s := range w.slaves() {
		s.paused = true
	}
	c := w.client(m)
	c.send(strings.Repeat("x", 64<<10))
	w.until("a master that cannot write", time.Minute, func() bool { return m.b.replog.Admit(w.clock()) != nil })
	c.send("refused")
	w.run(20 * time.Millisecond)
	if a, answered := m.answers["refused"]; !answered || a.code == wire.CodeSuccess {
		t.Errorf("answered = %v with code %d, want a refusal at once", answered, a.code)
	}
}

func TestAMasterThatCannotWriteKeepsAOneWaySendForAWhile(t *testing.T) {
	h := newBench(t, benchOptions())
	h.topic("T", 1)
	h.fillDisk()
	h.sendOneWay(1, 1)
	h.pass(14 * time.Second)
	if h.b.sends.Unheard() != 1 {
		t.Error("the send has not outlasted a short outage")
	}
	h.pass(2 * time.Second)
	if got := h.b.sends.Bytes(); got != 0 {
		t.Errorf("%d bytes wait for a full disk", got)
	}
}

// The relay has its own limit on a hold, and answers then.
func TestAQueuedSendThatTheRelayTakesOverIsNotForgotten(t *testing.T) {
	o := thinOptions()
	o.ForwardToMaster, o.NamesrvAddr = true, []string{"n1:9876"}
	h := newBench(t, o)
	h.topic("T", 1)
	h.b.BeginAudit()
	h.stuck = true
	h.put(1, h.request(wire.ReqSendMessage, sendHeader("T", 0, ""), []byte("written")))
	h.run()
	h.pass(time.Second)
	h.put(1, h.request(wire.ReqSendMessage, sendHeader("T", 0, ""), []byte("queued")))
	h.run()
	if h.b.sends.Bytes() == 0 {
		t.Fatal("the send did not wait")
	}
	h.pass(time.Second)
	h.follow()
	h.unstick()
	h.pass(answerTime - time.Second)
	if !h.b.forward.wouldOvertake(1, wire.ReqSendMessage) {
		t.Fatalf("the relay does not hold the send; answers: %v", h.answers[1])
	}
	h.b.auditOwedAtRest()
}

func TestASmallProducerOutlastsAPauseInAnOverload(t *testing.T) {
	h := newBench(t, thinOptions())
	h.topic("T", 1)
	disk := throttledDisk{h: h}
	if !disk.overload() {
		t.Fatal("nothing was refused")
	}
	large := h.request(wire.ReqSendMessage, sendHeader("T", 0, ""), make([]byte, 4*bytesPerTick))
	small := h.request(wire.ReqSendMessage, sendHeader("T", 0, ""), []byte("m"))
	h.put(1, large)
	h.put(2, small)
	for range 10 {
		h.put(1, h.request(wire.ReqSendMessage, sendHeader("T", 0, ""), make([]byte, 4*bytesPerTick)))
		h.pass(50 * time.Millisecond) // the disk writes nothing
	}
	if answer := h.answer(1, large.Head.Opaque); answer == nil || !isExcess(*answer) {
		t.Errorf("the large producer got %v, want a refusal", answer)
	}
	if answer := h.answer(2, small.Head.Opaque); answer != nil {
		t.Errorf("the small producer got %q, want it to wait", answer.Head.Remark)
	}
}
