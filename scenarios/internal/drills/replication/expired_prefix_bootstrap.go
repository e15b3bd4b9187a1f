package replication

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, expiredPrefix)

// expiredPrefix keeps a slave away until retention has passed it.
var expiredPrefix = &harness.Drill{
	ID: "P-expired-prefix-bootstrap", Name: "expired-prefix-bootstrap", Brief: "A slave needs a log that has expired",
	Economy: harness.Frugal,
	Story:   "A slave is away until the master's retention has removed the log it would need. It is told so, rebuilds from the master's first byte, and finds topics and groups in the metadata checkpoint that the log itself carries; then it leads and serves the topic nobody creates again (M3, P19).",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 2, 3)
		s.Min = harness.Pick(rnd, 1, 2)
		if s.Replicas == 2 {
			s.Min = 1
		}
		s.SegmentBytes, s.BodyBytes, s.Rate = 64<<10, 2048, 100
		s.Reserved = 8 * time.Second
		s.NotCatchup = harness.Pick(rnd, 3*time.Second, 8*time.Second)
		s.Flush, s.Class = broker.SyncFlush, ha.ClassDurable
	},
	Broker: func(_ *harness.Run, _ sim.Life, o *broker.Options) {
		o.CleanResourceInterval, o.RetentionWait = time.Second, 2*time.Second
	},
	Begin: func(r *harness.Run) { r.Stage("outlived", func(f *sim.Fault) { outlived(r, f) }) },
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("outlived", c.Between(2*time.Second, 4*time.Second), c.Drawn(22*time.Second, 28*time.Second), c.Rnd.Between(0, 2))}
	},
	Chaos: int64(85 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"passed", "rebuilt leads"}},
	Assertions: []harness.Assertion{
		{Name: "told that it is out of range", Text: "the slave learns that the master's log begins behind its own end, and says that it rebuilds", Check: func(r *harness.Run) string {
			if _, ok := r.Judge.First(event.RebuildNeeded, func(e event.Event) bool { return e.Node == r.VictimNode && e.At > r.Stamp("passed") }); !ok {
				return "it never said that it needs a rebuild"
			}
			return ""
		}},
		{Name: "starts at a segment boundary", Text: "the first byte that the slave takes after the rebuild is the first of a segment of the master's, and not of the log", Check: func(r *harness.Run) string {
			told, _ := r.Judge.First(event.RebuildNeeded, func(e event.Event) bool { return e.Node == r.VictimNode && e.At > r.Stamp("passed") })
			e, ok := r.Judge.First(event.Following, func(e event.Event) bool { return e.Node == r.VictimNode && e.At > told.At })
			if !ok || e.Off == 0 || int64(e.Off)%r.Setup.SegmentBytes != 0 {
				return fmt.Sprintf("it follows from %d on since %s", e.Off, harness.Instant(e.At))
			}
			return ""
		}},
		{Name: "a checkpoint is kept", Text: "the first segments left on the master hold a complete metadata checkpoint: the rebuilt replica knows the topic", Check: func(r *harness.Run) string {
			e, ok := steps.ElectionAfter(r, r.Stamp("rebuilt leads"))
			if ok && !steps.AcknowledgedIn(r, e.Epoch) {
				return fmt.Sprintf("nothing was acknowledged in epoch %d", e.Epoch)
			}
			return ""
		}},
		{Name: "the rebuilt replica leads", Text: "with the others away it is elected and serves", Check: func(r *harness.Run) string {
			e, ok := steps.ElectionAfter(r, r.Stamp("rebuilt leads"))
			if !ok || e.Broker != r.Victim {
				return fmt.Sprintf("broker %d was elected, broker %d had rebuilt", e.Broker, r.Victim)
			}
			return ""
		}},
		steps.NoLoss,
	},
}

// outlived keeps a slave away until it is passed, waits for it in the set and then
// takes the others away.
func outlived(r *harness.Run, f *sim.Fault) {
	b := r.Aim(r.One("@slave/a/0"))
	end := ha.LogOffset(0)
	if slave := r.BrokerAt(b); slave != nil {
		end = slave.Status().End
	}
	r.Strike(steps.PickKind(f.Arg), time.Duration(f.For), b)
	r.On(event.Expired, func(e event.Event) bool {
		return harness.IsBroker(e.Node) && e.Node != b && e.Off > end+ha.LogOffset(r.Setup.SegmentBytes)
	}, func(event.Event) {
		r.Mark("passed")
		r.Note("passed")
		r.On(event.SetAltered, steps.SetWith(r.Victim), func(event.Event) {
			r.After(3*time.Second, func() {
				r.Mark("rebuilt leads")
				r.Note("rebuilt leads")
				r.Strike(sim.CrashSilent, 25*time.Second, steps.Others(r.Resolve("@brokers/a"), b)...)
			})
		})
	})
}
