package exercises

import (
	"cmp"
	"fmt"
	"strings"

	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/scenarios/internal/steps"
)

// This file holds the values of Assertion.Note. Most name a setting under which an assertion is not checked.

func noSpareBroker(s *harness.Setup) string {
	return steps.Unless(steps.SparesOne(s), "a write needs every broker, so no failover can end the pause")
}

func noSecondCopy(s *harness.Setup) string {
	return steps.Unless(setup.ContractOf(s).Holders() > 1, "these settings accept one copy")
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

func forcedCleaning(s *harness.Setup) string {
	return fmt.Sprint("this run has cleanFileForciblyEnable=", s.View().CleansForcibly() != "")
}

func staysByCleaning(s *harness.Setup) string {
	return steps.Unless(s.View().CleansForcibly() == "", "with cleanFileForciblyEnable=true, a master that makes room in time keeps its role")
}

func cleansBelowAlert(s *harness.Setup) string {
	return steps.Unless(s.View().CleansForcibly() == "", "cleanFileForciblyEnable=true keeps the disk below the ratio of LockstepDiskFilling")
}

func waitsForNoSync(s *harness.Setup) string {
	return steps.Unless(!s.Lossy(), "these settings do not wait for every sync, so a slow one can go unnoticed")
}

// lossAllowedBy says whether the settings risk a loss.
func lossAllowedBy(s *harness.Setup) string {
	var risks []string
	contract := setup.ContractOf(s)
	for _, risk := range contract.Risks() {
		if !contract.Covers(risk) {
			risks = append(risks, string(risk))
		}
	}
	if len(risks) == 0 {
		return "these do not"
	}
	return "these may: " + strings.Join(risks, ", and ")
}

// zonesDiffer warns that the seed has chosen among zones which hold different servers.
func zonesDiffer(s *harness.Setup) string {
	var holds string
	switch {
	case s.Mode == broker.ModeClassic || !steps.SparesOne(s): // no zone has a successor
		return ""
	case s.Controllers == 1:
		holds = "the only controller"
	case s.Namesrvs == 1:
		holds = "the only name server"
	case s.Replicas > s.Zones:
		holds = "several brokers"
	default:
		return ""
	}
	return "One zone has " + holds + ", so the result depends on where the master is. drill rehearse tries each zone."
}
