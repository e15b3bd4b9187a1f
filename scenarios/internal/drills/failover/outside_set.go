package failover

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, outsideSet)

// outsideSet leaves the master alone in the set and then takes it.
var outsideSet = &harness.Drill{
	ID: "M-outside-set", Name: "outside-set", Brief: "Only slaves outside the set are left",
	Economy: harness.Frugal,
	Story: "Floor 1. The slaves lose the master but not the controllers and leave the set; the master acknowledges alone, then dies. " +
		"The slaves are alive and nobody's members: none of them leads, the group waits for its master.",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.Groups, s.Controllers, s.All, s.Min, s.Throttle = 1, 3, true, 1, 0
		s.Replicas = harness.Pick(rnd, 2, 3, 3)
		s.NotCatchup, s.CheckSet = 3*time.Second, time.Second
	},
	Begin: func(r *harness.Run) {
		r.Stage("outside-set", func(f *sim.Fault) {
			m := r.One("@master/a")
			r.Victim = r.IDOf(m)
			r.Sever(sim.Cut, 60*time.Second, []string{m}, r.Resolve("@slaves/a"))
			r.On(event.SetAltered, func(e event.Event) bool { return steps.GroupIs(e, 0) && len(e.Set) == 1 }, func(event.Event) {
				r.After(time.Duration(f.Arg)*time.Millisecond, func() {
					r.Mark("alone")
					r.Note("alone")
					r.Strike(sim.CrashExit, time.Duration(f.For), m)
				})
			})
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		when, down := c.Between(2*time.Second, 4*time.Second), c.Drawn(18*time.Second, 25*time.Second)
		return []*sim.Fault{harness.Stage("outside-set", when, down, c.Rnd.Between(1000, 3000))}
	},
	Chaos: int64(60 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"alone"}},
	Assertions: []harness.Assertion{
		{
			Name: "nobody outside the set leads",
			Text: "while the only member is away no other replica is elected",
			Check: func(r *harness.Run) string {
				if e, ok := steps.ElectionAfter(r, r.Stamp("alone")); ok && e.Broker != r.Victim {
					return fmt.Sprintf("broker %d is elected (%s) at %s with set {%d}", e.Broker, e.Text, harness.Instant(e.At), r.Victim)
				}
				return ""
			},
		},
		steps.NoLoss,
	},
}
