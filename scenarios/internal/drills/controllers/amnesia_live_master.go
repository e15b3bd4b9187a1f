package controllers

import (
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

var _ = harness.Register(theme, amnesiaLiveMaster)

var amnesiaLiveMaster = &harness.Drill{
	ID: "P-amnesia-live-master", Name: "amnesia-live-master", Brief: "The controller loses its disk under a live master",
	Economy: harness.Paced | harness.EarlyFaults, // the election waits for a lease
	Story:   "The controller loses its disk while a master holds a lease and acknowledges with 2 of 3. The controller elects only when that lease has ended, and by reports from after that (P17).",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 3)
		s.Controllers, s.All, s.Count = 1, false, 2
		s.Flush, s.Class, s.Lease, s.Unclean = broker.SyncFlush, ha.ClassDurable, broker.LeaseRequired, false
		s.LeaseDuration, s.Rate = 10*time.Second, 100
		s.UseDefaultTimes()
	},
	Begin: func(r *harness.Run) { r.Stage("amnesia", func(*sim.Fault) { wipeBesideALease(r) }) },
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("amnesia", c.Between(2*time.Second, 4*time.Second), 0, 0)}
	},
	Chaos:      int64(22 * time.Second),
	Least:      checker.Activity{Before: 20, After: 20},
	Assertions: []harness.Assertion{steps.NoLoss},
}

func wipeBesideALease(r *harness.Run) {
	controllers, brokers := r.Resolve("@controllers"), r.Resolve("@brokers/a")
	r.Strike(sim.WipeDisk, 300*time.Millisecond, controllers...)
	r.Sever(sim.Stall, 2500*time.Millisecond, []string{r.One("@slave/a/0")}, controllers) // its report is the newest
	r.Judge.ControllersWiped()
	// The losers do not hear of the election, and go on acknowledging if they can.
	r.On(event.Elected, nil, func(e event.Event) {
		for _, b := range brokers {
			if r.IDOf(b) == e.Broker {
				r.Sever(sim.Cut, 3*time.Second, steps.Others(brokers, b), controllers)
			}
		}
	})
}
