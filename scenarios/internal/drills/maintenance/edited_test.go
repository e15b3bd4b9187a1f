package maintenance

import (
	"testing"
	"time"

	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// An edited plan can take away the brokers that a step works on.
func TestStepWaitsForItsBrokers(t *testing.T) {
	for _, down := range []string{"@slaves/a", "@brokers/a"} {
		t.Run(down, func(t *testing.T) {
			edited := *drill
			edited.Faults = func(c *harness.Cast) []*sim.Fault {
				outage := harness.Strike(sim.CrashExit, harness.At(0), 10*time.Second, down)
				return append(sequence{{restart, slave}}.plan(c), outage)
			}
			r, report, err := harness.Execute(&edited, 1, harness.RunOptions{})
			if err != nil {
				t.Fatal(err)
			}
			if done := *harness.State[[]*outcome](r); len(done) != 1 {
				t.Errorf("%d steps were performed, want 1; %s: %s", len(done), report.Verdict, report.Reason)
			}
		})
	}
}
