package judge

import (
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

// hook waits for an event.
type hook struct {
	kind  event.Kind
	match func(e event.Event) bool
	do    func(e event.Event)
	every bool
}

// lifeHook waits for a step of a node's life.
type lifeHook struct {
	node  string
	phase sim.Phase
	do    func(l sim.LifeChange)
}

// Hooks are what on, onLife and onSend wait for; the judge tells them what it has seen.
// What a hook does happens after the batch in which its event was seen, at the same
// instant.
type Hooks struct {
	after    func(d time.Duration, do func())
	underWay func(requestID) string
	list     []*hook
	lives    []*lifeHook
	sends    []*sendHook
	proxied  func(proxy, key string)
}

// event fires the hooks that wait for the event.
func (h *Hooks) event(e event.Event) {
	keep := h.list[:0]
	for _, x := range h.list {
		if x.kind != e.Kind || x.match != nil && !x.match(e) {
			keep = append(keep, x)
			continue
		}
		h.soon(func() { x.do(e) })
		if x.every {
			keep = append(keep, x)
		}
	}
	h.list = keep
}

// life fires the hooks that wait for a life.
func (h *Hooks) life(l sim.LifeChange) {
	keep := h.lives[:0]
	for _, x := range h.lives {
		if x.node != l.Node || x.phase != l.Phase {
			keep = append(keep, x)
			continue
		}
		h.soon(func() { x.do(l) })
	}
	h.lives = keep
}

// sendHook waits for a send to reach a node.
type sendHook struct {
	node string
	do   func(id requestID, key string)
}

// request fires the hooks that wait for a send.
func (h *Hooks) request(id requestID, key string) {
	keep := h.sends[:0]
	if key == "" {
		return
	}
	for _, x := range h.sends {
		if x.node != id.node {
			keep = append(keep, x)
			continue
		}
		h.soon(func() { x.do(id, key) })
	}
	h.sends = keep
}

func (h *Hooks) sent(from string, f *wire.Frame) {
	if do := h.proxied; do != nil && f.Send != nil && setup.IsProxy(from) {
		key := strings.Clone(keyOfSend(f))
		h.proxied = nil
		h.soon(func() { do(from, key) })
	}
}

// On does something once, at the next event of the kind that matches.
func (h *Hooks) On(kind event.Kind, match func(e event.Event) bool, do func(e event.Event)) {
	h.list = append(h.list, &hook{kind: kind, match: match, do: do})
}

// Each does something at every event of the kind that matches.
func (h *Hooks) Each(kind event.Kind, match func(e event.Event) bool, do func(e event.Event)) {
	h.list = append(h.list, &hook{kind: kind, match: match, do: do, every: true})
}

// OnLife does something once, when the node next takes that step.
func (h *Hooks) OnLife(node string, phase sim.Phase, do func(l sim.LifeChange)) {
	h.lives = append(h.lives, &lifeHook{node: node, phase: phase, do: do})
}

// OnProxiedSend does something once, when a proxy has passed the next send on.
func (h *Hooks) OnProxiedSend(do func(proxy, key string)) { h.proxied = do }

// onSend does something once, when the next send has reached the node.
func (h *Hooks) onSend(node string, do func(id requestID, key string)) {
	h.sends = append(h.sends, &sendHook{node, do})
}

// A broker answers a send within milliseconds and is sent some dozens a second: one
// that dies at a drawn instant is seldom in the middle of any. What becomes of sends
// in flight is seen where the fault waits for one.

// InFlight does something while a send that reached the node has no answer: so long
// after it came, or half as long for another one where the answer was sooner.
func (h *Hooks) InFlight(node string, wait time.Duration, do func(key string)) {
	h.onSend(node, func(id requestID, key string) {
		h.After(wait, func() {
			if h.underWay(id) != key {
				h.InFlight(node, wait/2, do)
				return
			}
			do(key)
		})
	})
}

// EachCommit is Each for the first controller that applies a command.
func (h *Hooks) EachCommit(kind event.Kind, do func(e event.Event)) {
	seen := map[string]bool{}
	h.Each(kind, func(e event.Event) bool {
		text := e.String()
		first := !seen[text]
		seen[text] = true
		return first
	}, do)
}

// After does something d from now.
func (h *Hooks) After(d time.Duration, do func()) { h.after(d, do) }

func (h *Hooks) soon(do func()) { h.after(0, do) }
