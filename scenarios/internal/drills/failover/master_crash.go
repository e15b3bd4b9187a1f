package failover

import (
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
)

var _ = harness.Register(theme, masterCrash)

// masterCrash is the basic failover: the master dies with a send in flight.
var masterCrash = &harness.Drill{
	ID: "A3", Name: "master-crash", Brief: "The master dies under load", Real: true,
	Economy: harness.EarlyFaults | harness.ShortPhases,
	Story: "The master dies under load: by process exit, silence of its host or loss of power. " +
		"A member of the SyncStateSet takes over, nothing acknowledged is lost, the old master comes back fenced and follows.",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.Replicas, s.Min, s.Controllers = max(3, s.Replicas), 1, 3
		if rnd.Chance(1, 3) { // the standard setup without a lease
			groups := s.Groups
			*s = harness.StandardSetup()
			s.Groups, s.Min = groups, 1
			s.Lease = broker.LeaseOff
		}
	},
	Begin:  stageRecovery,
	Faults: loseMasterInFlight,
	Least:  checker.Activity{Before: 20, InFlight: 1, After: 20},
	Rare:   []string{steps.FlightAppended, steps.FlightAbsent},
	Assertions: append([]harness.Assertion{
		{
			Name: "first success in its window",
			Text: "a send succeeds at most 15 s after the election was due, plus the client's own delay",
			Check: func(r *harness.Run) string {
				if r.Setup.Replicas <= r.Setup.Copies() { // they wait for the old master
					return harness.Moot
				}
				return stageWithin(r, checker.FirstSend, 15*time.Second)
			},
		},
	}, recoveryAssertions...),
}
