// Package replication holds the drills about acknowledgements, catch-up and the SyncStateSet.
package replication

import "lockstep/scenarios/internal/harness"

const theme harness.Theme = "replication"
