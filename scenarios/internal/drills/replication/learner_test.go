package replication

import (
	"testing"

	"lockstep/scenarios/internal/harness"
)

// With this seed the drawn core lacks the learner, and is quiet before the learner's last sync has ended.
func TestRunAwaitsTheLearner(t *testing.T) {
	r, report, err := harness.Execute(learner, 548508864, harness.RunOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if report.Verdict != harness.Pass {
		t.Errorf("%s: %v", report.Verdict, r.Findings)
	}
}
