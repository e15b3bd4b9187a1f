package core

import (
	"encoding/binary"
	"testing"
	"time"

	"lockstep/node"
	"lockstep/node/internal/relay"
	"lockstep/node/wire"
)

const (
	flooder    node.SessionID = 1
	bystander  node.SessionID = 2
	floodQueue                = 1 << 20
)

// sendOneWay sends numbered messages to the topic T, each as large as four ticks of a throttledDisk.
func (h *bench) sendOneWay(s node.SessionID, count int) {
	for range count {
		f := h.request(wire.ReqSendMessage, sendHeader("T", 0, ""), make([]byte, 4*bytesPerTick))
		binary.BigEndian.PutUint32(f.Body, uint32(f.Head.Opaque))
		f.Head.Flag |= wire.FlagOneway
		h.put(s, f)
	}
	h.run()
}

// flood is a sender that offers four times what the disk writes, whenever its connection is read.
type flood struct {
	throttledDisk
	sent int64
}

func newFlood(t *testing.T) *flood {
	o := thinOptions()
	o.MaxSendQueueBytes = floodQueue
	h := newBench(t, o)
	h.topic("T", 1)
	h.topic("Small", 1)
	return &flood{throttledDisk: throttledDisk{h: h}}
}

func (f *flood) lasts(d time.Duration) {
	for end := f.h.now.Mono.Add(d); f.h.now.Mono < end; f.tick() {
		if !f.h.muted[flooder] {
			f.h.sendOneWay(flooder, 1)
			f.sent++
		}
	}
}

func (f *flood) untilMuted() {
	f.h.t.Helper()
	for range 400 {
		if f.lasts(time.Millisecond); f.h.muted[flooder] {
			return
		}
	}
	f.h.t.Fatal("the flood was never slowed")
}

func (f *flood) wantAllStored() {
	h := f.h
	h.t.Helper()
	if got := h.b.log.QueueEnd("T", 0); got != f.sent {
		h.t.Fatalf("%d one-way sends are stored, want %d", got, f.sent)
	}
}

func (f *flood) wantInOrder() {
	f.h.t.Helper()
	var last uint32
	for offset := range f.sent {
		number := binary.BigEndian.Uint32(f.h.recordAt("T", offset).Body)
		if number <= last {
			f.h.t.Fatalf("message %d is stored after %d", number, last)
		}
		last = number
	}
}

func TestAFloodIsSlowedAndStoredInOrder(t *testing.T) {
	f := newFlood(t)
	f.untilMuted()
	first := f.sent
	f.lasts(20 * time.Second)
	if carried := int64(20 * 20 / 4); f.sent-first < carried*3/4 || f.sent-first > carried*3/2 {
		t.Errorf("%d sends were read in 20 s, want about the %d that the disk writes", f.sent-first, carried)
	}
	if f.h.b.Health().Master.OverloadedAt == 0 {
		t.Error("the master reports no overload")
	}
	f.h.unstick()
	if f.h.muted[flooder] {
		t.Error("the connection is still not read")
	}
	f.wantAllStored()
	f.wantInOrder()
}

func TestAFloodLocksNoSmallProducerOut(t *testing.T) {
	f := newFlood(t)
	f.untilMuted()
	f.lasts(5 * time.Second)
	for range 10 {
		small := f.h.request(wire.ReqSendMessage, sendHeader("Small", 0, ""), []byte("m"))
		f.h.put(bystander, small)
		f.lasts(2800 * time.Millisecond)
		f.h.ok(f.h.answer(bystander, small.Head.Opaque))
	}
}

func TestAFewOneWaySendsAreSparedWithALoader(t *testing.T) {
	f := newFlood(t)
	f.tick()
	for range 13 { // the disk needs 2.6 s for them
		f.h.put(bystander, f.h.request(wire.ReqSendMessage, sendHeader("T", 0, ""), make([]byte, 4*bytesPerTick)))
	}
	f.h.run()
	for range 3 { // later the disk counts as behind, which holds every send
		small := f.h.request(wire.ReqSendMessage, sendHeader("Small", 0, ""), []byte("m"))
		small.Head.Flag |= wire.FlagOneway
		f.h.put(flooder, small)
		f.h.run()
		if f.h.b.sends.Holds(flooder) {
			t.Fatal("a one-way send is held back")
		}
		f.tick()
	}
}

