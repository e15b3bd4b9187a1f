package exercises

import (
	"cmp"
	"fmt"
	"strings"

	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
)

// This file holds the values of Assertion.Note. Most name a setting under which an assertion is not checked.

func noSpareBroker(s *harness.Setup) string {
	return steps.Unless(steps.SparesOne(s), "a write needs every broker, so no failover can end the pause")
}

func noSecondCopy(s *harness.Setup) string {
	return steps.Unless(s.Copies() > 1, "these settings accept one copy")
}

func notTheDefaults(s *harness.Setup) string {
	return cmp.Or(noSpareBroker(s), noSecondCopy(s),
		steps.Unless(!s.Profile.Stock(), fmt.Sprintf("the %v client may wait for its next route refresh", s.Profile)),
		steps.Unless(s.Proxies == 0, "the limit is for clients without a proxy"),
		steps.Unless(s.ElectsEarly(), "these settings allow no early election"))
}

func leaseNotRequired(s *harness.Setup) string {
	return steps.Unless(s.Lease == broker.LeaseRequired, fmt.Sprintf("this run has writeLease=%v", s.Lease))
}

func leaseNotOff(s *harness.Setup) string {
	return steps.Unless(s.Lease == broker.LeaseOff, fmt.Sprintf("this run has writeLease=%v", s.Lease))
}

// lossAllowedBy says whether the settings risk a loss while the disks are intact.
func lossAllowedBy(s *harness.Setup) string {
	var risks []string
	for _, risk := range []struct {
		taken bool
		words string
	}{
		{s.Copies() < 2, "one copy is enough"},
		{s.Unclean, "a lagging slave may be elected"},
		{s.Lossy(), "a copy counts before it is on disk"},
		{s.Controllers > 0 && !s.All && !s.Leased(), "a replaced master has no lease to stop it"},
	} {
		if risk.taken {
			risks = append(risks, risk.words)
		}
	}
	if len(risks) == 0 {
		return "these do not"
	}
	return "these may: " + strings.Join(risks, ", and ")
}
