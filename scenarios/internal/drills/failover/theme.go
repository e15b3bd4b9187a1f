// Package failover holds the drills in which a master is lost or cut off and a successor is elected.
package failover

import "lockstep/scenarios/internal/harness"

const theme harness.Theme = "failover"
