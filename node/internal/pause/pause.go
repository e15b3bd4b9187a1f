// Package pause keeps the reasons for which a machine does not read a connection. Its parts pause the same connection
// independently, and none may undo another's pause.
package pause

import "lockstep/node"

// Reason is why a connection is not read.
type Reason uint8

// The reasons.
const (
	// QueueFull says that a broker's send queue is full, and that the connection has much of it.
	QueueFull Reason = 1 << iota
	// RelayBehind says that the connection's one-way sends do not get through to the master.
	RelayBehind
)

// Set holds the reasons of each paused connection. Its zero value is empty.
// Whoever adds a reason removes it again, also after the connection has ended.
type Set struct {
	reasons map[node.SessionID]Reason // looked up, never ranged over
}

// Note adds or removes a reason. It mutes the connection at its first reason, and resumes it after its last.
func (p *Set) Note(fx *node.Effects, s node.SessionID, why Reason, holds bool) {
	before := p.reasons[s]
	after := before &^ why
	if holds {
		after |= why
	}
	switch {
	case after == 0:
		delete(p.reasons, s)
	case p.reasons == nil:
		p.reasons = map[node.SessionID]Reason{s: after}
	default:
		p.reasons[s] = after
	}
	if (before == 0) != (after == 0) {
		fx.Mutes = append(fx.Mutes, node.Mute{Session: s, On: holds})
	}
}

// Has reports a connection that is not read.
func (p *Set) Has(s node.SessionID) bool { return p.reasons[s] != 0 }
