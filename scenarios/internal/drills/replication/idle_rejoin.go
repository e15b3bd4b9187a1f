package replication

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

var _ = harness.Register(theme, idleRejoin)

// idleRejoin elects a master of a group to which nobody writes.
var idleRejoin = &harness.Drill{
	ID: "P-idle-rejoin", Name: "idle-rejoin", Brief: "The master of an idle group dies",
	Economy: harness.Frugal,
	Story:   "Nobody writes. The master dies; its successor's set is {successor}, its slave holds exactly its log, and there is nothing to send. The prefix that the handshake verified counts as acknowledged, so the slave joins and the group is writable before the first write comes (P8).",
	Pin:     func(rnd *prng.Source, s *harness.Setup) { steps.Trio(rnd, s, 2, 3, 3) },
	Begin: func(r *harness.Run) {
		r.Stage("quiet", func(*sim.Fault) { r.Load.Idle = true })
		r.Stage("load", func(*sim.Fault) {
			r.Load.Idle = false
			r.Mark("load again")
		})
		r.Stage("lose-master", func(f *sim.Fault) {
			r.Strike(steps.PickKind(f.Arg), time.Duration(f.For), r.One("@master/a"))
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		down := c.Drawn(45*time.Second, 55*time.Second)
		if c.Setup.Replicas == 2 {
			down = c.Drawn(12*time.Second, 20*time.Second)
		}
		return []*sim.Fault{
			harness.Stage("quiet", harness.At(2*time.Second), 0, 0),
			harness.Stage("lose-master", c.Between(8*time.Second, 10*time.Second), down, c.Rnd.Between(0, 2)),
			harness.Stage("load", harness.At(60*time.Second), 0, 0),
		}
	},
	Chaos: int64(70 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"load again"}},
	Assertions: []harness.Assertion{
		{Name: "joins without a write", Text: "in the new epoch a set of at least the floor is committed while nobody writes", Check: func(r *harness.Run) string {
			e, ok := steps.ElectedAfterFault(r)
			if !ok {
				return "nobody was elected"
			}
			grown := steps.FirstSetOf(r, e.Epoch, r.Setup.Min)
			if late := lateJoin(grown, harness.Ready+int64(60*time.Second)); late != "" {
				return fmt.Sprintf("epoch %d was elected at %s and needs %d members: %s", e.Epoch, harness.Instant(e.At), r.Setup.Min, late)
			}
			return ""
		}},
		{Name: "writable before the first write", Text: "the new master says it is writable while nobody writes", Check: func(r *harness.Run) string {
			e, _ := steps.ElectedAfterFault(r)
			w, ok := r.Judge.First(event.Writable, func(w event.Event) bool { return w.Group == e.Group && w.Epoch == e.Epoch })
			if resumed := harness.Ready + int64(60*time.Second); !ok || w.At > resumed {
				return fmt.Sprintf("epoch %d was not writable by %s", e.Epoch, harness.Instant(resumed))
			}
			return ""
		}},
		{Name: "idle sends nothing", Text: "the group really was idle: no send began between the pause and the load", Check: func(r *harness.Run) string {
			for i := range r.Load.Ops {
				op := &r.Load.Ops[i]
				if op.Kind == checker.Send && op.Invoke > harness.Ready+int64(3*time.Second) && op.Invoke < harness.Ready+int64(60*time.Second) {
					return fmt.Sprintf("%s was sent at %s", op.Key, harness.Instant(op.Invoke))
				}
			}
			return ""
		}},
		steps.NoLoss,
	},
}
