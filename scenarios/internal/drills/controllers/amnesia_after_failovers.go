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

var _ = harness.Register(theme, lateAmnesia)

// lateAmnesia wipes every controller after masters were elected again and again, while a
// deposed one holds a long branch.
var lateAmnesia = &harness.Drill{
	ID: "P-amnesia-after-failovers", Name: "amnesia-after-failovers", Brief: "Controllers lose their data after failovers",
	Economy: harness.Frugal,
	Story:   "Two masters died and a third is cut off with most of the clients: it appends a long branch that nobody acknowledges, while a fourth leads. Then every controller loses its disk, with terms, epochs and sets, and the third is the first to come to the new ones; the others follow late, or never stopped. Nobody obeys an epoch of before, nobody is elected before all replicas are there, and then the newest epoch decides and not the length: the branch is cut, nothing is lost (P17).",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 3)
		s.NotCatchup, s.HeartbeatTimeout, s.ScanInterval = 15*time.Second, 3*time.Second, time.Second
		s.Lease, s.LeaseDuration = harness.Pick(rnd, broker.LeaseOff, broker.LeaseOff, broker.LeaseRequired), 7*time.Second
		s.Flush, s.Class = broker.SyncFlush, ha.ClassDurable
		s.Rate, s.Clients = 100, 4
	},
	Begin: func(r *harness.Run) { r.Stage("late-amnesia", func(f *sim.Fault) { forgetAfterFailovers(r, f) }) },
	Faults: func(c *harness.Cast) []*sim.Fault {
		away := int64(0) // the others go on through it all
		if c.Rnd.Chance(1, 2) {
			away = int64(c.Drawn(6*time.Second, 14*time.Second))
		}
		return []*sim.Fault{harness.Stage("late-amnesia", c.Between(2*time.Second, 4*time.Second), c.Drawn(3*time.Second, 6*time.Second), away)}
	},
	Chaos: int64(110 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"three elected before", "amnesia"}},
	Rare:  []string{"a branch to cut"},
	Assertions: []harness.Assertion{
		{Name: "no election before all are there", Text: "the first election of the new controllers follows the last registration", Check: electedWithAll},
		{Name: "above every epoch seen", Text: "the new epoch is higher than every one before the loss", Check: func(r *harness.Run) string {
			e, ok := steps.ElectionAfter(r, r.Stamp("amnesia"))
			if x, lower := epochNotAbove(r, e); ok && lower {
				return fmt.Sprintf("epoch %d is elected after epoch %d", e.Epoch, x)
			}
			return ""
		}},
		{Name: "no epoch of before is obeyed", Text: "from the loss on brokers take up no role of an epoch that was elected before it", Check: func(r *harness.Run) string {
			high := highestBefore(r, r.Stamp("amnesia"))
			if x, ok := r.Judge.First(event.RoleApplied, func(x event.Event) bool {
				return steps.GroupIs(x, 0) && x.At > r.Stamp("amnesia")+int64(time.Second) && x.Epoch <= high
			}); ok {
				return fmt.Sprintf("%s applies epoch %d at %s, epoch %d was elected before", x.Node, x.Epoch, harness.Instant(x.At), high)
			}
			return ""
		}},
		{Name: "the newest epoch decides", Text: "the deposed master with its long branch is not elected: its last epoch is older", Check: func(r *harness.Run) string {
			if e, ok := steps.ElectionAfter(r, r.Stamp("amnesia")); ok && e.Broker == r.Victim {
				return fmt.Sprintf("broker %d, which was deposed, is elected at %s", e.Broker, harness.Instant(e.At))
			}
			return ""
		}},
		{Name: "the branch is cut", Text: "the deposed master follows from where the epoch after its own began, or before", Check: branchCut},
		{Name: "identities are kept", Text: "every broker keeps the id it had", Check: func(r *harness.Run) string {
			if x, ok := r.Judge.First(event.BrokerRegistered, func(x event.Event) bool { return x.At > r.Stamp("amnesia") && int(x.Broker) > r.Setup.Replicas }); ok {
				return fmt.Sprintf("broker id %d was given out anew", x.Broker)
			}
			return ""
		}},
		steps.NoLoss,
	},
}

// branchCut looks at where the deposed master began to follow after the loss.
func branchCut(r *harness.Run) string {
	next, ok := r.Judge.First(event.BarrierAppended, func(x event.Event) bool {
		return steps.GroupIs(x, 0) && x.At > r.Stamp("cut off") && x.Node != r.VictimNode
	})
	if !ok || r.Stamp("amnesia") == 0 {
		return harness.Moot
	}
	f, ok := r.Judge.First(event.Following, func(f event.Event) bool { return f.Node == r.VictimNode && f.At > r.Stamp("amnesia") })
	switch {
	case !ok:
		return r.VictimNode + " never followed again"
	case f.Off > next.Off:
		return fmt.Sprintf("%s follows from %d on at %s, epoch %d began at %d", r.VictimNode, f.Off, harness.Instant(f.At), next.Epoch, next.Off)
	}
	return ""
}

// forgetAfterFailovers kills two masters, one after the other, isolates the third, lets a fourth
// lead for a while, and takes the controllers' disks.
func forgetAfterFailovers(r *harness.Run, f *sim.Fault) {
	full := func(e event.Event) bool { return steps.GroupIs(e, 0) && len(e.Set) == r.Setup.Replicas }
	lose := func() { r.Strike(sim.CrashExit, r.Setup.LeaseDuration+8*time.Second, r.One("@master/a")) }
	lose()
	r.On(event.Elected, nil, func(event.Event) {
		r.On(event.SetAltered, full, func(event.Event) {
			lose()
			r.On(event.Elected, nil, func(event.Event) {
				r.On(event.SetAltered, full, func(event.Event) { cutOffThenForget(r, f) })
			})
		})
	})
}

// cutOffThenForget isolates the master with three of the clients.
func cutOffThenForget(r *harness.Run, f *sim.Fault) {
	m := r.Aim(r.One("@master/a"))
	side := []string{m, harness.ProducerNode(0), harness.ProducerNode(1), harness.ProducerNode(2)}
	cut := r.Sever(sim.Cut, 50*time.Second, side, steps.Others(r.Nodes, side...))
	r.Note("cut off")
	r.On(event.SetAltered, func(e event.Event) bool {
		return steps.GroupIs(e, 0) && e.Broker != r.Victim && len(e.Set) == r.Setup.Replicas-1
	}, func(event.Event) {
		r.After(time.Duration(f.For), func() {
			if highestBefore(r, r.World.Now()) >= 4 {
				r.Mark("three elected before")
			}
			if b, lead := r.BrokerAt(m), r.BrokerAt(r.One("@master/a")); b != nil && lead != nil && b.Status().End > lead.Status().End {
				r.Mark("a branch to cut")
			}
			r.Note("amnesia")
			r.Mark("amnesia")
			if f.Arg > 0 {
				r.Strike(sim.CrashSilent, time.Duration(f.Arg), steps.Others(r.Resolve("@brokers/a"), m)...)
			}
			r.Strike(sim.WipeDisk, 300*time.Millisecond, r.Resolve("@controllers")...)
			r.Judge.ControllersWiped()
			r.End(cut)
		})
	})
}
