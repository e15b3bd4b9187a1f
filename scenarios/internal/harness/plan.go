package harness

import (
	"cmp"
	"fmt"

	"lockstep/sim"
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

// Draft returns the setup and the faults that a run draws. Unlike PlanOf, it builds no world. It also leaves
// out the thresholds, which take nine tenths of the time, and on which no fault depends.
func Draft(d *Drill, seed uint64, settings []Option) (*Setup, []*sim.Fault, error) {
	plain := *d
	plain.Thresholds = false
	s, rnd, err := arrange(&plain, seed, RunOptions{Settings: settings})
	if err != nil || d.Faults == nil {
		return s, nil, err
	}
	return s, d.Faults(NewCast(s, rnd)), nil
}

// HealsAt is when a fault phase of fixed length ends.
func (r *Run) HealsAt() int64 { return Ready + r.chaos() }

// WasHealed reports whether the final healing covered every node of a fault.
func (r *Run) WasHealed(f *sim.Fault) bool { return r.healing.WasHealed(f) }
