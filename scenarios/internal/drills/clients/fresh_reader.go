package clients

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, freshReader)

// freshReader lets a restarted slave lead and reads everything from it.
var freshReader = &harness.Drill{
	ID: "M-fresh-reader", Name: "fresh-reader", Brief: "A new consumer reads rebuilt queues",
	Economy: harness.Frugal,
	Story:   "A slave is killed and comes back: its queues are rebuilt from its log. Then the master dies, that slave leads, and a consumer that nobody has seen before reads every queue from its beginning: it finds every message at its offset (P7, M1).",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 2)
		s.Min, s.HeartbeatTimeout, s.ScanInterval = 1, 3*time.Second, time.Second
	},
	Begin: func(r *harness.Run) {
		r.Add(sim.NodeSpec{Name: steps.LateNode, Late: true, Boot: r.BootClient(steps.LateNode), App: func(sim.Life, node.Machine) sim.App {
			return r.Load.NewWatcher(steps.LateWatcher, true)
		}})
		r.Stage("fresh-reader", func(f *sim.Fault) {
			m, b := r.One("@master/a"), r.One("@slave/a/0")
			r.Strike(sim.CrashExit, time.Second, b)
			r.On(event.Started, func(e event.Event) bool { return e.Node == b }, func(event.Event) {
				r.After(6*time.Second, func() { r.Strike(sim.CrashExit, time.Duration(f.For), m) })
			})
			r.On(event.Serving, func(e event.Event) bool { return e.Node == b }, func(event.Event) {
				r.Mark("restarted slave leads")
				r.After(time.Duration(f.Arg)*time.Millisecond, func() { r.Inject(&sim.Fault{Kind: sim.Start, Nodes: []string{steps.LateNode}}) })
			})
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("fresh-reader", c.Between(2*time.Second, 4*time.Second), c.Drawn(25*time.Second, 30*time.Second), c.Rnd.Between(500, 3000))}
	},
	Chaos: int64(50 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"restarted slave leads"}},
	Assertions: []harness.Assertion{
		steps.NothingToRepair,
		{Name: "reads everything", Text: "the consumer that came last has read every message that the last master holds", Check: func(r *harness.Run) string {
			type place struct {
				queue  string
				offset int64
			}
			read := map[place]bool{}
			for i := range r.Load.Ops {
				if op := &r.Load.Ops[i]; op.Client == harness.FirstWatcher+steps.LateWatcher && op.Kind == checker.Read {
					read[place{op.Queue, op.Offset}] = true
				}
			}
			missing, first := 0, ""
			for q := range r.Setup.Queues {
				name := harness.QueueName(harness.GroupName(0), harness.Topic, int32(q))
				for _, e := range r.Final[name] {
					if read[place{name, e.Offset}] {
						continue
					}
					if missing++; first == "" {
						first = fmt.Sprintf("%s at offset %d of %s", e.Key, e.Offset, name)
					}
				}
			}
			if missing > 0 {
				return fmt.Sprintf("%d messages were not read, the first is %s", missing, first)
			}
			return ""
		}},
		steps.NoLoss,
	},
}
