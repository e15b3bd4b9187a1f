// Package worlds holds the drills without a scripted fault: the steady cluster and random worlds.
package worlds

import "lockstep/scenarios/internal/harness"

const theme harness.Theme = "worlds"
