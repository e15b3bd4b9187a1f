package fencing

import (
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, wallStep)

// wallStep sets the wall clock of a cut-off master back.
var wallStep = &harness.Drill{
	ID: "M-wall-step", Name: "wall-step", Brief: "The master's wall clock jumps back",
	Economy: harness.Frugal,
	Story:   "A lease is required. The master loses the controllers and its wall clock jumps back by an hour. The lease ends by the monotonic clock all the same: nothing is acknowledged after its deadline, and no two masters are writable (P12).",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.Groups, s.Replicas, s.Controllers, s.Throttle = 1, 3, 3, 0
		s.Lease, s.All, s.Min, s.Count = broker.LeaseRequired, rnd.Chance(1, 2), 1, 1
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		when := c.Between(3*time.Second, 6*time.Second)
		return []*sim.Fault{
			harness.Sever(sim.Cut, sim.Split, when, c.Drawn(35*time.Second, 45*time.Second), []string{"@master/a"}, []string{"@controllers"}),
			harness.WithArg(harness.Strike(sim.WallStep, when, 0, "@master/a"), -3_600_000),
		}
	},
	Least:      checker.Activity{Before: 20, After: 20},
	Assertions: []harness.Assertion{steps.NoAckAfterFence},
}
