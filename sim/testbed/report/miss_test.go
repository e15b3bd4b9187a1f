package report

import (
	"math"
	"testing"

	"lockstep/checker"
)

func TestOnlyARunWithNothingButMissesIsAllowed(t *testing.T) {
	goodput := []checker.Check{"overload/goodput"}
	for name, c := range map[string]struct {
		run  Report
		want Verdict
	}{
		"a pass":                 {Report{Verdict: Pass}, Pass},
		"a miss":                 {Report{Verdict: Fail, Findings: []string{"miss"}, Misses: goodput}, Miss},
		"a miss and a violation": {Report{Verdict: Fail, Findings: []string{"miss", "loss"}, Misses: goodput}, Fail},
		"a failure without text": {Report{Verdict: Fail}, Fail},
		"two runs that differ":   {Report{Verdict: Broken, Findings: []string{"miss"}, Misses: goodput}, Broken},
	} {
		c.run.AllowMisses()
		if c.run.Verdict != c.want {
			t.Errorf("%s: verdict = %s, want %s", name, c.run.Verdict, c.want)
		}
	}
}

// chanceOverBudget is the chance that a sweep fails, if each check is missed at a rate.
func chanceOverBudget(checks int, rate float64) float64 {
	within, exactly := 0.0, math.Pow(1-rate, float64(checks))
	for misses := range MissBudget(checks) + 1 {
		within += exactly
		exactly *= float64(checks-misses) / float64(misses+1) * rate / (1 - rate)
	}
	return 1 - within
}

// The manual states these figures.
func TestMissBudget(t *testing.T) {
	for checks, want := range map[int]int{1: 1, 20: 1, 40: 2, 100: 3, 400: 12, 1000: 30, 10_000: 300} {
		if got := MissBudget(checks); got != want {
			t.Errorf("MissBudget(%d) = %d, want %d", checks, got, want)
		}
	}
	for checks := 1; checks <= 2000; checks++ {
		if chance := chanceOverBudget(checks, 0.01); chance > 0.05 {
			t.Errorf("%d checks, missed at 1 %%: %.3f of the sweeps fail, want at most 0.05", checks, chance)
		}
	}
	if chance := chanceOverBudget(1000, 0.045); chance < 0.98 {
		t.Errorf("1000 checks, missed at 4.5 %%: %.3f of the sweeps fail, want at least 0.98", chance)
	}
}
