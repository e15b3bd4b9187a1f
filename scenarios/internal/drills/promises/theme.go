// Package promises holds the drills that compare what a setting promises with measured loss, latency and recovery time.
package promises

import (
	"lockstep/scenarios/internal/harness"
)

const theme harness.Theme = "promises"
