package sim

import (
	"lockstep/internal/decide"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node"
)

// siteCrashCut is how many effects of its last batch a crashing process still
// performs.
var siteCrashCut = decide.NewSite("crash.effects", "", 1<<20, 0)

// perform carries out the effects of a batch. Events come first, so that a
// judge knows the state in which frames were sent.
func (w *World) perform(n *host) {
	fx, at := &n.fx, w.now
	if n.cpuTimes > 1 {
		at = n.busyUntil // a slow processor also speaks late
	}
	if len(fx.Events) > 0 {
		w.emitAll(n)
	}
	for i := range fx.Sends {
		w.send(n, at, &fx.Sends[i])
	}
	for i := range fx.Disk {
		w.issue(n, &fx.Disk[i])
	}
	if len(fx.Dials)+len(fx.Closes) > 0 {
		w.connect(n, at)
	}
	for _, m := range fx.Mutes {
		w.mute(n, m)
	}
	if fx.Exit != nil {
		w.exit(n, *fx.Exit)
	}
	fx.Reset()
	if w.opts.Poison {
		poisonEffects(fx)
	}
	if len(w.due) > 0 {
		w.fireDue()
	}
}

// emitAll shows the events of a batch; a crash that one triggers cuts the other effects
// at a drawn place.
func (w *World) emitAll(n *host) {
	killed := false
	for i := range n.fx.Events {
		if w.emit(n, &n.fx.Events[i]) {
			killed = true
		}
	}
	if killed {
		w.cutShort(n)
	}
}

// cutShort leaves only the first few of a batch's effects, events aside.
func (w *World) cutShort(n *host) {
	fx := &n.fx
	all := effectCount(fx) - len(fx.Events)
	left := int(max(w.decider.Decide(siteCrashCut, n.key(0, n.batches), decide.Dist{Lo: 0, Hi: int64(all)}), 0))
	cut(&fx.Sends, &left)
	cut(&fx.Disk, &left)
	cut(&fx.Dials, &left)
	cut(&fx.Closes, &left)
	cut(&fx.Mutes, &left)
	if left == 0 {
		fx.Exit = nil
	}
}

// cut shortens a list to what is left, and counts it.
func cut[T any](list *[]T, left *int) {
	*list = (*list)[:min(len(*list), *left)]
	*left -= len(*list)
}

// emit shows an event to the judges and to the faults that wait for it; it
// reports whether one of those kills the node at once.
func (w *World) emit(n *host, e *event.Event) (kills bool) {
	e.Node, e.At = n.spec.Name, w.now
	w.step(n, SubLoop, StepEvent, hashEvent(e), uint64(e.Kind))
	for _, o := range w.observers {
		o.OnEvent(*e)
	}
	return w.trigger(n, e)
}

// connect performs dials and closes.
func (w *World) connect(n *host, at int64) {
	for _, d := range n.fx.Dials {
		w.step(n, SubNet, StepDial, prng.HashString(d.Addr)+uint64(d.Link), uint64(d.Session))
		if w.tap != nil {
			w.tap.OnDial(n.spec.Name, d)
		}
		w.net.Dial(at, n.index, d)
	}
	for _, s := range n.fx.Closes {
		w.step(n, SubNet, StepClose, 0, uint64(s))
		w.net.Close(at, n.index, s)
	}
}

// mute stops or resumes the reading of a session.
func (w *World) mute(n *host, m node.Mute) {
	var on uint64
	if m.On {
		on = 1
	}
	w.step(n, SubNet, StepMute, on, uint64(m.Session))
	w.net.Mute(n.index, m.Session, m.On)
}

// send shows a frame to the judges and gives it to the network.
func (w *World) send(n *host, at int64, s *node.Send) {
	sum := HashFrame(&s.Frame)
	w.step(n, SubNet, StepSend, sum, uint64(s.To))
	end, ok := w.net.Find(n.index, s.To)
	if !ok {
		w.stats.Dropped++
		for _, o := range w.dropObservers {
			o.OnDrop(n.spec.Name, s.To, &s.Frame)
		}
		return
	}
	if s.Before != 0 && n.clock.now(at).Mono >= s.Before {
		w.step(n, SubNet, StepClose, 0, uint64(s.To))
		w.net.Close(at, n.index, s.To) // as the host does
		return
	}
	if w.opts.Poison && s.Recycle {
		spoilRecycled(&s.Frame)
	}
	if w.opts.Poison {
		w.watchFrame(n, &s.Frame, sum)
	}
	w.stats.Frames++
	if w.tap != nil {
		w.tapFrame(n, end, &s.Frame)
	}
	for _, o := range w.observers {
		o.OnSend(n.spec.Name, s.To, &s.Frame)
	}
	for _, o := range w.clockObservers {
		o.OnSendAt(n.spec.Name, s, n.clock.now(at).Mono)
	}
	w.net.SendOn(at, end, &s.Frame)
}

// poisonEffects spoils the recycled slices, so that a machine that keeps one
// reads nonsense.
func poisonEffects(fx *node.Effects) {
	sends, disk := fx.Sends[:cap(fx.Sends)], fx.Disk[:cap(fx.Disk)]
	for i := range sends {
		sends[i].Frame.Head.Code = -0xdead
	}
	for i := range disk {
		disk[i].ID, disk[i].Off = 1<<63, -1
	}
}
