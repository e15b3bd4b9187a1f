package raftnode

import "lockstep/internal/invariant"

// Check asserts that each peer is one witness, and that its word bounds the floor.
func (g *Guard) Check() {
	floor, known := g.Floor()
	for i, w := range g.witnesses {
		invariant.That(g.witness(w.id) == &g.witnesses[i], "peer %d is a witness twice", w.id)
		invariant.That(!floor.Before(w.floor), "the floor is %+v, and peer %d has reported %+v", floor, w.id, w.floor)
		invariant.That(w.bounded || !known, "the floor is known without the report of peer %d", w.id)
		invariant.That(w.bounded || w.floor == Position{}, "a report of peer %d outlives the recovery that it was for", w.id)
		invariant.That(w.heard || w.report == Report{}, "peer %d has a report, and was not heard", w.id)
	}
}
