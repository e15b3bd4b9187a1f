package position

import (
	"lockstep/internal/invariant"
	"lockstep/node"
)

// Check asserts what must hold of the tracker between two steps.
func (t *Tracker) Check(connected func(node.SessionID) bool) {
	var counts recordCounts
	for s, queues := range t.records.bySession { // tidy:unordered only sums are made
		for _, r := range queues { // tidy:unordered only sums are made
			invariant.That(!r.lowestPull.known && r.choice == noChoice || connected(s), "the first pulls of session %d outlive it", s)
			counts.add(r, 1)
		}
	}
	invariant.That(counts == t.records.counts, "the records of positions add up to %+v, and %+v are counted", counts, t.records.counts)
	invariant.That(t.tail.ends != nil || counts.trusted == 0, "%d positions are trusted without a doubt", counts.trusted)

	notes := 0
	for s, b := range t.beginnings.bySession { // tidy:unordered only a sum is made
		invariant.That(connected(s), "the beginnings of session %d outlive it", s)
		notes += len(b.asked) + len(b.first)
	}
	invariant.That(notes == t.beginnings.count, "%d beginnings are noted, and %d are counted", notes, t.beginnings.count)

	invariant.That(len(t.openStarts) == 0 || t.log.IsMaster(), "a broker that is no master has an open start")

	// Only a master doubts positions, and it can move a consumer to each noted end.
	invariant.That(t.tail.ends == nil || t.log.IsMaster(), "a broker that is no master doubts positions")
	for k, end := range t.tail.ends { // tidy:unordered each is judged alone
		invariant.That(end <= t.broker.Bounds(k.Topic, k.ID).End, "%v has shrunk below %d since the promotion", k, end)
	}
}
