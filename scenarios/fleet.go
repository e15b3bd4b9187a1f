package scenarios

import (
	"time"

	"lockstep/node"
	"lockstep/scenarios/internal/harness"
)

// FleetOutage simulates broker groups on one controller quorum that all lose their master with one
// zone, and returns the time until all are writable again. Controllers and name servers run
// inside what wrap returns for them.
func FleetOutage(groups int, wrap func(name string, m node.Machine) node.Machine) (time.Duration, error) {
	return harness.NewFleet(groups, wrap).LoseZone()
}
