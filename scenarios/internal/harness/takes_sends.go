package harness

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/scenarios/internal/harness/setup"
)

// TakesSends runs a drill's cluster without faults. Its error names a setting that is valid, but allows no send.
func TakesSends(d *Drill, seed uint64, settings []Option) error {
	if d.Pure != nil {
		return nil
	}
	// The class and the form of a random world are about its faults.
	settings = without(settings, setup.StrictOption, setup.DenseOption)
	ready, err := becomesReady(d, seed, settings)
	if ready || err != nil {
		return err
	}
	const problem = "no send is acknowledged, even without faults"
	const hint = "drill replay S0:1 with the same flags shows the start"
	for _, o := range slices.Backward(settings) {
		if o.Name == setup.FilesOption { // those in front of it only sum up
			break
		}
		if ready, _ := becomesReady(d, seed, without(settings, keyOf(o))); ready { // the others may be invalid without it
			return fmt.Errorf("--config: with %s=%s %s; change or remove that key (%s)", keyOf(o), o.Value, problem, hint)
		}
	}
	return fmt.Errorf("--config: with these settings %s; check their limits and time-outs (%s)", problem, hint)
}

func becomesReady(d *Drill, seed uint64, settings []Option) (bool, error) {
	bare := &Drill{ID: d.ID, Pin: d.Pin, Dense: d.Dense, Modes: d.Modes, Variants: d.Variants}
	r, err := prepare(bare, seed, RunOptions{Settings: settings})
	if err != nil {
		return false, err
	}
	defer r.boot.Close() // after the world
	defer r.World.Close()
	return r.awaitReady() || len(r.World.Findings()) > 0, nil // the runs report a finding
}

// keyOf is the name of a setting without the node or file that it is for.
func keyOf(o Option) string { return o.Name[strings.LastIndex(o.Name, ".")+1:] }

func without(settings []Option, keys ...string) []Option {
	return slices.DeleteFunc(slices.Clone(settings), func(o Option) bool { return slices.Contains(keys, keyOf(o)) })
}
