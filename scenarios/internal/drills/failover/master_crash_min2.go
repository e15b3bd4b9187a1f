package failover

import (
	"fmt"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
)

var _ = harness.Register(theme, masterCrashMin2)

// masterCrashMin2 is masterCrash with minInSyncReplicas=2.
var masterCrashMin2 = &harness.Drill{
	ID: "A4", Name: "master-crash-min2", Brief: "A new master must wait for a second replica",
	Economy: harness.Frugal,
	Story:   "The master dies with minInSyncReplicas 2: the new master is elected but not writable until a replica has re-entered the set.",
	Needs: func(s *harness.Setup) string {
		if s.Min < 2 {
			return "minInSyncReplicas=2 or more: a new master alone may write otherwise"
		}
		return ""
	},
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.Replicas, s.Controllers, s.Min = max(3, s.Replicas), max(3, s.Controllers), 2
		s.All = rnd.Chance(3, 4)
		s.Throttle = 0
	},
	Begin:  stageRecovery,
	Faults: loseMasterInFlight,
	Least:  checker.Activity{Before: 20, InFlight: 1, After: 20},
	Assertions: append([]harness.Assertion{
		{
			Name: "not writable below the floor",
			Text: "in the new epoch nothing is acknowledged before a set of two is committed",
			Check: func(r *harness.Run) string {
				e, ok := steps.ElectedAfterFault(r)
				if !ok {
					return harness.Moot
				}
				grown := steps.FirstSetOf(r, e.Epoch, 2)
				for i := range r.Judge.AckLog {
					a := &r.Judge.AckLog[i]
					if a.Group == harness.GroupName(0) && a.Epoch == e.Epoch && (grown == 0 || a.At < grown) {
						return fmt.Sprintf("acknowledged at %s, when no set of two had been committed", harness.Instant(a.At))
					}
				}
				return ""
			},
		},
	}, recoveryAssertions...),
}
