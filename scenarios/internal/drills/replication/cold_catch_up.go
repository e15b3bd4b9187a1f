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

var _ = harness.Register(theme, coldCatchUp)

// coldCatchUp lets the newest part of the log leave memory while a throttled slave is
// still being sent it, in small frames that end inside records.
var coldCatchUp = &harness.Drill{
	ID: "M-cold-catch-up", Name: "cold-catch-up", Brief: "A slave catches up from memory, then from disk",
	Economy: harness.Frugal,
	Story:   "A slave comes back far behind. It is sent the log from memory, throttled, in frames that end anywhere; then nobody writes, the memory is let go, and the rest comes from the disk. Every read from there begins where a record is known to begin: the master finds no damage in its own log, and the slave gets everything.",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 2, 3)
		s.Throttle, s.BatchBytes, s.BodyBytes, s.Rate = 160<<10, 4<<10, 2048, 70
		s.Min = 1
		s.NotCatchup = harness.Pick(rnd, 3*time.Second, 8*time.Second)
	},
	Begin: func(r *harness.Run) {
		r.Stage("far-behind", func(f *sim.Fault) {
			b := r.Aim(r.One("@slave/a/0"))
			r.Strike(sim.CrashExit, time.Duration(f.For), b)
			r.On(event.Following, func(e event.Event) bool { return e.Node == b }, func(event.Event) {
				r.Note("back")
				r.Mark("back")
				r.After(time.Duration(f.Arg), func() { r.Load.Idle = true })
				r.After(time.Duration(f.Arg)+14*time.Second, func() { r.Load.Idle = false })
			})
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("far-behind", harness.At(2*time.Second), c.Drawn(16*time.Second, 20*time.Second), c.Rnd.Between(int64(500*time.Millisecond), int64(3*time.Second)))}
	},
	Chaos: int64(60 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"back"}},
	Assertions: []harness.Assertion{
		{Name: "no damage in a sound log", Text: "no broker takes its own log for damaged", Check: func(r *harness.Run) string {
			if e, ok := r.Judge.First(event.StoreSuspect, nil); ok {
				return fmt.Sprintf("%s at %s: %s", e.Node, harness.Instant(e.At), e.Text)
			}
			return ""
		}},
		{Name: "catches up", Text: "the slave is in the set again before the end", Check: func(r *harness.Run) string {
			if _, ok := r.Judge.First(event.SetAltered, func(e event.Event) bool { return steps.SetWith(r.Victim)(e) && e.At > r.Stamp("back") }); !ok {
				return "no set named it again"
			}
			return ""
		}},
		steps.NoLoss,
	},
}
