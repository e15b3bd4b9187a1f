package matrixpage

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"lockstep/scenarios"
	"lockstep/scenarios/internal/steps"
	"lockstep/scenarios/pool"
)

// invented answers each job with figures that follow from its seed, after checking its settings.
func invented(verdict scenarios.Verdict) Runner {
	return func(jobs []pool.Job) (out []*scenarios.Report, err error) {
		for _, j := range slices.Backward(jobs) {
			err = errors.Join(err, scenarios.Check(j.Drill, j.Seed, j.Settings))
			out = append(out, &scenarios.Report{Drill: j.Drill.ID, Seed: j.Seed, Verdict: verdict, Lost: int(j.Seed), WriteGapMillis: int64(j.Seed) * 1000,
				Marks: map[string]int{steps.Writable: 1, steps.Readable: int(j.Seed % 2)}})
		}
		return out, err
	}
}

func TestPageSummarisesRuns(t *testing.T) {
	text, err := Generate(3, invented(scenarios.Pass))
	if err != nil {
		t.Fatal(err)
	}
	for part, want := range map[string]int{
		"| A slave lags | yes | 2 of 3 runs | 1–3 | 2.0 s, 3.0 s | `drill run A0 --seed 3 ": 3,
		"variant=quorum-loss": 1, // only one mode has controllers
		"not measured":        0,
	} {
		if got := strings.Count(string(text), part); got != want {
			t.Errorf("%q appears %d times, want %d", part, got, want)
		}
	}
}

func TestFailedRunGivesNoPage(t *testing.T) {
	if text, err := Generate(1, invented(scenarios.Fail)); text != nil || err == nil || !strings.Contains(err.Error(), "drill run A0 --seed 1") {
		t.Errorf("%d bytes, error %v", len(text), err)
	}
}
