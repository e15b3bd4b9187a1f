package latesend

import (
	"slices"
	"time"

	"lockstep/node"
)

const (
	// acceptTime covers the connections that a paused master's kernel has accepted. The master may learn of its successor first.
	acceptTime = 250 * time.Millisecond
	// quietTime is several round trips, in which a backlog would go on arriving. It exceeds acceptTime, so no client is closed twice.
	quietTime = 500 * time.Millisecond
	// distrust is for how long a connection stays outdated after its next frame. Its client has a new route by then.
	distrust = 30 * time.Second
)

// Replaced makes every connection outdated.
func (t *Table) Replaced(now node.Time) {
	t.replacedUntil = now.Add(acceptTime)
	for _, c := range t.connections { // tidy:unordered each is changed by itself
		c.outdatedUntil = node.Never
	}
}

// Reinstated takes Replaced back, because no other master has served.
func (t *Table) Reinstated() {
	t.replacedUntil = 0
	for _, c := range t.connections { // tidy:unordered each is changed by itself
		c.outdatedUntil = 0
	}
}

// Outdated reports a connection that may still deliver sends from before this master was replaced.
func (t *Table) Outdated(now node.Time, s node.SessionID) bool {
	if t.replacedUntil == 0 {
		return false
	}
	c := t.connections[s]
	return c != nil && now < c.outdatedUntil
}

// Refused notes the refusal of an outdated connection's send.
func (t *Table) Refused(now node.Time, s node.SessionID) {
	if c := t.connections[s]; c.closeAt == 0 {
		c.closeAt = now.Add(quietTime)
		t.closing = append(t.closing, s)
	}
}

// Passed notes an outdated connection's request whose loss its client would not notice. More of them may be under way.
func (t *Table) Passed(now node.Time, s node.SessionID) {
	if c := t.connections[s]; c.closeAt != 0 {
		c.closeAt = now.Add(quietTime)
	}
}

// TakeDue returns the connections to close now. One that the broker does not read may hold anything, and has to wait.
func (t *Table) TakeDue(now node.Time, paused func(node.SessionID) bool) (due []node.SessionID) {
	t.closing = slices.DeleteFunc(t.closing, func(s node.SessionID) bool {
		c := t.connections[s]
		switch {
		case c == nil:
			return true
		case now >= c.outdatedUntil:
		case now < c.closeAt:
			return false
		case paused(s):
			c.closeAt = now.Add(quietTime)
			return false
		default:
			due = append(due, s)
		}
		c.closeAt = 0
		return true
	})
	return due
}

// Deadline is when TakeDue may have a connection to close.
func (t *Table) Deadline() node.Time {
	d := node.Never
	for _, s := range t.closing {
		if c := t.connections[s]; c != nil {
			d = min(d, c.closeAt)
		}
	}
	return d
}
