package harness_test

import (
	"slices"
	"testing"
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim/testbed/report"
)

// missingDrill misses a bound a second after its start.
func missingDrill() *harness.Drill {
	return &harness.Drill{
		ID: "T", Name: "miss", Chaos: int64(3 * time.Second),
		Pin: func(_ *prng.Source, s *harness.Setup) {
			*s = harness.StandardSetup()
			s.Groups, s.Rate, s.Encore = 1, 20, true
		},
		Begin: func(r *harness.Run) {
			r.After(time.Second, func() { r.Bound("overload", "goodput", "too little") })
		},
	}
}

func TestRunGoesOnAfterAMiss(t *testing.T) {
	_, rep, err := harness.Execute(missingDrill(), 1, harness.RunOptions{UntilFinding: true})
	if err != nil {
		t.Fatal(err)
	}
	if rep.Verdict != harness.Fail {
		t.Errorf("verdict = %s, want a failure until the miss is allowed", rep.Verdict)
	}
	if want := []checker.Check{"overload/goodput"}; !slices.Equal(rep.Misses, want) {
		t.Errorf("misses = %v, want %v", rep.Misses, want)
	}
	if rep.Marks[harness.EncoreMark] == 0 {
		t.Error("the run has ended before its last check")
	}
	rep.AllowMisses()
	if rep.Verdict != report.Miss {
		t.Errorf("verdict = %s, want a miss: %q", rep.Verdict, rep.Findings)
	}
}

func TestMissHidesNoViolation(t *testing.T) {
	later, rechecked := missingDrill(), missingDrill()
	misses := later.Begin
	later.Begin = func(r *harness.Run) {
		misses(r)
		r.After(3*time.Second, func() { r.Fail("liveness", "late", "too late") })
	}
	rechecked.Assertions = []harness.Assertion{{
		Name:    "again",
		Check:   func(*harness.Run) string { return "" },
		Recheck: func(*harness.Run) string { return "wrong" },
	}}
	for want, d := range map[report.Signature]*harness.Drill{"liveness/late": later, "assertion/again": rechecked} {
		for _, untilFinding := range []bool{false, true} {
			_, rep, err := harness.Execute(d, 1, harness.RunOptions{UntilFinding: untilFinding})
			if err != nil {
				t.Fatal(err)
			}
			rep.AllowMisses()
			if rep.Verdict != harness.Fail || rep.Signature() != want {
				t.Errorf("UntilFinding=%t: %s by %s, want a failure by %s", untilFinding, rep.Verdict, rep.Signature(), want)
			}
		}
	}
}
