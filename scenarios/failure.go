package scenarios

import (
	"lockstep/scenarios/internal/drillfile"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/limits"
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

// Restore makes a drill again from its Source, FileText and Required. Without a text it is looked for as by Find.
func Restore(source, fileText, required string) (d *Drill, err error) {
	if fileText == "" {
		d, err = Find(source)
	} else {
		d, err = drillfile.Read(source, []byte(fileText))
	}
	if err != nil || required == "" {
		return d, err
	}
	return limits.Add(d, required)
}
