package failover

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, resetConnections)

var resetConnections = &harness.Drill{
	ID: "P-reset-connections", Name: "reset-connections", Brief: "The master's connections are reset",
	Economy: harness.Frugal,
	Story: "All of the master's connections are reset, but it accepts new ones. " +
		"Later it is reset and refused for the controllers alone, then for its slaves alone. None of this elects anybody.",
	Pin: defaultTrio, Needs: steps.Replicas2,
	Begin: func(r *harness.Run) {
		r.Stage("reset-connections", func(*sim.Fault) {
			master := r.Resolve("@master/a")
			for i, peers := range [][]string{r.Resolve("@controllers"), steps.Others(r.Resolve("@brokers/a"), master...)} {
				r.Sever(sim.Reset, 0, master, peers)
				r.After(time.Duration(i+1)*4*time.Second, func() {
					r.Sever(sim.Refuse, time.Second, master, peers)
					r.Sever(sim.Reset, 0, master, peers)
				})
			}
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("reset-connections", c.Between(2*time.Second, 3*time.Second), 10*time.Second, 0)}
	},
	Chaos: int64(15 * time.Second),
	Least: checker.Activity{Before: 10, After: 10},
	Assertions: []harness.Assertion{
		{
			Name: "epoch unchanged",
			Text: "part of the evidence of an exit elects nobody",
			Check: func(r *harness.Run) string {
				if e, ok := steps.ElectedAfterFault(r); ok {
					return fmt.Sprintf("epoch %d elected at %s", e.Epoch, harness.Instant(e.At))
				}
				return ""
			},
		},
		steps.NoLoss,
	},
}
