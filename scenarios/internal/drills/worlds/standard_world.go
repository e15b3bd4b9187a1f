package worlds

import (
	"slices"

	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
)

var _ = harness.Register(theme, standardWorld())

// standardWorld is what the simulator's speed is measured on (ARCHITECTURE.md,
// determinism and replay): the standard setup under the troubles of a random world.
func standardWorld() *harness.Drill {
	d := *randomWorld
	d.Dense = nil // a benchmark needs the same world each time
	d.ID, d.Name = "S1", "standard-world"
	d.Brief = "Two groups under several random faults"
	d.Economy = 0 // it is the yardstick of the simulator's speed
	d.Story = "The standard world, two groups of three replicas at 100 operations a second, under two to six drawn troubles of every kind."
	d.Pin = func(_ *prng.Source, s *harness.Setup) { *s = harness.StandardSetup() }
	d.Rare = []string{"log cut", "set change refused", "confirm frozen", "lease expired"}
	// Only dense worlds have a filtering consumer.
	d.Assertions = slices.DeleteFunc(slices.Clone(d.Assertions), func(a harness.Assertion) bool { return a.Name == steps.FilterIsExact.Name })
	return &d
}
