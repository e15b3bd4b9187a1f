package latesend

import (
	"strings"
	"time"

	"lockstep/node"
	"lockstep/node/internal/relay"
	"lockstep/node/wire"
	"lockstep/storage"
)

const (
	// longestRetransmission is how long after the end of a fault TCP may deliver an old connection's data.
	longestRetransmission = 2 * time.Minute
	// burstTime is how long that data takes to arrive, once it has begun to.
	burstTime = 3 * time.Second
	// maxWriters is how many writers are remembered at least.
	maxWriters = 1 << 13
)

// writer is one process and a queue that it sends to.
type writer struct {
	host, process, topic string
	queue                int32
	relayed              bool
}

// newest describes the latest of a writer's connections.
type newest struct {
	opened      node.Time
	firstOpaque int32
	relayedAt   node.Time // when its latest send reached the relay, by that relay's clock
}

// MayCompete reports a connection that is new, or has just ended a silence. Only its sends need Overtaken.
func (t *Table) MayCompete(now node.Time, s node.SessionID) bool {
	c := t.connections[s]
	return c != nil && (now.Sub(c.opened) < longestRetransmission || now.Sub(c.silentUntil) < burstTime)
}

// Overtaken notes a send that has just been Heard on such a connection, and reports whether a newer connection has overtaken it.
func (t *Table) Overtaken(now node.Time, s node.SessionID, f *wire.Frame, relayed bool) bool {
	c := t.connections[s]
	h, err := f.SendRequest()
	w := writer{host: c.host, process: processOf(h.Properties), topic: h.Topic, queue: h.QueueID, relayed: relayed}
	relayedAt, stamped := relay.ArrivalOf(f.Relayed().Try)
	numbered := relayed && stamped || !relayed && wire.ClientOf(&f.Head).RepeatsOpenSendsAfterTimeout
	if err != nil || w.process == "" || !numbered {
		return false
	}
	other, known := t.newer[w]
	if !known {
		other, known = t.older[w]
	}
	if !known || c.opened >= other.opened {
		t.remember(w, newest{opened: c.opened, firstOpaque: c.firstOpaque, relayedAt: relayedAt})
		return false
	}
	openedInSilence := other.opened.Sub(c.silentFrom) >= silence && other.opened <= c.silentUntil
	if !openedInSilence || now.Sub(c.silentUntil) >= burstTime {
		return false
	}
	if relayed {
		return other.relayedAt.Sub(relayedAt) >= silence
	}
	return f.Head.Opaque-other.firstOpaque < 0 // the counter wraps
}

func (t *Table) remember(w writer, n newest) {
	if t.newer == nil || len(t.newer) == maxWriters {
		t.older, t.newer = t.newer, map[writer]newest{}
	}
	w.process, w.topic = strings.Clone(w.process), strings.Clone(w.topic) // they would keep their frame
	t.newer[w] = n
}

// processOf returns the part of a stock client's UNIQ_KEY that all messages of its process share, or "".
// The key has a time and a counter at its end.
func processOf(properties string) string {
	const name, shortest, longest, varying = "UNIQ_KEY" + string(rune(storage.NameValueSeparator)), 32, 56, 16
	for pair := range strings.SplitSeq(properties, string(rune(storage.PropertySeparator))) {
		if key, found := strings.CutPrefix(pair, name); found && len(key) >= shortest && len(key) <= longest {
			return key[:len(key)-varying]
		}
	}
	return ""
}

// hostOf leaves an address's port out.
func hostOf(addr string) string {
	if i := strings.LastIndexByte(addr, ':'); i >= 0 {
		return addr[:i]
	}
	return addr
}
