package scenarios

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"lockstep/internal/sample"
	"lockstep/sim"
	"lockstep/sim/testbed/report"
)

// lossless plans have settings that allow a loss, and an election that must avoid it.
var lossless = []string{"holder-waits-in-recovery.plan", "master-stops-while-slaves-are-paused.plan"}

// prompt plans once paused writes for 15 s after their last fault.
var prompt = []string{"proxy-waits-on-a-dead-connection.plan", "proxy-waits-on-a-dead-connection-again.plan"}

// TestCorpus runs each plan that once found a fault.
func TestCorpus(t *testing.T) {
	files, err := filepath.Glob("corpus/*.plan")
	if err != nil || len(files) == 0 {
		t.Fatalf("no plans: %v", err)
	}
	for _, file := range sample.Of(t, 1, files, sample.Printed) {
		t.Run(filepath.Base(file), func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			plan, err := sim.ParsePlan(string(text))
			if err != nil {
				t.Fatal(err)
			}
			d, err := Find(plan.Drill)
			if err != nil {
				t.Fatal(err)
			}
			exact := Option{Name: "exactLoss", Value: "true"}
			_, rep, err := Execute(d, plan.Seed, RunOptions{Plan: plan, Settings: []Option{exact}})
			if err == nil && rep.Verdict == Pass && rep.Marks["elected early"] > 0 {
				// The plan's bug may need the wait that an early election skips.
				t.Log("second run, with --set enableEarlyElection=false")
				_, rep, err = Execute(d, plan.Seed, RunOptions{Plan: plan, Settings: []Option{exact, {Name: "enableEarlyElection", Value: "false"}}})
			}
			if err != nil {
				t.Fatal(err)
			}
			if slices.Contains(lossless, filepath.Base(file)) && rep.Lost > 0 {
				t.Errorf("%d messages are lost, which a live replica held", rep.Lost)
			}
			if pause := rep.Figures[report.LastRecovery]; slices.Contains(prompt, filepath.Base(file)) && pause > 5000 {
				t.Errorf("writes pause for %d ms after the last fault", pause)
			}
			if rep.Verdict != Pass {
				t.Errorf("%s: %s\nagain: go run ./cmd/drill replay scenarios/%s --set exactLoss=true", rep.Verdict, rep.Reason, file)
			}
		})
	}
}
