package scenarios

import (
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// Shard places a run in its sweep.
type Shard = harness.Shard

// Signature identifies a finding across runs, such as "ledger/lost".
type Signature = harness.Signature

// PlanOf returns the plan of a run without running it.
func PlanOf(d *Drill, seed uint64, o RunOptions) (*sim.Plan, error) {
	return harness.PlanOf(d, seed, o)
}
