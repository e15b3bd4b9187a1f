package failover

import (
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

var _ = harness.Register(theme, pausedHolder)

var pausedHolder = absentHolder("M-paused-holder", "paused-holder", "The only up-to-date slave is paused", sim.Pause,
	"Two of three acknowledge. One slave lags inside the set, the other pauses, and the master dies. "+
		"The election hears only the laggard, so it waits and names the others (P21).")
