package failover

import (
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, lanProfile)

var lanProfile = &harness.Drill{
	ID: "P-lan-profile", Name: "lan-profile", Brief: "A failover under the settings of deploy/lan",
	Economy: harness.EarlyFaults | harness.ShortPhases,
	Story:   "The master's host falls silent under the settings of deploy/lan. A successor is writable within 3 s, whatever the scan interval.",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		defaultTrio(rnd, s)
		s.All, s.Count = rnd.Chance(1, 2), 2
		useLANProfile(s)
	},
	Needs: func(s *harness.Setup) string {
		if max(s.HeartbeatTimeout, s.LeaseDuration) > lanTimeout {
			return "the heartbeat time-out and the lease of deploy/lan"
		}
		return needsSpare(s)
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		kind := harness.Pick(c.Rnd, sim.CrashSilent, sim.PowerLoss)
		return []*sim.Fault{harness.Strike(kind, c.Between(2*time.Second, 7*time.Second), 5*time.Second, "@master/a")}
	},
	Chaos:      int64(14 * time.Second),
	Least:      checker.Activity{Before: 10, After: 10},
	Assertions: []harness.Assertion{writableWithin(3 * time.Second), steps.NoLoss},
}

const lanTimeout = 2500 * time.Millisecond

func useLANProfile(s *harness.Setup) {
	s.HeartbeatTimeout, s.LeaseDuration = lanTimeout, lanTimeout
	s.SetKey("brokerHeartbeatInterval", "250")
	s.SetKey("writeLeaseMarginMillis", "400")
	s.SetKey("controllerTickMillis", "50")
	s.SetKey("controllerElectionTimeoutMillis", "500")
}
