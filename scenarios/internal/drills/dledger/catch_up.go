package dledger

import (
	"fmt"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, catchUp)

// Stages of M-raft-catch-up.
const (
	wipePreferred    = "wipe-preferred"
	outlastRetention = "outlast-retention"
	restoreBackup    = "restore-backup"
)

var catchUp = &harness.Drill{
	ID: "M-raft-catch-up", Name: "raft-catch-up", Brief: "A wiped DLedger member catches up",
	Economy: harness.Frugal,
	Story:   "The preferred leader of a DLedger group is wiped, or stays away until retention has passed its log. It copies what is left without a restart and leads again. A follower that is restored from a backup notices and catches up.",
	Needs:   needsThree,
	Pin: func(_ *prng.Source, s *harness.Setup) {
		group(s, 3)
		steps.FillSegments(s)
		s.Reserved, s.Skew = 6*time.Second, false
	},
	Broker: func(_ *harness.Run, _ sim.Life, o *broker.Options) {
		o.PreferredLeaderID, o.CleanResourceInterval, o.MaxTailBytes = "n0", time.Second, 64<<10
	},
	Begin: func(r *harness.Run) {
		preferred := harness.BrokerNode(0, 0)
		r.Stage(wipePreferred, func(*sim.Fault) { r.Strike(sim.WipeDisk, 4*time.Second, r.Aim(preferred)) })
		r.Stage(outlastRetention, func(*sim.Fault) { r.Strike(sim.CrashExit, 20*time.Second, r.Aim(preferred)) })
		r.Stage(restoreBackup, func(*sim.Fault) {
			backup := r.Disk(r.Aim(r.One("@slave/a/0"))).Snapshot()
			r.After(2*time.Second, func() {
				r.Strike(sim.CrashExit, 300*time.Millisecond, r.VictimNode)
				r.Restore(r.VictimNode, backup)
			})
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage(harness.Pick(c.Rnd, wipePreferred, outlastRetention, restoreBackup), c.Between(0, time.Second), 0, 0)}
	},
	Chaos: int64(23 * time.Second),
	Least: checker.Activity{Before: 20, After: 20},
	Assertions: slices.Concat(
		during([]string{outlastRetention}, victimReports("rebuilds", "the member discards the log that retention has passed", event.RebuildNeeded)),
		during([]string{restoreBackup}, victimReports("notices the backup", "the member reports that it lacks what it acknowledged", event.ClaimBroken)),
		during([]string{wipePreferred, outlastRetention}, victimReports("leads again", "the preferred member serves once it has caught up", event.Serving)),
		[]harness.Assertion{noLoss}),
}

// victimReports asserts an event of the victim in its first incarnation after the fault.
func victimReports(name, text string, kind event.Kind) harness.Assertion {
	return harness.Assertion{Name: name, Text: text, Check: func(r *harness.Run) string {
		if _, ok := steps.VictimEvent(r, kind, r.Judge.FirstFault); !ok {
			return fmt.Sprintf("%s reported no %v", r.VictimNode, kind)
		}
		if n := r.Judge.Count(event.Started, func(e event.Event) bool { return e.Node == r.VictimNode && e.At > r.Judge.FirstFault }); n != 1 {
			return fmt.Sprintf("%s started %d times", r.VictimNode, n)
		}
		return ""
	}}
}
