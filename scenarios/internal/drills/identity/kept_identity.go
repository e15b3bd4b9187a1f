package identity

import (
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, keptIdentity)

// renewed is what the record says of the new store when the master dies.
type renewed struct{ electable bool }

// keptIdentity replaces a member's disk and keeps its identity file.
var keptIdentity = &harness.Drill{
	ID: "M-kept-identity", Name: "kept-identity", Brief: "A slave returns with its id and an empty disk",
	Economy: harness.Frugal,
	Story:   "A member's disk is replaced, its identity file kept: the same id comes back with another store and fetches the log again. Before it has all of it the master dies. In the command that registered it the new store stopped being electable, so the group waits for the master (P1).",
	Pin:     func(rnd *prng.Source, s *harness.Setup) { steps.SlowCatchUp(rnd, s, 2) },
	Begin: func(r *harness.Run) {
		r.Stage("kept-identity", func(f *sim.Fault) {
			m, b := r.One("@master/a"), r.One("@slave/a/0")
			r.Victim = r.IDOf(b)
			delay := time.Duration(f.Arg) * time.Millisecond
			if master := r.BrokerAt(m); master != nil { // a paced load can leave a log that is fetched sooner
				delay = min(delay, steps.NarrowTransfer(master.Status().Confirm))
			}
			steps.Narrow(r, m, b)
			steps.Renew(r, b)
			r.Note("renewed")
			r.On(event.Following, func(e event.Event) bool { return e.Node == b }, func(event.Event) {
				r.After(delay, func() {
					for _, x := range r.Truth.Refresh(harness.GroupName(0)).Members {
						if x.ID == r.Victim {
							harness.State[renewed](r).electable = x.Electable
						}
					}
					r.Mark("master lost")
					r.Sever(sim.Reset, 0, []string{m}, []string{b}) // A real socket would still deliver the rest of the log.
					r.Strike(sim.CrashExit, time.Duration(f.For), m)
				})
			})
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("kept-identity", c.Between(8*time.Second, 10*time.Second), c.Drawn(18*time.Second, 22*time.Second), c.Rnd.Between(500, 2000))}
	},
	Chaos: int64(60 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"master lost"}},
	Assertions: []harness.Assertion{
		{Name: "never leads before it joins", Text: "the new store is not elected until a set names it", Check: func(r *harness.Run) string {
			return steps.ElectedWithout(r, harness.GroupName(0), r.Victim, r.Stamp("renewed"))
		}},
		{Name: "the new store is unelectable", Text: "the record says so, although the wait for a witness would also keep it from leading", Check: func(r *harness.Run) string {
			return steps.Unless(!harness.State[renewed](r).electable, "it is electable before it has caught up")
		}},
		steps.NoLoss,
	},
}
