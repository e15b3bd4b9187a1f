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

// absentHolder is a drill in which a fault takes away the only slave that holds the newest
// acknowledged messages, just before the master dies.
func absentHolder(id, name, brief string, fault sim.FaultKind, story string) *harness.Drill {
	return &harness.Drill{
		ID: id, Name: name, Brief: brief, Story: story,
		Economy: harness.Frugal,
		Pin: func(rnd *prng.Source, s *harness.Setup) {
			steps.Trio(rnd, s, 3)
			s.All, s.Count, s.Min, s.Unclean = false, 2, harness.Pick(rnd, 1, 2), false
			s.NotCatchup = 15 * time.Second
		},
		Begin: func(r *harness.Run) {
			r.Stage(name, func(f *sim.Fault) {
				master, laggard, holder := r.One("@master/a"), r.One("@slave/a/0"), r.Aim(r.One("@slave/a/1"))
				r.Sever(sim.Cut, 5*time.Second, []string{laggard}, []string{master})
				r.After(time.Second, func() { r.Strike(fault, time.Duration(f.For), holder) })
				r.After(2*time.Second, func() {
					r.Mark("only the laggard is left")
					r.Strike(sim.CrashExit, time.Duration(f.For)+5*time.Second, master)
				})
			})
		},
		Faults: func(c *harness.Cast) []*sim.Fault {
			return []*sim.Fault{harness.Stage(name, c.Between(2*time.Second, 5*time.Second), c.Drawn(28*time.Second, 32*time.Second), 0)}
		},
		Chaos: int64(50 * time.Second),
		Least: checker.Activity{Before: 20, After: 20, Marks: []string{"only the laggard is left"}},
		Assertions: []harness.Assertion{
			{
				Name: "waits for the holder",
				Text: "the controllers say that they wait for the slave that holds the messages",
				Check: func(r *harness.Run) string {
					named := func(e event.Event) bool { return e.Set.Has(r.Victim) }
					if r.Judge.Count(event.ElectionFailed, named) == 0 {
						return fmt.Sprintf("no election waited for broker %d", r.Victim)
					}
					return ""
				},
			},
			steps.NoLoss,
		},
	}
}
