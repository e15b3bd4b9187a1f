package identity

import (
	"fmt"
	"slices"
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

var _ = harness.Register(theme, incarnation)

// incarnation changes a member's life between its proposal and the commit, or
// behind an unrelated shrink.
var incarnation = &harness.Drill{
	ID: "P-incarnation", Name: "incarnation", Brief: "A replica loses data while it joins the set",
	Economy: harness.Frugal,
	Story:   "A member is (id, store, boot). A replica passes the join test and loses its disk before the proposal that names it commits; or a member comes back without its page cache and an unrelated shrink names the group again. Then the others die: the new life leads nothing before it has itself passed the join test (P2).",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 3)
		s.NotCatchup = 15 * time.Second
		s.Flush, s.Class = broker.SyncFlush, ha.ClassDurable
		if rnd.Chance(1, 2) {
			s.Flush, s.Class = broker.AsyncFlush, ha.ClassReceived
		}
	},
	Begin: func(r *harness.Run) {
		r.Stage("wiped-before-commit", func(f *sim.Fault) { wipedBeforeCommit(r, f) })
		r.Stage("unclean-before-shrink", func(f *sim.Fault) { uncleanBeforeShrink(r, f) })
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		stage := "wiped-before-commit"
		if c.Setup.Class == ha.ClassReceived {
			stage = "unclean-before-shrink"
		}
		return []*sim.Fault{harness.Stage(stage, c.Between(2*time.Second, 4*time.Second), c.Drawn(15*time.Second, 22*time.Second), c.Rnd.Between(0, 1))}
	},
	Chaos: int64(80 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"new life", "master lost"}},
	Assertions: []harness.Assertion{
		{Name: "a new life leads nothing", Text: "the new incarnation is not elected before a set names it after its own join test", Check: func(r *harness.Run) string {
			return steps.ElectedWithout(r, harness.GroupName(0), r.Victim, r.Stamp("new life"))
		}},
		{Name: "the proposal names the life", Text: "a proposal commits only for the lives that are registered: none with another life of the victim commits after its registration", Check: func(r *harness.Run) string {
			known, ok := r.Judge.First(event.BrokerRegistered, func(e event.Event) bool { return steps.OfBroker(r.Victim)(e) && e.At > r.Stamp("new life") })
			if !ok || r.Stamp("new life") == 0 {
				return harness.Moot
			}
			e, ok := r.Judge.First(event.SetAltered, func(e event.Event) bool { return steps.SetWith(r.Victim)(e) && e.At > known.At })
			f, followed := r.Judge.First(event.Following, func(f event.Event) bool { return f.Node == r.VictimNode && f.At > known.At })
			if ok && !memberAt(r, known.At) && (!followed || f.At > e.At) {
				return fmt.Sprintf("set %v with the new life was committed at %s, before it had followed anybody", e.Set, harness.Instant(e.At))
			}
			return ""
		}},
		steps.NoLoss,
	},
}

// memberAt reports whether the victim was in the committed set at an instant.
func memberAt(r *harness.Run, when int64) bool {
	in := false
	for i := range r.Judge.Roles {
		if c := &r.Judge.Roles[i]; c.Group == harness.GroupName(0) && int64(c.At*1e9) <= when {
			in = slices.Contains(harness.ParseSet(c.Set), fmt.Sprint(r.Victim))
		}
	}
	return in
}

// wipedBeforeCommit: {M,A} proposes B, whose disk is lost while the controllers
// take their time.
func wipedBeforeCommit(r *harness.Run, f *sim.Fault) {
	b := r.Aim(r.One("@slave/a/0"))
	r.Strike(sim.CrashExit, 6*time.Second, b)
	r.On(event.SetAltered, func(e event.Event) bool { return steps.GroupIs(e, 0) && !e.Set.Has(r.Victim) }, func(event.Event) {
		r.On(event.AlterProposed, steps.SetWith(r.Victim), func(event.Event) {
			r.Note("new life")
			r.Mark("new life")
			r.Strike(sim.DiskStall, 1500*time.Millisecond, r.Resolve("@followers")...)
			r.Rewipe(b, 300*time.Millisecond)
			r.OnLife(b, sim.Up, func(sim.LifeChange) {
				r.After(2*time.Second, func() { steps.LoseMaster(r, f, b) })
			})
		})
	})
}

// uncleanBeforeShrink: a member that acknowledged received bytes loses power and
// returns; another member dies and is shrunk away; then the master dies.
func uncleanBeforeShrink(r *harness.Run, f *sim.Fault) {
	b, a := r.Aim(r.One("@slave/a/0")), r.One("@slave/a/1")
	r.Inject(&sim.Fault{Kind: sim.PowerLoss, Nodes: []string{b}, For: int64(300 * time.Millisecond), Arg: -1})
	r.Note("new life")
	r.Mark("new life")
	r.On(event.BrokerRegistered, steps.OfBroker(r.Victim), func(event.Event) {
		r.Strike(sim.CrashExit, time.Duration(f.For), a)
		r.On(event.AlterProposed, func(e event.Event) bool { return steps.GroupIs(e, 0) && !e.Set.Has(r.IDOf(a)) }, func(event.Event) {
			r.After(50*time.Millisecond, func() { steps.LoseMaster(r, f, b) })
		})
	})
}
