package sim

import (
	"lockstep/netsim"
	"lockstep/node"
)

// StepObserver is an Observer that also sees the work of each step of a node.Stepper.
type StepObserver interface {
	// OnStep follows the Settle that made fx, and precedes the effects.
	OnStep(name string, work node.Work, fx *node.Effects)
}

// outbox implements node.Outbox. What a real host has not written is here what the network has not delivered.
type outbox struct {
	net   *netsim.Net
	index int
	total bool // see Options.Crowded
}

// Unsent implements node.Outbox.
func (o *outbox) Unsent(s node.SessionID) int64 { return o.net.Unsent(o.index, s) }

// UnsentTotal implements node.Outbox. Unless the world is Crowded, it is 0.
func (o *outbox) UnsentTotal() int64 {
	if !o.total {
		return 0
	}
	return o.net.UnsentToClients(o.index)
}

// EachHalfOpen calls see with the two nodes of each half-open connection that one of them has not given up.
func (w *World) EachHalfOpen(see func(a, b string)) {
	w.net.EachHalfOpen(func(a, b int) { see(w.nodes[a].spec.Name, w.nodes[b].spec.Name) })
}

// Unsent is the bytes that a node has sent on a session and that have not arrived.
func (w *World) Unsent(name string, s node.SessionID) int64 {
	if n := w.byName[name]; n != nil {
		return w.net.Unsent(n.index, s)
	}
	return 0
}

func (w *World) beginStep(n *host, now node.Now) {
	if n.stepper != nil {
		n.outbox = outbox{w.net, n.index, w.opts.Crowded}
		n.stepper.BeginStep(now, &n.outbox)
	}
}

func (w *World) endStep(n *host) {
	for i := 0; n.stepper != nil && i < len(w.stepObservers); i++ {
		w.stepObservers[i].OnStep(n.spec.Name, n.stepper.StepWork(), &n.fx)
	}
}
