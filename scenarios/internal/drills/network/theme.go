// Package network holds the drills about jitter, partial partitions and gray failures.
package network

import (
	"lockstep/scenarios/internal/harness"
)

const theme harness.Theme = "network"
