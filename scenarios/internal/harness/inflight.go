package harness

import (
	"time"

	"lockstep/node"
	"lockstep/node/wire"
)

// A broker answers a send within milliseconds and is sent some dozens a second: one
// that dies at a drawn instant is seldom in the middle of any. What becomes of sends
// in flight is seen where the fault waits for one.

// sendHook waits for a send to reach a node.
type sendHook struct {
	node string
	do   func(id requestID, key string)
}

// request fires the hooks that wait for a send.
func (h *hooks) request(to string, s node.SessionID, f *wire.Frame) {
	if len(h.sends) == 0 {
		return
	}
	id := requestID{to, s, f.Head.Opaque}
	key, keep := h.r.Judge.sendUnderWay(id), h.sends[:0]
	if key == "" {
		return
	}
	for _, x := range h.sends {
		if x.node != to {
			keep = append(keep, x)
			continue
		}
		h.r.World.At(h.r.World.Now(), func() { x.do(id, key) })
	}
	h.sends = keep
}

// onSend does something once, when the next send has reached the node.
func (r *Run) onSend(node string, do func(id requestID, key string)) {
	h := &r.Judge.hooks
	h.sends = append(h.sends, &sendHook{node, do})
}

// InFlight does something while a send that reached the node has no answer: so long
// after it came, or half as long for another one where the answer was sooner.
func (r *Run) InFlight(node string, wait time.Duration, do func(key string)) {
	r.onSend(node, func(id requestID, key string) {
		r.After(wait, func() {
			if r.Judge.sendUnderWay(id) != key {
				r.InFlight(node, wait/2, do)
				return
			}
			do(key)
		})
	})
}
