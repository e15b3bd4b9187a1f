// Package fencing holds the drills about leases, epochs and stale or forged requests.
package fencing

import "lockstep/scenarios/internal/harness"

const theme harness.Theme = "fencing"
