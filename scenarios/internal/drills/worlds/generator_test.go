package worlds

import (
	"slices"
	"strings"
	"testing"

	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// TestSomethingStrikes: each plan of the random world has a trouble that does not wait
// for a step of the protocol and names somebody who exists, so that "before the fault"
// has a meaning.
func TestSomethingStrikes(t *testing.T) {
	alone := 0
	for seed := range uint64(20_000) {
		rnd := prng.New(seed)
		s := harness.Draw(rnd)
		randomSetup(rnd, &s)
		s.Clamp()
		if s.Replicas == 1 {
			alone++
		}
		faults := randomFaults(harness.NewCast(&s, rnd))
		if !slices.ContainsFunc(faults[:len(faults)-1], certain) {
			t.Fatalf("seed %d: %v", seed, faults)
		}
		for _, f := range faults {
			if s.Replicas == 1 && strings.Contains(f.Text, "@slave/") {
				t.Fatalf("seed %d: nobody is struck by %q", seed, f.Text)
			}
			if f.Kind == sim.Action && !certain(f) && strings.HasPrefix(f.Text, harness.ActPrefix) {
				t.Fatalf("seed %d: %q is certain", seed, f.Text)
			}
			if err := f.Validate(); err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
		}
	}
	if alone < 1000 {
		t.Errorf("%d of 20000 groups are a broker alone", alone)
	}
}

// TestPlansRepeatSeeds: a plan that was written and read again makes the run of its
// seed.
func TestPlansRepeatSeeds(t *testing.T) {
	for seed := uint64(1); seed <= 3; seed++ {
		r, rep, err := harness.Execute(randomWorld, seed, harness.RunOptions{})
		if err != nil {
			t.Fatal(err)
		}
		plan, err := sim.ParsePlan(r.Plan.Format())
		if err != nil {
			t.Fatal(err)
		}
		if _, again, err := harness.Execute(randomWorld, seed, harness.RunOptions{Plan: plan}); err != nil || again.Hash != rep.Hash {
			t.Errorf("seed %d: hash %s, as a plan %s, %v", seed, rep.Hash, again.Hash, err)
		}
	}
}

// The episodes of this DLedger world aim at controllers alone.
func TestDenseWorldWithoutTargetsGetsAFault(t *testing.T) {
	_, rep, err := harness.Execute(randomWorld, 201273995, harness.RunOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if rep.Verdict != harness.Pass {
		t.Errorf("%s: %s", rep.Verdict, rep.Reason)
	}
}