// A host delivers what it has read before the stop, and may ignore the stop altogether.
func TestAOneWaySendThatDoesNotFitIsStored(t *testing.T) {
	f := newFlood(t)
	f.h.stuck = true
	f.h.sendOneWay(flooder, 1)
	f.h.pass(3 * time.Second)
	f.h.sendOneWay(flooder, 199) // the invariants check the queue's limit
	f.sent = 200
	f.h.unstick()
	f.wantAllStored()
	f.wantInOrder()
}

func TestTheSendsOfAClientThatDiesWhileSlowedAreStored(t *testing.T) {
	f := newFlood(t)
	f.untilMuted()
	f.h.b.SessionDown(f.h.now, flooder, "reset")
	f.h.unstick()
	f.wantAllStored()
	if left := len(f.h.b.forward.departed); left != 0 {
		t.Errorf("%d closed connections are remembered", left)
	}
}

func TestASlowedClientsConsumerIsServedAndItsLockEnds(t *testing.T) {
	f := newFlood(t)
	h := f.h
	h.ok(h.send("Small", 0, "", "m"))
	if !h.granted("slowed", 0) {
		t.Fatal("the lock was not granted")
	}
	f.untilMuted()
	h.ok(h.pull("Small", 0, 0, "*")) // it overtakes the connection's waiting sends
	f.lasts(2 * time.Minute)
	h.unstick()
	if !h.granted("other", 0) {
		t.Error("the lock has outlasted its lease")
	}
}

func TestAConnectionIsReadAgainWhileTheGroupStandsStill(t *testing.T) {
	f := newFlood(t)
	f.untilMuted()
	f.h.pass(16 * time.Second)
	if f.h.muted[flooder] {
		t.Error("the connection is still not read")
	}
	f.wantAllStored()
}

func TestACleanStopStoresWhatWaitsAndWhatTheSocketHolds(t *testing.T) {
	f := newFlood(t)
	h := f.h
	f.untilMuted()
	h.b.Stop(h.now)
	h.unstick()
	if h.muted[flooder] {
		t.Fatal("the connection is not read to its end")
	}
	h.pass(100 * time.Millisecond)
	h.sendOneWay(flooder, 50)
	f.sent += 50
	h.pass(lastRead)
	f.wantAllStored()
	if h.exit == nil || h.exit.Code != node.ExitClean {
		t.Errorf("the stop ended with %+v, want a clean exit", h.exit)
	}
}

func TestASecondStopDoesNotWaitForTheSockets(t *testing.T) {
	f := newFlood(t)
	f.untilMuted()
	f.h.b.Stop(f.h.now)
	f.h.b.Stop(f.h.now)
	f.h.run()
	if f.h.exit == nil {
		t.Error("the broker goes on")
	}
}

func TestARelayIsSlowedByItsMarks(t *testing.T) {
	f := newFlood(t)
	h := f.h
	h.ok(h.callOn(flooder, wire.ReqRelayHello, nil, nil))
	f.lasts(5 * time.Second)
	if h.muted[flooder] {
		t.Fatal("the relay's connection is not read")
	}
	h.put(flooder, wire.NewRequest(wire.ReqRelayHello, relay.MarkOpaque, nil, nil))
	h.run()
	if h.answer(flooder, relay.MarkOpaque) != nil {
		t.Fatal("the mark was answered at once")
	}
	h.unstick()
	h.ok(h.answer(flooder, relay.MarkOpaque))
	f.wantAllStored()
}

// A broker that forwards nothing must have them in its log before it leaves.
func TestAHandOverStoresWhatCannotBeForwarded(t *testing.T) {
	f := newFlood(t)
	f.untilMuted()
	sendRouter{f.h.b}.BeforeHandOver()
	f.wantAllStored()
}

func TestASlowedRelayKeepsItsSendsForTheSuccessor(t *testing.T) {
	f := newFlood(t)
	h := f.h
	h.ok(h.callOn(flooder, wire.ReqRelayHello, nil, nil))
	f.lasts(5 * time.Second)
	h.put(flooder, wire.NewRequest(wire.ReqRelayHello, relay.MarkOpaque, nil, nil))
	sendRouter{h.b}.BeforeHandOver()
	f.wantAllStored()
	h.follow()
	h.unstick()
	if h.answer(flooder, relay.MarkOpaque) != nil {
		t.Fatal("the relay goes on sending to a broker that is no master")
	}
	h.lead()
	h.ok(h.answer(flooder, relay.MarkOpaque))
}
