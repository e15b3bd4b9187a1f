package disks

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, fsyncLie)

// fsyncLie lets a sync fail and drop the pages, or lets the power go right after a
// kill and a restart.
var fsyncLie = &harness.Drill{
	ID: "P-fsync-lie-restart", Name: "fsync-lie-restart", Brief: "A failed sync drops a slave's pages",
	Economy: harness.Frugal,
	Story:   "A slave's sync fails: the kernel drops the dirty pages, leaves them readable and reports success next time. The process ends, is started again and loses power; or it is killed, started and loses power at once. Nothing that was only in the page cache counts as durable, the failed store is suspect, and with the others dead it leads only if it has everything (P5).",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 3)
		s.NotCatchup = 15 * time.Second
		s.Flush, s.Class = broker.SyncFlush, ha.ClassDurable
	},
	Begin: func(r *harness.Run) {
		r.Stage("failed-sync", func(f *sim.Fault) { failedSync(r, f) })
		r.Stage("killed-then-dark", func(f *sim.Fault) { killedThenDark(r, f) })
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		stage := harness.Pick(c.Rnd, "failed-sync", "killed-then-dark")
		return []*sim.Fault{harness.Stage(stage, c.Between(2*time.Second, 5*time.Second), c.Drawn(15*time.Second, 22*time.Second), c.Rnd.Between(0, 1))}
	},
	Chaos: int64(80 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"dark", "master lost"}},
	Assertions: []harness.Assertion{
		{Name: "a failed sync ends the life", Text: "the broker whose sync failed stops with the code that supervisors do not restart on", Check: func(r *harness.Run) string {
			if r.Stamp("sync fails") == 0 {
				return harness.Moot
			}
			for i, l := range r.Judge.Lives {
				if l.Node == r.VictimNode && l.Phase == sim.Down && r.Judge.LivesAt[i] >= r.Stamp("sync fails") {
					if l.Code != node.ExitSuspect {
						return fmt.Sprintf("it ended with code %d: %s", l.Code, l.Reason)
					}
					return ""
				}
			}
			return "it went on after a failed sync"
		}},
		{Name: "a suspect store leads nothing", Text: "the store whose sync failed is not elected until its disk was replaced", Check: func(r *harness.Run) string {
			if r.Stamp("sync fails") == 0 {
				return harness.Moot
			}
			for i := range r.Judge.Events {
				if e := &r.Judge.Events[i]; e.Kind == event.Elected && e.Broker == r.Victim && e.At > r.Stamp("sync fails") {
					return fmt.Sprintf("broker %d was elected at %s", e.Broker, harness.Instant(e.At))
				}
			}
			return ""
		}},
		{Name: "durable means durable", Text: "no acknowledgement counted bytes that the power loss took", Check: func(r *harness.Run) string {
			for _, f := range r.Judge.Ledger.Findings() {
				if f.Name == "before-durable" || f.Name == "member-lacks-it" {
					return f.Text
				}
			}
			return ""
		}},
		steps.NoLoss,
	},
}

// failedSync: sync error, suspect exit, restart by hand, power loss, master dead;
// at last the operator replaces the disk.
func failedSync(r *harness.Run, f *sim.Fault) {
	b := r.Aim(r.One("@slave/a/0"))
	r.Note("sync fails")
	bad := r.Inject(&sim.Fault{Kind: sim.DiskSyncDrop, Nodes: []string{b}, Text: "commitlog", Arg: 1})
	r.OnLife(b, sim.Down, func(sim.LifeChange) {
		r.End(bad)
		r.After(500*time.Millisecond, func() { r.Inject(&sim.Fault{Kind: sim.Start, Nodes: []string{b}}) })
		r.OnLife(b, sim.Up, func(sim.LifeChange) { r.After(700*time.Millisecond, func() { darkThenMaster(r, f, b) }) })
	})
	r.After(45*time.Second, func() { r.ReplaceDisk(b) })
}

// killedThenDark: kill -9, restart, and power loss right after the start.
func killedThenDark(r *harness.Run, f *sim.Fault) {
	b := r.Aim(r.One("@slave/a/0"))
	r.Strike(sim.CrashExit, 200*time.Millisecond, b)
	r.On(event.Following, func(e event.Event) bool { return e.Node == b }, func(event.Event) {
		r.After(time.Duration(f.For%int64(200*time.Millisecond)), func() { darkThenMaster(r, f, b) })
	})
}

// darkThenMaster takes all unsynced bytes of a node, and then the master.
func darkThenMaster(r *harness.Run, f *sim.Fault, b string) {
	r.Mark("dark")
	r.Inject(&sim.Fault{Kind: sim.PowerLoss, Nodes: []string{b}, For: int64(300 * time.Millisecond), Arg: -1})
	r.OnLife(b, sim.Up, func(sim.LifeChange) { r.After(300*time.Millisecond, func() { steps.LoseMaster(r, f, b) }) })
}
