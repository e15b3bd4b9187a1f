// Package disks holds the drills about full, damaged and unsynced disks.
package disks

import "lockstep/scenarios/internal/harness"

const theme harness.Theme = "disks"
