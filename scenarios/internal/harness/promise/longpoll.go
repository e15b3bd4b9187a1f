package promise

import (
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/sim/testbed/script"
)

var _ = observe(func(w *Watch) sim.Observer { return newLongPolls(w) })

func newLongPolls(w *Watch) *longPolls {
	return &longPolls{w: w, held: map[string][]*heldPull{}, slowUntil: map[string]int64{}, fullSince: map[string]int64{}}
}

// longPolls demands that a master answers a watcher's held pull once it has confirmed a message for it,
// or has lost its role. The pull's time-out would otherwise hide a lost wake-up.
type longPolls struct {
	sim.Deaf
	w    *Watch
	held map[string][]*heldPull // by broker
	// slowUntil is when each broker's disk has finished the operations that it began under a fault.
	slowUntil map[string]int64
	// fullSince is when a pull first found each broker's memory full, unless one has since found room or been answered.
	fullSince map[string]int64
}

type heldPull struct {
	session       node.SessionID
	opaque, queue int32
	offset        int64
	stored        ha.LogOffset // where the message at that offset lies, once it is acknowledged
	confirmed     int64        // when that message was first seen confirmed
	served        bool         // the broker has served as master since the pull arrived
	starved       bool         // at the last look, other answers filled the broker's memory, or the connection's share
	demoted       int64        // when the broker then lost that role, or 0
	excused       bool         // a fault or other answers have started its wait again
}

// wakeLimit is how long the answer may take.
const wakeLimit = time.Second

// lookAfter is the wait from which the broker's memory is looked at. That is costly, and most pulls are answered at once.
const lookAfter = wakeLimit / 10

// OnDeliver notes a pull. It replaces an earlier one for its queue, whose connection may be gone.
func (p *longPolls) OnDeliver(to string, s node.SessionID, f *wire.Frame) {
	if f.Pull == nil || f.Pull.ConsumerGroup != setup.WatchGroup || !setup.IsBroker(to) {
		return
	}
	p.end(to, func(h *heldPull) bool { return h.queue == f.Pull.QueueID })
	epoch, _ := p.w.judge.Serving(to)
	p.held[to] = append(p.held[to], &heldPull{
		session: s, opaque: f.Head.Opaque, queue: f.Pull.QueueID, offset: f.Pull.QueueOffset, served: epoch != 0,
	})
}

// end forgets some of a broker's pulls, and counts their checks.
func (p *longPolls) end(name string, ended func(h *heldPull) bool) {
	p.held[name] = slices.DeleteFunc(p.held[name], func(h *heldPull) bool {
		if !ended(h) {
			return false
		}
		p.w.skips(checker.HeldPull, h.excused)
		return true
	})
}

// OnSend ends a pull that is answered, and looks at the others with each SEND_OK.
func (p *longPolls) OnSend(from string, s node.SessionID, f *wire.Frame) {
	for _, h := range p.held[from] {
		if h.confirmed > 0 && p.w.world.Now()-h.confirmed > int64(lookAfter) {
			h.noteMemory(p.w.world.Now(), p.memoryExcuses(from) || p.shareIsFull(from, h.session))
		}
	}
	if f.Link != wire.Remoting || len(p.held[from]) == 0 {
		return
	}
	p.end(from, func(h *heldPull) bool {
		answered := f.Head.Response() && h.session == s && h.opaque == f.Head.Opaque
		if answered && f.PullOK != nil {
			p.checkEnd(from, h.queue, f.PullOK.MaxOffset)
		}
		if answered && h.excused {
			delete(p.fullSince, from)
		}
		forwarded := f.Pull != nil && f.Pull.QueueID == h.queue
		return answered || forwarded
	})
	for _, h := range p.held[from] {
		if h.demoted > 0 && p.overdue(from, h, &h.demoted) {
			p.w.fail("pull-stranded", "%s is no master since %s, and still holds a pull for queue %d", from, script.Instant(h.demoted), h.queue)
		}
	}
	if f.SendOK == nil || f.Head.Code != wire.CodeSuccess || p.w.judge.Answering(from) == 0 {
		return
	}
	for _, h := range p.held[from] {
		awaited := h.stored == 0 && h.queue == f.SendOK.QueueID && h.offset == f.SendOK.QueueOffset
		if awaited && p.w.Log(from).plain(h.queue, h.offset) == judge.LogOf(f.SendOK) {
			h.stored = judge.LogOf(f.SendOK)
		}
		if h.stored > 0 {
			p.check(from, h)
		}
	}
}

