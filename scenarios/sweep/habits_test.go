package sweep

import (
	"path/filepath"
	"strings"
	"testing"

	"lockstep/scenarios"
)

func TestHabitsAreComparedWithTheirFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "habits.json")
	sweep := func(update bool, runs uint64, habits ...string) error {
		s, c := NewSummary(), Criteria{Habits: Baseline[Habits]{File: file, Update: update}}
		if err := c.Habits.Load(); err != nil && !update {
			return err
		}
		for seed := range runs {
			r := &scenarios.Report{Drill: "R", Seed: runs - seed, Habits: habits}
			if s.TakeHabits(r); r.Habits != nil {
				t.Fatal("the habits stay in the report")
			}
		}
		return s.Verdict(c, nil).Problem
	}
	want := func(err error, parts ...string) {
		t.Helper()
		for _, part := range parts {
			if err == nil || !strings.Contains(err.Error(), part) {
				t.Errorf("got %v, want %q", err, part)
			}
		}
	}
	for _, update := range []bool{true, false} {
		if err := sweep(update, 20, "hands over"); err != nil {
			t.Fatal(err)
		}
	}
	want(sweep(false, 20, "elects"), "hands over: in 0 runs, and was in 20", "elects: in 20 runs, and was in 0; see R:1")
	want(sweep(false, 21, "hands over"), "is of 20 runs, and this sweep has made 21")
	want(sweep(true, 14, "hands over"), "cannot fail with fewer than 15 runs")
	want(sweep(false, 14, "hands over"), "cannot fail with fewer than 15 runs")
}
