// Package dledger holds the drills of DLedger mode.
package dledger

import (
	"lockstep/scenarios/internal/harness"
)

const theme harness.Theme = "dledger"
