package relay

import (
	"slices"

	"lockstep/node"
	"lockstep/node/wire"
)

func (q *request) isSend() bool { return q.class == classSend }

// OwesSend reports whether a send of the client is held or in flight. A later send that bypassed the
// relay could overtake it.
func (r *Relay) OwesSend(client node.SessionID) bool {
	t := r.sessions[client]
	return t != nil && (t.flying[classSend] > 0 || slices.ContainsFunc(t.held, (*request).isSend))
}

// SendBytes is the size of the sends that are held or in flight, and of all that masters have accepted.
func (r *Relay) SendBytes() (owed, accepted int64) { return r.sendBytes, r.acceptedBytes }

// Reclaim is for a forwarder that is master again, at the address self, and so relays to itself. Once it has
// accepted a send of the upstream session and no other is in flight, Reclaim gives back the held ones
// in order. Without that, a client that always has a send open would be relayed for ever.
func (r *Relay) Reclaim(upstream node.SessionID, self string) (client node.SessionID, sends []*wire.Frame) {
	t := r.sessions[upstream]
	notToSelf := t == nil || t.client == 0 || t.addr != self
	if notToSelf || !t.writable || t.flying[classSend] > 0 {
		return 0, nil
	}
	mayBeStored := func(q *request) bool { return q.isSend() && q.unknown }
	if len(t.held) > stepWork || slices.ContainsFunc(t.held, mayBeStored) {
		return 0, nil
	}
	for _, q := range t.held {
		if q.isSend() {
			t.chargeFor(q, -q.bytes)
			sends = append(sends, q.frame)
		}
	}
	t.held = slices.DeleteFunc(t.held, (*request).isSend)
	return t.client, sends
}
