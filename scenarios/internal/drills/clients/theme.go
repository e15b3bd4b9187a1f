// Package clients holds the drills about what producers and consumers see across faults.
package clients

import "lockstep/scenarios/internal/harness"

const theme harness.Theme = "clients"
