package controllers

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, singleAndEmbedded)

// Stages of B7. An embedded controller shares only its process and disk with the name
// server, so the two nodes are struck together.
const (
	standAlone    = "stand-alone"
	embedded      = "embedded"
	embeddedWiped = "embedded-wiped"
)

// Stamps of B7.
const (
	controllerDown = "controller down"
	masterDown     = "master down"
	controllerBack = "controller back"
)

var singleAndEmbedded = &harness.Drill{
	ID: "B7", Name: "single-and-embedded", Brief: "The only controller dies",
	Economy: harness.Frugal,
	Story:   "The only controller dies: alone, with the name server that embeds it, or with that name server's directory. The master writes on without a lease, or until its lease ends. When it dies too, nobody is elected until the controller is back.",
	Needs: func(s *harness.Setup) string {
		if s.Controllers != 1 {
			return "exactly one controller"
		}
		return steps.Replicas2(s)
	},
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.QuickFailover(rnd, s)
		s.Controllers, s.Namesrvs, s.Rate, s.LeaseDuration = 1, 1, 20, 7*time.Second
	},
	Begin: func(r *harness.Run) {
		for _, layout := range []string{standAlone, embedded, embeddedWiped} {
			r.Stage(layout, func(f *sim.Fault) { loseOnlyController(r, layout, f) })
		}
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		layout := harness.Pick(c.Rnd, standAlone, embedded, embeddedWiped)
		return []*sim.Fault{harness.Stage(layout, c.Between(0, time.Second), c.Setup.LeaseDuration+8*time.Second, c.Rnd.Between(0, 2))}
	},
	Chaos: int64(38 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{controllerBack}},
	Assertions: []harness.Assertion{
		{Name: "writes as the lease says", Text: "the master keeps writing with writeLease=off, and stops at its deadline with required", Check: writesWithoutController},
		{Name: "no election without the controller", Text: "no broker is promoted while the controller is down", Check: func(r *harness.Run) string {
			if e, ok := r.Judge.First(event.PromotionBegun, func(e event.Event) bool { return e.At > r.Stamp(controllerDown) && e.At < r.Stamp(controllerBack) }); ok {
				return e.Node + " was promoted at " + harness.Instant(e.At)
			}
			return ""
		}},
		{Name: "elects when it is back", Text: "a higher epoch is elected and takes writes; with its store the controller does not wait for the old master", Check: func(r *harness.Run) string {
			e, ok := steps.ElectionAfter(r, r.Stamp(controllerBack))
			switch {
			case !ok || e.Epoch <= steps.EpochAtFault(r) || !steps.AcknowledgedIn(r, e.Epoch):
				return "no higher epoch took writes"
			case e.Broker == r.Victim && !steps.Planned(r, embeddedWiped):
				return "it waited for the old master"
			}
			return ""
		}},
		{Name: "wiped: waits for every replica", Text: "a controller that lost its directory elects only after all replicas have registered", Check: func(r *harness.Run) string {
			if !steps.Planned(r, embeddedWiped) {
				return harness.Moot
			}
			return electedWithAll(r)
		}},
		steps.NoLoss,
	},
}

func loseOnlyController(r *harness.Run, layout string, f *sim.Fault) {
	master, lasts := r.Aim(r.One("@master/a")), time.Duration(f.For)
	kind, process := steps.PickKind(f.Arg), []string{harness.ControllerNode(0)}
	if layout != standAlone {
		process = append(process, harness.NamesrvNode(0))
	}
	r.Note(controllerDown)
	if layout == embeddedWiped {
		kind = sim.WipeDisk
		r.After(lasts-time.Second, func() { // until then the master's writes are judged by the lost record
			r.Note("amnesia")
			r.Judge.ControllersWiped()
		})
	}
	r.Strike(kind, lasts, process...)
	r.After(lasts-5*time.Second, func() {
		r.Note(masterDown)
		r.Strike(sim.CrashExit, r.Setup.Replaced()+13*time.Second, master)
	})
	r.After(lasts, func() {
		r.Note(controllerBack)
		r.Mark(controllerBack)
	})
}

func writesWithoutController(r *harness.Run) string {
	group, down := harness.GroupName(0), r.Stamp(controllerDown)
	deadline := down + r.Within(r.Setup.LeaseDuration+100*time.Millisecond)
	early, late := steps.AcksBetween(r, group, down+int64(time.Second), deadline), steps.AcksBetween(r, group, deadline, r.Stamp(masterDown))
	if early == 0 || (late > 0) != (r.Setup.Lease == broker.LeaseOff) {
		return fmt.Sprintf("writeLease=%v: %d sends acknowledged within a lease of the crash, %d later", r.Setup.Lease, early, late)
	}
	return ""
}