// OnFault notes the operations that outlast a fault. Those of a slow disk keep their duration.
func (p *longPolls) OnFault(f *sim.Fault, ended bool) {
	if !ended {
		return
	}
	for _, name := range f.Nodes {
		p.slowUntil[name] = max(p.slowUntil[name], p.w.world.Now()+p.w.nodes.DiskBacklog(name))
	}
}

// OnLife forgets an incarnation's pulls.
func (p *longPolls) OnLife(l sim.LifeChange) {
	p.end(l.Node, func(*heldPull) bool { return true })
	delete(p.fullSince, l.Node)
}

func (p *longPolls) check(name string, h *heldPull) {
	b, _ := p.w.world.Machine(name).(*broker.Broker)
	if b != nil && b.Status().Confirm > h.stored && p.overdue(name, h, &h.confirmed) {
		p.w.fail("pull-not-woken", "%s holds a pull for offset %d of queue %d, which is confirmed since %s",
			name, h.offset, h.queue, script.Instant(h.confirmed))
	}
}

// memoryExcuses takes the broker's word that its memory is full, but only for a while. Each answer leaves at its
// time-out, and a few may be ahead of the pull. A broker that stays full for longer has leaked its memory.
func (p *longPolls) memoryExcuses(name string) bool {
	const answersAhead = 3
	o := p.w.setup.View().Broker(name)
	return p.fullWithin(name, p.memoryIsFull(name), answersAhead*max(o.SlaveTimeout, o.SyncFlushTimeout))
}

// fullWithin notes one look at a broker's memory. It reports whether that is full, and has been for at most a limit.
func (p *longPolls) fullWithin(name string, full bool, limit time.Duration) bool {
	if !full {
		delete(p.fullSince, name)
		return false
	}
	now := p.w.world.Now()
	if p.fullSince[name] == 0 || p.w.truth.Troubled(name, p.fullSince[name]) {
		p.fullSince[name] = now
	}
	return now-p.fullSince[name] <= int64(limit)
}

// memoryIsFull reports that answers which wait inside a broker have used up maxUnsentBytes, as a pop's does until
// its record is replicated. A large answer to a pull must then wait too.
func (p *longPolls) memoryIsFull(name string) (full bool) {
	b, isBroker := p.w.world.Machine(name).(*broker.Broker)
	if !isBroker {
		return false
	}
	limit := float64(p.w.setup.View().Broker(name).MaxUnsentBytes)
	b.Gauges(func(gauge string, value float64) {
		full = full || (gauge == "broker_answers_held_bytes" && value >= limit)
	})
	return full
}

// shareIsFull reports that earlier frames which have not arrived fill a connection's eighth of maxUnsentBytes.
func (p *longPolls) shareIsFull(name string, s node.SessionID) bool {
	const connectionShare = 8
	return p.w.nodes.Unsent(name, s) >= max(p.w.setup.View().Broker(name).MaxUnsentBytes/connectionShare, 1)
}

// noteMemory starts the wait again while the broker's memory is full, and once more when it has room.
func (h *heldPull) noteMemory(now int64, full bool) {
	if full || h.starved {
		h.confirmed, h.excused = now, true
	}
	h.starved = full
}

// overdue reports whether a pull has waited too long since an instant. A fault at the broker starts the wait again.
func (p *longPolls) overdue(name string, h *heldPull, since *int64) bool {
	now := p.w.world.Now()
	if *since == 0 || p.w.truth.Troubled(name, *since) {
		h.excused = h.excused || *since != 0
		*since = now
	}
	return now-max(*since, p.slowUntil[name]) > int64(wakeLimit) && p.w.nodes.Connected(name, h.session)
}

// checkEnd demands that the end of a queue which a consumer is told covers only confirmed messages.
func (p *longPolls) checkEnd(name string, queue int32, end int64) {
	b, _ := p.w.world.Machine(name).(*broker.Broker)
	if b == nil || p.w.judge.Answering(name) == 0 {
		return
	}
	if at := p.w.Log(name).plain(queue, end-1); at >= b.Status().Confirm {
		p.w.fail("end-unconfirmed", "%s says that queue %d ends at %d; its last message is at %d, and confirmed is %d",
			name, queue, end, at, b.Status().Confirm)
	}
}

// OnEvent notes a master that loses its role.
func (p *longPolls) OnEvent(e event.Event) {
	for _, h := range p.held[e.Node] {
		switch {
		case e.Kind == event.Demoted && h.served:
			h.demoted = e.At
		case e.Kind == event.Serving:
			h.served, h.demoted = true, 0
		}
	}
}
