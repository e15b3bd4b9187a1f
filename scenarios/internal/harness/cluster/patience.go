package cluster

// stuckEvents is over ten times the work of a usual wait of five minutes.
const stuckEvents = 2_000_000

// Patience returns a function that reports whether a wait which begins now may go on. It ends after
// Setup.StuckAfter, or sooner if the cluster spins: that would fill the memory before the time is up.
func (c *Cluster) Patience() func() bool {
	until := c.World.Now() + c.Setup.StuckAfter()
	most := c.World.Stats().Events + stuckEvents*uint64(max(1, c.Setup.Rate/100))
	return func() bool { return !c.gaveUp && c.World.Now() < until && c.World.Stats().Events < most }
}

// Overdue is Fail for a wait that has run out. It is no finding if a user's setting lets a recovery take that long.
// The run then waits for nothing more.
func (c *Cluster) Overdue(judge, name, format string, args ...any) {
	if c.Setup.LeavesOut("the checks that need a recovered cluster", c.Setup.SlowRecovery()) {
		c.gaveUp = true
		return
	}
	c.Fail(judge, name, format, args...)
}

// GaveUp reports whether Overdue has ended the run's waits.
func (c *Cluster) GaveUp() bool { return c.gaveUp }
