package scenarios

import (
	"testing"
	"time"

	"lockstep/node"
)

// Twenty groups are enough for the leading controller to batch its scans.
func TestFleetSurvivesZoneOutage(t *testing.T) {
	outage, err := FleetOutage(20, func(_ string, m node.Machine) node.Machine { return m })
	if err != nil || outage < 10*time.Second || outage > 18*time.Second {
		t.Fatalf("outage of %v, want the lease of 10 s and at most 8 s more: %v", outage, err)
	}
}
