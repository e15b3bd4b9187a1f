package relay

import (
	"slices"

	"lockstep/internal/invariant"
	"lockstep/node"
)

// Check asserts that each request is in one place, is charged once, and will be sent or ended in time.
func (r *Relay) Check() {
	var total int64
	sessions, dirty := 0, 0
	for i, t := range r.tunnels {
		invariant.That(t.index == i, "relay: tunnel %d has the index %d", i, t.index)
		for _, s := range [...]node.SessionID{t.client, t.upstream} {
			if s != 0 {
				invariant.That(r.sessions[s] == t, "relay: session %d does not lead to its tunnel", s)
				sessions++
			}
		}
		t.check()
		total += t.bytes
		if t.dirty {
			dirty++
		} else {
			t.checkTimer()
		}
	}
	invariant.That(sessions == len(r.sessions) && dirty <= len(r.dirty), "relay: %d sessions and %d changed tunnels; listed are %d and %d",
		sessions, dirty, len(r.sessions), len(r.dirty))
	invariant.That(total == r.stats.Bytes && total <= r.config.MaxBytes, "relay: keeps %d bytes, %d charged", total, r.stats.Bytes)
}

// check counts a tunnel's requests again.
func (t *tunnel) check() {
	bytes, flying := t.heartbeat.bytes, [classes]int{}
	for i, q := range t.held {
		invariant.That(i == 0 || t.held[i-1].seq < q.seq, "relay: held requests are out of order")
		bytes += q.bytes
	}
	for _, q := range t.inFlight { // tidy:unordered only sums are made
		_, alsoHeld := slices.BinarySearchFunc(t.held, q, byArrival)
		invariant.That(t.up && !alsoHeld && q.tries > 0, "relay: a request is in flight without a connection, or held too")
		invariant.That(t.overdue <= max(q.answerBy, t.movesUntil()), "relay: nobody waits for the answer to a request")
		repeatedSend := q.class == classSend && q.unknown
		invariant.That(!repeatedSend || t.relay.resends(q) && q.id != "", "relay: a send is repeated, and no broker could tell")
		bytes += q.bytes
		flying[q.class]++
	}
	var marked int64
	for _, mark := range t.oneWay.marks {
		marked += mark.all
	}
	invariant.That(marked == t.oneWay.marked && (t.up || marked == 0), "relay: %d bytes lie before marks, %d counted", marked, t.oneWay.marked)
	invariant.That(t.dirty || !t.oneWay.muted || marked+t.oneWay.waiting > 0, "relay: a client is not read, and nothing will resume it")
	invariant.That(flying == t.flying, "relay: %v requests in flight, %v counted", flying, t.flying)
	invariant.That(bytes == t.bytes, "relay: a tunnel keeps %d bytes, %d charged", bytes, t.bytes)
	invariant.That(t.upstream != 0 || !t.up && !t.writable, "relay: a tunnel without a connection counts as up, or as writable")
}

// checkTimer asserts that a tunnel without news wakes for whatever it waits for.
func (t *tunnel) checkTimer() {
	if t.turn == turnAwaited {
		invariant.That(slices.Contains(t.target.redials.waiting, t) && t.relay.due <= t.relay.now.Add(tick), "relay: no round will let a tunnel dial")
	}
	due := t.overdue
	for _, q := range t.held {
		due = min(due, t.expiryOf(q))
	}
	invariant.That(t.relay.due <= t.due && t.due <= due.Add(tick), "relay: a tunnel sleeps beyond the time of a request")
}
