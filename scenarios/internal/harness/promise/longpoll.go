package promise

import (
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/scenarios/internal/script"
	"lockstep/sim"
)

var _ = observe(func(w *Watch) sim.Observer { return &longPolls{w: w, held: map[string][]*heldPull{}} })

// longPolls demands that a master answers a watcher's held pull once it has confirmed a message for it.
// Without this check, the pull's time-out would hide a lost wake-up.
type longPolls struct {
	sim.Deaf
	w    *Watch
	held map[string][]*heldPull // by broker
}

type heldPull struct {
	session       node.SessionID
	opaque, queue int32
	offset        int64
	stored        ha.LogOffset // of the message at that offset, once it is acknowledged
	confirmed     int64        // when that message was first seen confirmed
}

// wakeLimit is how long the answer may take.
const wakeLimit = time.Second

// OnDeliver notes a pull. It replaces an earlier one for its queue, whose connection may be gone.
func (p *longPolls) OnDeliver(to string, s node.SessionID, f *wire.Frame) {
	if f.Pull == nil || f.Pull.ConsumerGroup != setup.WatchGroup || !setup.IsBroker(to) {
		return
	}
	p.held[to] = slices.DeleteFunc(p.held[to], func(h *heldPull) bool { return h.queue == f.Pull.QueueID })
	p.held[to] = append(p.held[to], &heldPull{session: s, opaque: f.Head.Opaque, queue: f.Pull.QueueID, offset: f.Pull.QueueOffset})
}

// OnSend ends a pull that is answered, and looks at the others with each SEND_OK.
func (p *longPolls) OnSend(from string, s node.SessionID, f *wire.Frame) {
	if f.Link != wire.Remoting || !f.Head.Response() || len(p.held[from]) == 0 {
		return
	}
	p.held[from] = slices.DeleteFunc(p.held[from], func(h *heldPull) bool { return h.session == s && h.opaque == f.Head.Opaque })
	if f.SendOK == nil || f.Head.Code != wire.CodeSuccess || p.w.judge.Answering(from) == 0 {
		return
	}
	for _, h := range p.held[from] {
		if h.stored == 0 && h.queue == f.SendOK.QueueID && h.offset == f.SendOK.QueueOffset && p.isPlain(from, judge.LogOf(f.SendOK)) {
			h.stored = judge.LogOf(f.SendOK)
		}
		if h.stored > 0 {
			p.check(from, h)
		}
	}
}

func (p *longPolls) isPlain(name string, at ha.LogOffset) bool {
	rec, err := checker.ParseRecord(p.w.Log(name).raw(at))
	return err == nil && string(rec.Topic) == setup.Topic
}

func (p *longPolls) check(name string, h *heldPull) {
	b, _ := p.w.world.Machine(name).(*broker.Broker)
	now := p.w.world.Now()
	switch {
	case b == nil || b.Status().Confirm <= h.stored:
	case h.confirmed == 0 || p.w.truth.Troubled(name, h.confirmed):
		h.confirmed = now
	case now-h.confirmed > int64(wakeLimit) && p.w.nodes.Connected(name, h.session):
		p.w.fail("pull-not-woken", "%s holds a pull for offset %d of queue %d, which is confirmed since %s", name, h.offset, h.queue, script.Instant(h.confirmed))
	}
}

// OnLife forgets an incarnation's pulls.
func (p *longPolls) OnLife(l sim.LifeChange) { delete(p.held, l.Node) }
