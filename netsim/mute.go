package netsim

import (
	"slices"

	"lockstep/node"
)

// readAheadBytes is about how much a host reads of one session before its machine has taken any of it.
const readAheadBytes = 64 << 10

// backlog is what a kernel holds of a session that is muted, or was until recently. Its frames count against
// the receive buffer. Once that is full, the rest stays unsent at the peer.
type backlog struct {
	muted bool
	facts []Fact // oldest first; a SessionDown is the last
	ahead int64  // bytes that have left the backlog and are not Read yet
}

// Mute stops or resumes the reading of an accepted session. Facts that were delivered already stay so.
// The end of the stream is delivered after the frames before it, unless the node itself closes the session.
func (n *Net) Mute(id int, session node.SessionID, on bool) {
	e := n.nodes[id]
	b, exists := e.backlogs.Get(session)
	if !exists {
		if _, open := e.sessions.Get(session); !open || !on || session&node.Dialled != 0 {
			return
		}
		b = &backlog{}
		e.backlogs.Open(session, b)
	}
	b.muted = on
	n.readBacklog(id, session, b)
}

// report makes room for a fact about a session, which waits if earlier ones do.
func (n *Net) report(id int, session node.SessionID) *Fact {
	b, exists := n.nodes[id].backlogs.Get(session)
	if !exists {
		return n.world.Deliver(id)
	}
	b.facts = append(b.facts, Fact{})
	return &b.facts[len(b.facts)-1]
}

// readBacklog delivers a little at a time, so that the machine can mute the session again in the middle.
func (n *Net) readBacklog(id int, session node.SessionID, b *backlog) {
	if b.muted {
		return
	}
	read := 0
	for ; read < len(b.facts) && b.ahead < readAheadBytes; read++ {
		f := n.world.Deliver(id)
		*f = b.facts[read]
		f.backlogOf = uint16(id) + 1
		b.ahead += f.Bytes
	}
	b.facts = slices.Delete(b.facts, 0, read)
	if len(b.facts) == 0 {
		n.nodes[id].backlogs.Close(session)
	}
}

// readOn follows the Read of a frame that came from a backlog.
func (n *Net) readOn(id int, session node.SessionID, bytes int64) {
	if b, exists := n.nodes[id].backlogs.Get(session); exists {
		b.ahead = max(0, b.ahead-bytes) // the frame may be from an earlier backlog of the session
		n.readBacklog(id, session, b)
	}
}

// discardBacklog loses the unread frames of a session that its node closes. An end that waited is delivered.
func (n *Net) discardBacklog(id int, session node.SessionID) {
	b, exists := n.nodes[id].backlogs.Get(session)
	if !exists {
		return
	}
	n.nodes[id].backlogs.Close(session)
	if last := len(b.facts) - 1; last >= 0 && b.facts[last].Kind == SessionDown {
		*n.world.Deliver(id) = b.facts[last]
	}
}
