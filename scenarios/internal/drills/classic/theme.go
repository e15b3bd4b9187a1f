// Package classic holds the drills of classic master-slave mode and of the move from it.
package classic

import "lockstep/scenarios/internal/harness"

const theme harness.Theme = "classic"
