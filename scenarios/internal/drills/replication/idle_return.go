package replication

import (
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, idleReturn)

// idleReturn lets a slave come back to a group to which nobody writes.
var idleReturn = &harness.Drill{
	ID: "M-idle-return", Name: "idle-return", Brief: "A slave returns to an idle group",
	Economy: harness.Frugal,
	Story:   "Nobody writes. The only slave dies, the set shrinks below the floor, and the slave comes back with exactly the master's log: there is nothing to send, in no new epoch. The prefix that the handshake verified counts as acknowledged, so it joins and the group is writable when the load comes (P8).",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 2)
		s.NotCatchup, s.CheckSet = 3*time.Second, time.Second
	},
	Begin: func(r *harness.Run) {
		r.Stage("quiet", func(*sim.Fault) { r.Load.Idle = true })
		r.Stage("load", func(*sim.Fault) {
			r.Load.Idle = false
			r.Note("load")
		})
		r.Stage("lose-slave", func(f *sim.Fault) {
			r.Note("slave lost")
			r.Strike(steps.PickKind(f.Arg%2), time.Duration(f.For), r.One("@slave/a/0"))
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{
			harness.Stage("quiet", harness.At(2*time.Second), 0, 0),
			harness.Stage("lose-slave", c.Between(8*time.Second, 10*time.Second), c.Drawn(8*time.Second, 12*time.Second), c.Rnd.Between(0, 1)),
			harness.Stage("load", harness.At(50*time.Second), 0, 0),
		}
	},
	Chaos: int64(60 * time.Second),
	Least: checker.Activity{Before: 20, After: 20},
	Assertions: []harness.Assertion{
		{Name: "the set shrinks", Text: "the lost slave leaves the set", Check: func(r *harness.Run) string {
			if _, ok := r.Judge.First(event.SetAltered, func(e event.Event) bool { return e.At > r.Stamp("slave lost") && len(e.Set) == 1 }); !ok {
				return "the set never was the master alone"
			}
			return ""
		}},
		{Name: "joins without a write", Text: "the slave is back in the set before the load comes", Check: func(r *harness.Run) string {
			shrunk, ok := r.Judge.First(event.SetAltered, func(e event.Event) bool { return e.At > r.Stamp("slave lost") && len(e.Set) == 1 })
			if ok {
				return lateJoin(setGrewAfter(r, shrunk.At), r.Stamp("load"))
			}
			return ""
		}},
		steps.NoLoss,
	},
}
