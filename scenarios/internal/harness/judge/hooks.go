package judge

import (
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

// hook waits for something that the judge sees.
type hook[T any] struct {
	match func(T) bool
	do    func(T)
	every bool
}

// sendSeen is a send that has reached a node, or that a proxy has passed on.
type sendSeen struct {
	requestID
	key string
}

// Hooks are what drills wait for; the judge tells them what it has seen. What a hook does
// happens after the batch in which its event was seen, at the same instant.
type Hooks struct {
	after          func(d time.Duration, do func())
	underWay       func(requestID) string
	events         map[event.Kind][]hook[event.Event]
	lives          []hook[sim.LifeChange]
	sends, proxied []hook[sendSeen]
	pulling        map[string]bool // nodes that have sent a pull since OnProxiedSend
}

// fire schedules the hooks that wait for seen, and drops those that fire once.
func fire[T any](h *Hooks, list *[]hook[T], seen T) {
	*list = slices.DeleteFunc(*list, func(x hook[T]) bool {
		if x.match != nil && !x.match(seen) {
			return false
		}
		kept := seen // Only a match moves it to the heap.
		h.after(0, func() { x.do(kept) })
		return !x.every
	})
}

// fireEvent is fire for the hooks of the event's kind.
func (h *Hooks) fireEvent(e event.Event) {
	if list := h.events[e.Kind]; len(list) > 0 {
		fire(h, &list, e)
		h.events[e.Kind] = list
	}
}

func (h *Hooks) await(kind event.Kind, x hook[event.Event]) {
	if h.events == nil {
		h.events = map[event.Kind][]hook[event.Event]{}
	}
	h.events[kind] = append(h.events[kind], x)
}

// On does something once, at the next event of the kind that matches.
func (h *Hooks) On(kind event.Kind, match func(e event.Event) bool, do func(e event.Event)) {
	h.await(kind, hook[event.Event]{match: match, do: do})
}

// Each does something at every event of the kind that matches.
func (h *Hooks) Each(kind event.Kind, match func(e event.Event) bool, do func(e event.Event)) {
	h.await(kind, hook[event.Event]{match: match, do: do, every: true})
}

// OnLife does something once, when the node next takes that step.
func (h *Hooks) OnLife(node string, phase sim.Phase, do func(l sim.LifeChange)) {
	h.lives = append(h.lives, hook[sim.LifeChange]{match: func(l sim.LifeChange) bool { return l.Node == node && l.Phase == phase }, do: do})
}

// OnProxiedSend does something once, when a proxy has passed a send on. For a second it waits for one that has passed a pull on too.
func (h *Hooks) OnProxiedSend(do func(proxy, key string)) {
	anyProxy := false
	h.After(time.Second, func() { anyProxy = true })
	h.pulling = map[string]bool{}
	fits := func(s sendSeen) bool { return setup.IsProxy(s.node) && (anyProxy || h.pulling[s.node]) }
	h.proxied = []hook[sendSeen]{{match: fits, do: func(s sendSeen) { do(s.node, s.key) }}}
}

// InFlight does something while a node holds a send that it has not answered. It waits for the next send, and
// then for the given time. If the send has its answer by then, it tries another one with half the time.
//
// A broker answers within milliseconds and gets some dozens of sends a second, so a fault at a drawn instant
// seldom meets one in flight.
func (h *Hooks) InFlight(node string, wait time.Duration, do func(key string)) {
	reaches := func(s sendSeen) bool { return s.node == node && s.key != "" }
	h.sends = append(h.sends, hook[sendSeen]{match: reaches, do: func(s sendSeen) {
		h.After(wait, func() {
			if h.underWay(s.requestID) != s.key {
				h.InFlight(node, wait/2, do)
				return
			}
			do(s.key)
		})
	}})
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
