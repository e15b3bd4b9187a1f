package latesend

import (
	"time"

	"lockstep/node"
	"lockstep/node/wire"
)

// Table holds what is known of each client's connection. Its zero value is empty.
type Table struct {
	connections map[node.SessionID]*connection

	replacedUntil node.Time        // a connection that opens before then is outdated too
	closing       []node.SessionID // the outdated connections that have had a refusal

	newer, older map[writer]newest // looked up, never ranged over
}

type connection struct {
	host        string
	opened      node.Time
	spoke       bool
	firstOpaque int32 // if it spoke
	heard       node.Time
	// Nothing has arrived between these times. They describe the latest silence.
	silentFrom, silentUntil node.Time

	outdatedUntil node.Time // 0 if it never was outdated, and Never before its next frame
	closeAt       node.Time // 0 without a refusal
}

// silence is the least time after which a client gives up on a connection.
const silence = time.Second

// Open adds a client's connection from an address.
func (t *Table) Open(now node.Time, s node.SessionID, addr string) {
	c := &connection{host: hostOf(addr), opened: now, heard: now}
	if now < t.replacedUntil {
		c.outdatedUntil = node.Never
	}
	if t.connections == nil {
		t.connections = map[node.SessionID]*connection{}
	}
	t.connections[s] = c
}

// Forget removes a connection that has ended, once none of its sends waits.
func (t *Table) Forget(s node.SessionID) { delete(t.connections, s) }

// Heard notes the arrival of a frame.
func (t *Table) Heard(now node.Time, s node.SessionID, h *wire.Head) {
	c := t.connections[s]
	if c == nil {
		return
	}
	if !c.spoke && !h.Response() {
		c.spoke, c.firstOpaque = true, h.Opaque
	}
	if now.Sub(c.heard) >= silence {
		c.silentFrom, c.silentUntil = c.heard, now
	}
	c.heard = now
	if c.outdatedUntil == node.Never {
		c.outdatedUntil = now.Add(distrust)
	}
}

// Resumed notes that the broker reads a connection again. Its own pause is no silence of the client.
func (t *Table) Resumed(now node.Time, s node.SessionID) {
	if c := t.connections[s]; c != nil {
		c.heard = now
	}
}
