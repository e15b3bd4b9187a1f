package pool

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"lockstep/internal/sample"
	"lockstep/scenarios"
)

// TestWorkerAnswersEachJob: one report a line, twice-run hashes compared.
func TestWorkerAnswersEachJob(t *testing.T) {
	var out bytes.Buffer
	if err := Work(strings.NewReader("S0\t3\ttrue\nS0\t3\tfalse\tgroups=1\n"), &out); err != nil {
		t.Fatal(err)
	}
	var reps []scenarios.Report
	for dec := json.NewDecoder(&out); dec.More(); {
		var r scenarios.Report
		if err := dec.Decode(&r); err != nil {
			t.Fatal(err)
		}
		reps = append(reps, r)
	}
	if len(reps) != 2 || reps[0].Verdict != scenarios.Pass || reps[1].Verdict != scenarios.Pass {
		t.Fatalf("reports %+v", reps)
	}
	if reps[0].Hash == reps[1].Hash || reps[0].Acknowledged == 0 {
		t.Errorf("hash %s with two groups and %s with one, %d acknowledged", reps[0].Hash, reps[1].Hash, reps[0].Acknowledged)
	}
	if err := Work(strings.NewReader("A99\t1\tfalse\n"), &out); err == nil || !strings.Contains(err.Error(), "drill list") {
		t.Errorf("unknown drill: %v", err)
	}
}

// TestDiffer: equal hashes do not hide that the judges said something else.
func TestDiffer(t *testing.T) {
	base := scenarios.Report{Drill: "A3", Seed: 1, Hash: "1", Verdict: scenarios.Pass, WallSeconds: 1, Acknowledged: 7}
	cases := []struct {
		name   string
		change func(r *scenarios.Report)
		want   bool
	}{
		{"wall time", func(r *scenarios.Report) { r.WallSeconds = 2 }, false},
		{"hash", func(r *scenarios.Report) { r.Hash = "2" }, true},
		{"verdict", func(r *scenarios.Report) { r.Verdict = scenarios.Fail }, true},
		{"reason", func(r *scenarios.Report) { r.Reason = "x" }, true},
		{"a count", func(r *scenarios.Report) { r.Acknowledged = 8 }, true},
		{"a clause", func(r *scenarios.Report) { r.Assertions = []scenarios.AssertionMade{{Name: "a"}} }, true},
	}
	for _, c := range cases {
		other := base
		c.change(&other)
		if got := differ(&base, &other); got != "" != c.want {
			t.Errorf("%s: %q", c.name, got)
		}
	}
}

// TestPartingOfUnlikeRuns: runs of one seed that differ are told apart by their first
// different step.
func TestPartingOfUnlikeRuns(t *testing.T) {
	sample.LeaveToCI(t)
	steady, err := scenarios.Find("S0")
	if err != nil {
		t.Fatal(err)
	}
	if got := parting(Job{Drill: steady, Seed: 1}); got != "" {
		t.Errorf("runs that are alike part: %s", got)
	}
	runs, leaky := int64(0), *steady
	leaky.Begin = func(r *scenarios.Run) {
		runs++ // what a package variable would do
		r.World.At(10e9+runs, func() { r.World.Wake("a1") })
	}
	if got := parting(Job{Drill: &leaky, Seed: 1}); !strings.Contains(got, "T+10.0") || !strings.Contains(got, "  first  ") || !strings.Contains(got, "  second ") {
		t.Errorf("two wakes a nanosecond apart: %q", got)
	}
}
