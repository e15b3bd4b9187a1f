package failover

import (
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

var _ = harness.Register(theme, droppedHolder)

var droppedHolder = absentHolder("M-dropped-holder", "dropped-holder", "One slave lags while the other exits", sim.CrashExit,
	"Two of three acknowledge. One slave lags inside the set and the other exits. "+
		"The master must keep it in the set, or the laggard would be a read quorum by itself when the master dies (P21).")
