package controllers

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

var _ = harness.Register(theme, controllerAmnesia)

// controllerAmnesia wipes every controller while the brokers remember epochs.
var controllerAmnesia = &harness.Drill{
	ID: "P-controller-amnesia", Name: "controller-amnesia", Brief: "A laggard is first to meet empty controllers",
	Economy: harness.Frugal,
	Story:   "All controllers lose their data while the brokers hold epoch 2 or more, and a laggard is the first to come to the new ones. A group whose brokers report epochs is no new group: nobody is elected before all replicas are there, then the best log leads, above every epoch ever seen (P17).",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 3)
		s.NotCatchup = harness.Pick(rnd, 3*time.Second, 8*time.Second)
		s.Flush, s.Class = broker.SyncFlush, ha.ClassDurable
	},
	Begin: func(r *harness.Run) { r.Stage("amnesia", func(f *sim.Fault) { amnesia(r, f) }) },
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{
			harness.Strike(sim.CrashExit, c.Between(2*time.Second, 3*time.Second), 6*time.Second, "@master/a"),
			harness.Stage("amnesia", harness.At(34*time.Second), c.Drawn(12*time.Second, 20*time.Second), 0),
		}
	},
	Chaos: int64(90 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"amnesia"}},
	Assertions: []harness.Assertion{
		{Name: "no election before all are there", Text: "the laggard leads nothing: the first election of the new controllers follows the last registration", Check: electedWithAll},
		{Name: "above every epoch seen", Text: "the new epoch is higher than every one before the loss", Check: func(r *harness.Run) string {
			e, ok := steps.ElectionAfter(r, r.Stamp("amnesia"))
			if x, lower := epochNotAbove(r, e); ok && lower {
				return fmt.Sprintf("epoch %d is elected after epoch %d", e.Epoch, x)
			}
			return ""
		}},
		{Name: "the laggard does not lead", Text: "the replica that was away is not the first master", Check: func(r *harness.Run) string {
			if e, ok := steps.ElectionAfter(r, r.Stamp("amnesia")); ok && e.Broker == r.Victim {
				return fmt.Sprintf("broker %d, which lacks the newest messages, was elected", e.Broker)
			}
			return ""
		}},
		{Name: "identities are kept", Text: "every broker keeps the id it had", Check: func(r *harness.Run) string {
			for i := range r.Judge.Events {
				x := &r.Judge.Events[i]
				if x.Kind == event.BrokerRegistered && x.At > r.Stamp("amnesia") && int(x.Broker) > r.Setup.Replicas {
					return fmt.Sprintf("broker id %d was given out anew", x.Broker)
				}
			}
			return ""
		}},
		steps.NoLoss,
	},
}

// amnesia takes a slave away long enough to lag, then the other brokers and the
// data of every controller; the laggard comes back first.
func amnesia(r *harness.Run, f *sim.Fault) {
	b := r.Aim(r.One("@slave/a/0"))
	rest := steps.Others(r.Resolve("@brokers/a"), b)
	away := r.Strike(sim.CrashExit, 12*time.Second, b)
	r.After(11*time.Second, func() {
		r.Note("amnesia")
		r.Mark("amnesia")
		r.Strike(sim.CrashSilent, time.Duration(f.For), rest...)
		r.Strike(sim.WipeDisk, 300*time.Millisecond, r.Resolve("@controllers")...)
		r.Judge.ControllersWiped()
		r.End(away)
	})
}
