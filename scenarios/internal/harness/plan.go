package harness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"lockstep/sim"
)

const (
	// FaultPhaseOption is the option that sets Setup.FaultPhase.
	FaultPhaseOption = "faultPhase"
	// MaxFaultPhase is its largest value.
	MaxFaultPhase = time.Hour
)

// Source is how commands and plans name the drill: by its file or id.
func (d *Drill) Source() string { return cmp.Or(d.File, d.ID) }

// PlanOf returns the plan of a run without running it.
func PlanOf(d *Drill, seed uint64, o RunOptions) (*sim.Plan, error) {
	if d.Pure != nil {
		return nil, fmt.Errorf("%s has no cluster, and so no plan", d.ID)
	}
	r, err := prepare(d, seed, o)
	if err != nil {
		return nil, err
	}
	r.World.Close()
	return r.Plan, nil
}

// HealsAt is when a fault phase of fixed length ends.
func (r *Run) HealsAt() int64 { return Ready + r.chaos() }

// Act carries out an entry made by Strike or Sever now.
func (r *Run) Act(entry *sim.Fault) { r.actAs(entry) }

// WasHealed reports whether the final healing covered every node of a fault.
func (r *Run) WasHealed(f *sim.Fault) bool {
	return !slices.ContainsFunc(append(slices.Concat(f.Sides...), f.Nodes...), func(n string) bool { return !slices.Contains(r.healed, n) })
}
