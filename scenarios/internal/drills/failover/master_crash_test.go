package failover

import (
	"testing"

	"lockstep/checker"
	"lockstep/internal/sample"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
)

// TestMasterDiesInTheMiddle: A3 and A4 lose a master that is in the middle of a send, so
// that the clause about those is put to the test in every run.
func TestMasterDiesInTheMiddle(t *testing.T) {
	sample.LeaveToCI(t)
	if testing.Short() {
		t.Skip("worlds take a second each")
	}
	marks := map[string]int{}
	for seed := uint64(1); seed <= 4 || seed <= 20 && marks[steps.FlightAppended]*marks[steps.FlightAbsent] == 0; seed++ {
		r, rep, err := harness.Execute(masterCrash, seed, harness.RunOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if got := inFlightSorted(r); got != "" {
			t.Errorf("seed %d: %q", seed, got)
		}
		open := 0
		for i := range r.Load.Ops {
			if op := &r.Load.Ops[i]; op.Kind == checker.Send && op.Invoke <= r.Judge.FirstFault && op.Return > r.Judge.FirstFault {
				open++
			}
		}
		if open == 0 || rep.Marks[steps.FlightAppended]+rep.Marks[steps.FlightAbsent] != 1 {
			t.Errorf("seed %d: %d sends in flight, marks %v", seed, open, rep.Marks)
		}
		for m, n := range rep.Marks {
			marks[m] += n
		}
	}
	if marks[steps.FlightAppended] == 0 || marks[steps.FlightAbsent] == 0 {
		t.Errorf("in flight: %v, want both", marks)
	}
}
