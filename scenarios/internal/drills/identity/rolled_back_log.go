package identity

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
	"lockstep/storage/vfs"
)

var _ = harness.Register(theme, rolledBackLog)

// rolledBackLog takes a member's log back and leaves its boot counter.
var rolledBackLog = &harness.Drill{
	ID: "M-rolled-back-log", Name: "rolled-back-log", Brief: "A slave's log is rolled back unnoticed",
	Economy: harness.Frugal,
	Story:   "A member's disk is rolled back to an earlier state and only its boot counter is not: store, boot and claim all look right, the log is short. The others die at once. Its log ends below the confirm offset that the last change of the set recorded, so it is not elected (P1, the floor).",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 3)
		s.NotCatchup, s.HeartbeatTimeout = 15*time.Second, harness.Pick(rnd, 3*time.Second, 5*time.Second)
		s.Flush, s.Class = broker.SyncFlush, ha.ClassDurable
		s.Min = 1 // else the wait for witnesses has no end, and hides the set offset
	},
	Begin: func(r *harness.Run) {
		r.Stage("rolled-back-log", func(f *sim.Fault) {
			m, b, a := r.One("@master/a"), r.One("@slave/a/0"), r.One("@slave/a/1")
			r.Victim = r.IDOf(b)
			image := r.Disk(b).Snapshot()
			r.Strike(sim.CrashExit, 5*time.Second, a)
			r.On(event.SetAltered, func(e event.Event) bool { return steps.GroupIs(e, 0) && !e.Set.Has(r.IDOf(a)) }, func(event.Event) {
				r.On(event.SetAltered, steps.SetWith(r.IDOf(a)), func(event.Event) {
					r.After(time.Duration(f.Arg)*time.Millisecond, func() { rollBack(r, f, b, image, m, a) })
				})
			})
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("rolled-back-log", c.Between(2*time.Second, 4*time.Second), c.Drawn(46*time.Second, 50*time.Second), c.Rnd.Between(100, 2000))}
	},
	Chaos: int64(88 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"rolled back"}},
	Assertions: []harness.Assertion{
		{Name: "a short log does not lead", Text: "the member whose log ends below the floor is not elected before it has joined again", Check: func(r *harness.Run) string {
			return steps.ElectedWithout(r, harness.GroupName(0), r.Victim, r.Stamp("rolled back"))
		}},
		steps.NoLoss,
	},
}

// rollBack puts the image back on b, but for its boot counter, and kills the rest.
func rollBack(r *harness.Run, f *sim.Fault, b string, image *vfs.Image, rest ...string) {
	const counter = "lockstep/boot"
	r.Strike(sim.CrashExit, 300*time.Millisecond, b)
	image, err := harness.WithFile(image, r.Disk(b), counter)
	if err != nil {
		r.Fail("plan", "stale", "%s: %v", b, err)
		return
	}
	r.Restore(b, image)
	r.Mark("rolled back")
	r.Note("rolled back")
	r.Strike(sim.CrashExit, time.Duration(f.For), rest...)
}
