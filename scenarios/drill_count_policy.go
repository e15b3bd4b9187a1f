package scenarios

import (
	"fmt"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/sim"
)

var _ = register(pausedHolder, droppedHolder)

var pausedHolder = absentHolder("M-paused-holder", "paused-holder", sim.Pause,
	"Two of three acknowledge. One slave lags inside the set, the other pauses, and the master dies. The election hears only the laggard, so it waits and names the others (P21).")

var droppedHolder = absentHolder("M-dropped-holder", "dropped-holder", sim.CrashExit,
	"Two of three acknowledge. One slave lags inside the set and the other exits. The master must keep it in the set, or the laggard would be a read quorum by itself when the master dies (P21).")

// absentHolder is a drill in which a fault takes away the only slave that holds the newest
// acknowledged messages, just before the master dies.
func absentHolder(id, name string, fault sim.FaultKind, story string) *Drill {
	return &Drill{
		ID: id, Name: name, Story: story,
		Pin: func(rnd *prng.Source, s *Setup) {
			trio(rnd, s, 3)
			s.All, s.Count, s.Min, s.Unclean = false, 2, pick(rnd, 1, 2), false
			s.NotCatchup = 15 * time.Second
		},
		Begin: func(r *Run) {
			r.stage(name, func(f *sim.Fault) {
				master, laggard, holder := r.one("@master/a"), r.one("@slave/a/0"), r.aim(r.one("@slave/a/1"))
				r.sever(sim.Cut, 5*time.Second, []string{laggard}, []string{master})
				r.after(time.Second, func() { r.strike(fault, time.Duration(f.For), holder) })
				r.after(2*time.Second, func() {
					r.mark("only the laggard is left")
					r.strike(sim.CrashExit, time.Duration(f.For)+5*time.Second, master)
				})
			})
		},
		Faults: func(c *Cast) []*sim.Fault {
			return []*sim.Fault{Stage(name, c.Between(2*time.Second, 5*time.Second), c.Drawn(28*time.Second, 32*time.Second), 0)}
		},
		Chaos: int64(50 * time.Second),
		Least: checker.Activity{Before: 20, After: 20, Marks: []string{"only the laggard is left"}},
		Assertions: []Assertion{
			{"waits for the holder", "the controllers say that they wait for the slave that holds the messages", func(r *Run) string {
				named := func(e event.Event) bool { return slices.Contains(waitsFor(e.Text), fmt.Sprint(r.victim)) }
				if r.Judge.Count(event.ElectionFailed, named) == 0 {
					return fmt.Sprintf("no election waited for broker %d", r.victim)
				}
				return ""
			}},
			noLoss,
		},
	}
}
