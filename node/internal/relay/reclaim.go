package relay

import (
	"slices"

	"lockstep/node"
	"lockstep/node/wire"
)

func (q *request) isSend() bool { return q.class == classSend }

func (q *request) isPull() bool { return q.class == classPull }

// OwesSend reports whether a send of the client is held or in flight. A later send that bypassed the
// relay could overtake it.
func (r *Relay) OwesSend(client node.SessionID) bool {
	t := r.sessions[client]
	return t != nil && (t.flying[classSend] > 0 || slices.ContainsFunc(t.held, (*request).isSend))
}

// SendBytes is the size of the sends that are held or in flight, and of all that masters have accepted.
func (r *Relay) SendBytes() (owed, accepted int64) { return r.sendBytes, r.acceptedBytes }

// Reclaim is for a forwarder that can write as master again. It gives back each client's held sends in order, unless
// one of them may have reached a broker. Relayed to itself, they would wait on a second connection, where later sends
// could overtake them. It reports whether it gave any back.
func (r *Relay) Reclaim(serve func(client node.SessionID, send *wire.Frame)) (some bool) {
	if r.sendBytes == 0 {
		return false
	}
	mayBeStored := func(q *request) bool { return q.isSend() && q.unknown }
	for _, t := range r.tunnels {
		if t.client == 0 || t.flying[classSend] > 0 || len(t.held) > stepWork || slices.ContainsFunc(t.held, mayBeStored) {
			continue
		}
		var sends []*wire.Frame
		for _, q := range t.held {
			if q.isSend() {
				t.chargeFor(q, -q.bytes)
				sends = append(sends, q.frame)
			}
		}
		t.held = slices.DeleteFunc(t.held, (*request).isSend)
		t.failing, t.oneWay.stuckAt = false, 0 // the outage is over
		for _, f := range sends {
			serve(t.client, f)
			some = true
		}
	}
	return some
}
