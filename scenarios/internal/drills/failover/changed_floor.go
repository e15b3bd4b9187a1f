package failover

import (
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, changedFloor)

// changedFloor lowers minInSyncReplicas, the floor, at the only survivor of two, and raises it again.
var changedFloor = &harness.Drill{
	ID: "M-changed-floor", Name: "changed-floor", Brief: "An operator lowers minInSyncReplicas",
	Economy: harness.Frugal,
	Story: "One of two replicas dies. The other is restarted with a floor or a replica count of 1, and takes writes alone. " +
		"Restarted with the old settings, it commits the floor of 2 again. Its set never changes.",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 2)
		s.Min = 1 // what the ledger may demand throughout
	},
	Broker: func(r *harness.Run, _ sim.Life, o *broker.Options) {
		switch {
		case r.Stamp("lowered") == 0 || r.Stamp("raised") > 0:
			o.MinInSyncReplicas = 2
		case r.Plan.Seed%2 == 0:
			o.MinInSyncReplicas, o.TotalReplicas = 0, 1
		}
	},
	Begin: func(r *harness.Run) {
		r.Stage("changed-floor", func(*sim.Fault) {
			survivor := r.One("@slave/a/0")
			restart := func(point string) {
				r.Note(point)
				r.Operator("restarts " + survivor + " with the floor " + point)
				r.Strike(sim.Stop, time.Second, survivor)
			}
			r.Strike(sim.CrashExit, 80*time.Second, r.One("@master/a"))
			r.After(25*time.Second, func() { restart("lowered") })
			r.After(55*time.Second, func() { restart("raised") })
			r.After(79*time.Second, func() {
				if r.Truth.Refresh(harness.GroupName(0)).MinInSync == 2 {
					r.Note("raise committed")
				}
			})
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("changed-floor", c.Between(2*time.Second, 4*time.Second), 0, 0)}
	},
	Chaos: int64(90 * time.Second),
	Least: checker.Activity{Before: 20, After: 20},
	Assertions: []harness.Assertion{
		{
			Name: "a lower floor takes effect",
			Text: "the survivor acknowledges alone",
			Check: func(r *harness.Run) string {
				if steps.AcksBetween(r, harness.GroupName(0), r.Stamp("lowered"), r.Stamp("raised")) == 0 {
					return "nothing was acknowledged under the floor of 1"
				}
				return ""
			},
		},
		{
			Name: "a higher floor takes effect",
			Text: "the floor of 2 is committed while the survivor is alone",
			Check: func(r *harness.Run) string {
				if r.Stamp("raise committed") == 0 {
					return "the committed floor stayed at 1"
				}
				return ""
			},
		},
		steps.NoLoss,
	},
}
