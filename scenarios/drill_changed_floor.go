package scenarios

import (
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/sim"
)

var _ = register(changedFloor)

var changedFloor = &Drill{
	ID: "M-changed-floor", Name: "changed-floor",
	Story: "One of two replicas dies. The other is restarted with a floor or a replica count of 1, and takes writes alone. Restarted with the old settings, it commits the floor of 2 again. Its set never changes.",
	Pin: func(rnd *prng.Source, s *Setup) {
		trio(rnd, s, 2)
		s.Min = 1 // what the ledger may demand throughout
	},
	Broker: func(r *Run, _ sim.Life, o *broker.Options) {
		switch {
		case r.stamp("lowered") == 0 || r.stamp("raised") > 0:
			o.MinInSyncReplicas = 2
		case r.Plan.Seed%2 == 0:
			o.MinInSyncReplicas, o.TotalReplicas = 0, 1
		}
	},
	Begin: func(r *Run) {
		r.stage("changed-floor", func(*sim.Fault) {
			survivor := r.one("@slave/a/0")
			restart := func(point string) {
				r.note(point)
				r.operator("restarts " + survivor + " with the floor " + point)
				r.strike(sim.Stop, time.Second, survivor)
			}
			r.strike(sim.CrashExit, 80*time.Second, r.one("@master/a"))
			r.after(25*time.Second, func() { restart("lowered") })
			r.after(55*time.Second, func() { restart("raised") })
			r.after(79*time.Second, func() {
				if r.Truth.refresh(GroupName(0)).MinInSync == 2 {
					r.note("raise committed")
				}
			})
		})
	},
	Faults: func(c *Cast) []*sim.Fault {
		return []*sim.Fault{Stage("changed-floor", c.Between(2*time.Second, 4*time.Second), 0, 0)}
	},
	Chaos: int64(90 * time.Second),
	Least: checker.Activity{Before: 20, After: 20},
	Assertions: []Assertion{
		{"a lower floor takes effect", "the survivor acknowledges alone", func(r *Run) string {
			if r.acksBetween(GroupName(0), r.stamp("lowered"), r.stamp("raised")) == 0 {
				return "nothing was acknowledged under the floor of 1"
			}
			return ""
		}},
		{"a higher floor takes effect", "the floor of 2 is committed while the survivor is alone", func(r *Run) string {
			if r.stamp("raise committed") == 0 {
				return "the committed floor stayed at 1"
			}
			return ""
		}},
		noLoss,
	},
}
