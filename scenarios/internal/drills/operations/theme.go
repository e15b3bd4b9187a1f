// Package operations holds the drills in which an operator changes a running cluster.
package operations

import "lockstep/scenarios/internal/harness"

const theme harness.Theme = "operations"
