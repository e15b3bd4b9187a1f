package controllers

import (
	"testing"

	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// TestTwoSidesMeetTheStart: the partition of the starting controllers lasts until both
// sides are complete, so that two sides there are.
func TestTwoSidesMeetTheStart(t *testing.T) {
	cuts, lowest := 0, 0
	for seed := range uint64(200) {
		rnd := prng.New(seed)
		s := harness.Draw(rnd)
		initialise.Pin(rnd, &s)
		last, end := int64(0), int64(0)
		for _, f := range startOrder(harness.NewCast(&s, rnd)) {
			switch {
			case f.Kind == sim.Start && f.Nodes[0][0] == 'c':
				last = max(last, f.When.At)
			case f.Kind == sim.Cut:
				cuts++
				end = f.When.At + f.For
			case f.Text == harness.StagePrefix+"opt-in" && f.Arg == 1:
				lowest++
			}
		}
		if end > 0 && end < last+1e9 {
			t.Errorf("seed %d: the partition ends %.1fs before the last controller has started", seed, float64(last-end)/1e9)
		}
	}
	if cuts < 20 || lowest < 10 {
		t.Errorf("%d partitions, %d times only the lowest id lacked the opt-in", cuts, lowest)
	}
}
