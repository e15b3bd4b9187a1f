// Package identity holds the drills in which a broker returns with a wiped, restored or foreign store.
package identity

import "lockstep/scenarios/internal/harness"

const theme harness.Theme = "identity"
