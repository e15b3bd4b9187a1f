package network

import (
	"fmt"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, steps.Fixed(steps.Scripted(14*time.Second, cutBothSlaves, harness.Drill{
	ID: "A15", Name: "two-slaves", Brief: "Both slaves are cut off at once",
	Economy: harness.Frugal,
	Story:   "Both slaves are cut off in the same instant. One returns before, during or after the change that removes them. The SyncStateSet ends as the master and that slave.",
	Assertions: []harness.Assertion{
		steps.Assert("the set ends as what is true", "the controllers and the master agree on the master and the slave that returned", func(r *harness.Run) string {
			want := ha.NewIDs(steps.MasterAtFault(r), r.Victim)
			for _, kind := range []event.Kind{event.SetAltered, event.SetAdopted} {
				if seen := steps.During(r, kind); len(seen) == 0 || !slices.Equal(seen[len(seen)-1].Set, want) {
					return fmt.Sprintf("expected %v after %v", want, seen)
				}
			}
			return steps.WritableIf(r, true)
		}),
		steps.AllRejoin, steps.NoLoss,
	},
}), func(s *harness.Setup) {
	s.Min, s.Count = min(s.Min, 2), min(s.Count, 2)
}))

func cutBothSlaves(r *harness.Run, lasts time.Duration) {
	steps.ProbeAvailability(r, lasts)
	slaves := r.Resolve("@slaves/a")
	rest := steps.Others(r.Nodes, slaves...)
	r.Aim(r.One("@slave/a/0"))
	r.Sever(sim.Cut, 2*time.Second+time.Duration(steps.Choice(r, 3000))*time.Millisecond, r.Resolve("@slave/a/0"), rest)
	r.Sever(sim.Cut, lasts, r.Resolve("@slave/a/1"), rest)
}
