package promise

import (
	"maps"
	"time"

	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

var _ = observe(func(w *Watch) sim.Observer {
	return &silentDrops{w: w, arrived: map[waitingSend]int64{}, judged: map[*wire.SendMessageResponse]bool{}}
})

// silentDrops watches the codes 10, 11 and 12, for which Java's producer raises no exception. A broker that has lost its
// role must not give them, because its successor may cut the message (S1). With unknownOutcomeIsError no broker may.
type silentDrops struct {
	sim.Deaf
	w       *Watch
	arrived map[waitingSend]int64
	judged  map[*wire.SendMessageResponse]bool // a former master may pass such an answer on
}

type waitingSend struct {
	broker  string
	session node.SessionID
	opaque  int32
}

// OnDeliver notes when a send arrives.
func (d *silentDrops) OnDeliver(to string, s node.SessionID, f *wire.Frame) {
	if f.Link != wire.Remoting || !setup.IsBroker(to) {
		return
	}
	switch code := f.Head.Code; {
	case f.Head.Response() && f.SendOK != nil:
		d.judged[f.SendOK] = true
	case f.Head.Response(), f.Head.Oneway():
	case code == wire.ReqSendMessage, code == wire.ReqSendMessageV2, code == wire.ReqSendBatch:
		d.arrived[waitingSend{to, s, f.Head.Opaque}] = d.w.world.Now()
	}
}

// OnSend judges the answer to a send.
func (d *silentDrops) OnSend(from string, s node.SessionID, f *wire.Frame) {
	if f.Link != wire.Remoting || !f.Head.Response() || !setup.IsBroker(from) {
		return
	}
	send, code := waitingSend{from, s, f.Head.Opaque}, f.Head.Code
	arrived, isSend := d.arrived[send]
	delete(d.arrived, send)
	looksSent := code == wire.CodeFlushDiskTimeout || code == wire.CodeSlaveNotAvailable || code == wire.CodeFlushSlaveTimeout
	if !isSend || !looksSent || d.judged[f.SendOK] {
		return
	}
	o, waited := d.w.setup.View().Broker(from), time.Duration(d.w.world.Now()-arrived)
	epoch, _ := d.w.judge.Serving(from)
	// The time-out may have come first in the step that has ended the role. A clock drifts by less than a tenth.
	timedOutFirst := d.w.judge.Answering(from) != 0 && waited >= o.WaitTimeout()*9/10
	switch {
	case o.UnknownOutcomeIsError:
		d.w.fail("silent-drop", "%s answers a send with %s despite unknownOutcomeIsError", from, wire.ResponseName(code))
	case epoch == 0 && !timedOutFirst:
		d.w.fail("silent-drop", "%s has lost its role, and answers a send with %s after %v", from, wire.ResponseName(code), waited)
	}
}

// OnLife forgets an incarnation's sends.
func (d *silentDrops) OnLife(l sim.LifeChange) {
	maps.DeleteFunc(d.arrived, func(s waitingSend, _ int64) bool { return s.broker == l.Node })
}
