package worlds

import (
	"slices"
	"testing"

	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

func TestDraftHasTheFaultsOfThePlan(t *testing.T) {
	known := append(FaultVerbs(), WorkloadVerbs()...)
	for seed := range uint64(100) {
		plan, err := harness.PlanOf(randomWorld, seed, harness.RunOptions{})
		if err != nil {
			t.Fatal(err)
		}
		s, faults, err := harness.Draft(randomWorld, seed, nil)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.EqualFunc(faults, plan.Faults, func(a, b *sim.Fault) bool { return sim.FormatFault(a) == sim.FormatFault(b) }) {
			t.Errorf("seed %d: the draft has other faults than the plan", seed)
		}
		for _, verb := range VerbsOf(s, faults) {
			if verb != Verb(sim.Action) && !slices.Contains(known, verb) {
				t.Errorf("seed %d has the verb %q, which is not listed", seed, verb)
			}
		}
	}
}

func TestVerbOfEachFormOfEntry(t *testing.T) {
	for _, f := range []*sim.Fault{
		{Kind: sim.Pause, Text: harness.ChainPrefix + "crash a1"},
		harness.Strike(sim.Pause, harness.At(0), 0, master),
		harness.Stage("on Serving 0 0 pause @event", harness.At(0), 0, 1),
		step{verb: sim.Pause, target: master}.entry(),
	} {
		if got := verbOf(f); got != Verb(sim.Pause) {
			t.Errorf("%s: %q", sim.FormatFault(f), got)
		}
	}
}
