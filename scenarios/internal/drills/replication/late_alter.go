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

var _ = harness.Register(theme, lateAlter)

// lateAlter changes a member's life while its proposal is on the way.
var lateAlter = &harness.Drill{
	ID: "M-late-alter", Name: "late-alter", Brief: "A delayed proposal names a wiped slave",
	Economy: harness.Frugal,
	Story:   "The master proposes a slave that has passed the join test; the proposal is held up in the network. Meanwhile the slave's disk is replaced, its identity kept, and its new life registers. Then the proposal arrives: it names a life that is gone, and is refused (P2).",
	Pin:     func(rnd *prng.Source, s *harness.Setup) { steps.SlowCatchUp(rnd, s, 3) },
	Begin:   func(r *harness.Run) { r.Stage("late-alter", func(f *sim.Fault) { holdProposal(r, f) }) },
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("late-alter", c.Between(6*time.Second, 8*time.Second), c.Drawn(2000*time.Millisecond, 2600*time.Millisecond), c.Rnd.Between(0, 3))}
	},
	Chaos: int64(60 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"new life"}},
	Assertions: []harness.Assertion{
		{Name: "refused", Text: "the proposal that names the earlier life is refused", Check: func(r *harness.Run) string {
			if r.Judge.Count(event.AlterRefused, func(e event.Event) bool { return e.At > r.Stamp("new life") }) == 0 {
				return "no alter was refused"
			}
			return ""
		}},
		steps.NoLoss,
	},
}

// holdProposal lets a slave come back, holds what the master tells the controllers
// from the moment on that the slave transfers, and renews the slave's disk as soon as
// it is proposed.
func holdProposal(r *harness.Run, f *sim.Fault) {
	m, b := r.One("@master/a"), r.One("@slave/a/0")
	r.Victim = r.IDOf(b)
	r.Strike(sim.CrashExit, 2*time.Second, b)
	r.On(event.SlaveJoined, func(e event.Event) bool { return e.Node == m && e.Broker == r.Victim }, func(event.Event) {
		r.Inject(&sim.Fault{Kind: sim.Stall, Shape: sim.Away, Sides: [][]string{{m}, r.Resolve("@controllers")}, For: f.For})
		r.On(event.AlterProposed, steps.SetWith(r.Victim), func(event.Event) {
			steps.Narrow(r, m, b)
			steps.Renew(r, b)
			r.On(event.BrokerRegistered, steps.OfBroker(r.Victim), func(event.Event) {
				r.Mark("new life")
				r.Note("new life")
			})
		})
	})
}
