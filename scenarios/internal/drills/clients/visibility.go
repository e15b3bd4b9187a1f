package clients

import (
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, visibility)

var visibility = &harness.Drill{
	ID: "B8", Name: "visibility", Brief: "Consumers never see an unreplicated tail",
	Economy: harness.Frugal,
	Story:   "The master appends while cut from its slaves, then dies. Consumers never see that tail. A consumer that is ahead of the new master's confirm offset is told to retry and keeps its position.",
	Needs:   steps.Replicas2,
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.QuickFailover(rnd, s)
		s.Controllers, s.Rate, s.Queues, s.LeaseDuration, s.NotCatchup = 1, 20, 1, 7*time.Second, 8*time.Second
		s.All, s.Replicas = rnd.Chance(2, 3), harness.Pick(rnd, 2, 3)
	},
	Begin: steps.StageVisibility,
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{steps.UnconfirmedTail(c.Between(0, time.Second), c.Drawn(time.Second, 2*time.Second))}
	},
	Chaos:      int64(22 * time.Second),
	Least:      checker.Activity{Before: 20, After: 20, Marks: []string{steps.TailUnconfirmed}},
	Rare:       []string{steps.ReadAhead},
	Assertions: append(slices.Clone(steps.VisibilityAssertions), steps.NoLoss),
}
