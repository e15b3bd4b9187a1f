package inflight

import (
	"maps"

	"lockstep/internal/invariant"
)

// Check counts the messages again, and compares each index with them.
func (t *Table) Check() {
	if t.total == 0 && len(t.subscriptions)+len(t.byGroup)+len(t.byOwner) == 0 {
		return
	}
	total, byGroup, byOwner := 0, map[string]int{}, map[OwnerID]int32{}
	for k, s := range t.subscriptions { // tidy:unordered only sums are made
		invariant.That(len(s.queues) > 0, "%v is kept without a message in flight", k)
		receives := map[ReceiveID]int32{}
		for _, q := range s.queues { // tidy:unordered only sums are made
			q.check()
			total += q.live
			byGroup[k.Group] += q.live
			for m := range q.All() {
				invariant.That(m.Until <= t.latest, "a message is invisible until %d, and the latest time is %d", m.Until, t.latest)
				receives[m.Receive]++
				byOwner[m.Owner]++
			}
		}
		delete(receives, 0)
		invariant.That(maps.Equal(receives, s.receives), "the receives of %v have %v messages, and %v are counted", k, receives, s.receives)
	}
	delete(byOwner, 0)
	invariant.That(total == t.total && maps.Equal(byGroup, t.byGroup), "the groups have %v messages in flight, and %v are counted", byGroup, t.byGroup)
	invariant.That(maps.Equal(byOwner, t.byOwner), "the owners have %v messages, and %v are counted", byOwner, t.byOwner)
}

// check asserts that the messages lie below the cursor in order, and that each has a timer.
func (q *Queue) check() {
	invariant.That(q.live > 0 && !q.messages[0].ended, "a queue with %d messages in flight begins with one that has ended", q.live)
	timed := make([]bool, len(q.messages))
	for i, d := range q.deadlines {
		invariant.That(!d.before(q.deadlines[max(i-1, 0)/2]), "the deadlines are no heap")
		if at, ok := q.search(d.offset); ok {
			m := &q.messages[at]
			renewed := m.Owner != 0 && d.at > m.Until
			timed[at] = timed[at] || d.at == m.Until || renewed
		}
	}
	live, previous := 0, int64(-1)
	for i, m := range q.messages {
		invariant.That(previous < m.Offset && m.Offset < q.cursor, "message %d is in flight behind %d, and the cursor is %d", m.Offset, previous, q.cursor)
		previous = m.Offset
		if !m.ended {
			live++
			invariant.That(timed[i], "message %d would never become visible again", m.Offset)
		}
	}
	invariant.That(live == q.live, "%d messages are in flight, and %d are counted", live, q.live)
}
