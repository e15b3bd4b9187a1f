package failover

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, fastRestart)

// fastRestart restarts the master before anybody can have missed it.
var fastRestart = &harness.Drill{
	ID: "M-fast-restart", Name: "fast-restart", Brief: "The master restarts before anybody misses it",
	Economy: harness.Frugal,
	Story: "The master's process dies and is back within a second: its clients' routes still lead to it and nobody has missed it. " +
		"It starts fenced, acknowledges nothing in the old epoch, and goes on only in a new one.",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.Groups, s.Controllers, s.Throttle = 1, 3, 0
		s.Replicas = harness.Pick(rnd, 2, 3, 3)
		s.WaitForLease() // P-repeated-exits restarts masters with early elections
		s.Clamp()
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		when, down := c.Between(2*time.Second, 5*time.Second), c.Drawn(100*time.Millisecond, 800*time.Millisecond)
		return []*sim.Fault{harness.Strike(sim.CrashExit, when, down, "@master/a")}
	},
	Chaos: int64(30 * time.Second),
	Least: checker.Activity{Before: 20, After: 20},
	Assertions: []harness.Assertion{
		{
			Name: "not in the old epoch",
			Text: "after the restart nothing is acknowledged in the epoch that was in force at the crash",
			Check: func(r *harness.Run) string {
				old := steps.EpochAtFault(r)
				for i := range r.Judge.AckLog {
					a := &r.Judge.AckLog[i]
					if a.Group == harness.GroupName(0) && a.Epoch <= old && a.At > r.Judge.FirstFault {
						return fmt.Sprintf("%s acknowledged in epoch %d at %s", a.Node, a.Epoch, harness.Instant(a.At))
					}
				}
				return ""
			},
		},
		{
			Name: "a new epoch",
			Text: "the restarted life is a failure event: a new epoch follows, whoever leads it",
			Check: func(r *harness.Run) string {
				if _, ok := steps.ElectedAfterFault(r); !ok {
					return "nobody was elected after the restart"
				}
				return ""
			},
		},
		steps.NoLoss,
	},
}
