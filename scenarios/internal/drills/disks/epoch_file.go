package disks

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

var _ = harness.Register(theme, epochFile)

// epochFile keeps a new epoch out of a slave's epoch file, but not out of its log.
var epochFile = &harness.Drill{
	ID: "M-epoch-file", Name: "epoch-file", Brief: "A slave has no room for its epoch file",
	Economy: harness.Frugal,
	Story:   "The master dies. A slave that follows its successor has no room for small files: the log goes on in its segment, the epoch file does not. The slave is in the set when it loses power. Its log says which epochs it holds, whatever the file says, so it cuts nothing it has acknowledged (P9).",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 3)
		s.Min = harness.Pick(rnd, 1, 2)
		s.Flush, s.Class, s.SegmentBytes = broker.SyncFlush, ha.ClassDurable, 8<<20
		s.HeartbeatTimeout, s.ScanInterval, s.NotCatchup = 3*time.Second, time.Second, 15*time.Second
	},
	Begin: func(r *harness.Run) { r.Stage("epoch-file", func(f *sim.Fault) { noRoomForEpochs(r, f) }) },
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("epoch-file", c.Between(2*time.Second, 4*time.Second), c.Drawn(25*time.Second, 30*time.Second), c.Rnd.Between(50, 1500))}
	},
	Chaos: int64(55 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"dark"}},
	Assertions: []harness.Assertion{
		{Name: "nothing is cut", Text: "the slave comes back with what it held and follows at its end", Check: func(r *harness.Run) string {
			n := r.Truth.Node(harness.GroupName(0), r.Victim)
			if e, ok := r.Judge.First(event.Truncated, func(e event.Event) bool { return e.Node == n && e.At > r.Stamp("dark") && e.Count > 0 }); ok {
				return fmt.Sprintf("%s cut %d bytes at %s", n, e.Count, harness.Instant(e.At))
			}
			if e, ok := r.Judge.First(event.RebuildNeeded, func(e event.Event) bool { return e.Node == n && e.At > r.Stamp("dark") }); ok {
				return n + " asks for a rebuild: " + e.Text
			}
			return ""
		}},
		steps.NoLoss,
	},
}

// noRoomForEpochs fills a slave's disk when it begins to follow the new master, and
// takes its power some time after it is in the new epoch's set.
func noRoomForEpochs(r *harness.Run, f *sim.Fault) {
	m := r.One("@master/a")
	r.Strike(sim.CrashExit, time.Duration(f.For), m)
	r.On(event.Following, func(e event.Event) bool { return steps.GroupIs(e, 0) && e.Epoch > steps.EpochAtFault(r) }, func(e event.Event) {
		b := e.Node
		r.Victim = r.IDOf(b)
		full := r.Strike(sim.DiskFull, time.Minute, b)
		r.On(event.SetAltered, func(e event.Event) bool { return steps.SetWith(r.Victim)(e) && e.Epoch > steps.EpochAtFault(r) }, func(event.Event) {
			r.After(time.Duration(f.Arg)*time.Millisecond, func() {
				r.Mark("dark")
				r.Note("dark")
				r.End(full)
				r.Inject(&sim.Fault{Kind: sim.PowerLoss, Nodes: []string{b}, For: int64(300 * time.Millisecond), Arg: -1})
			})
		})
	})
}
