package worlds

import (
	"testing"
	"time"

	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// The controller fails after the last step, so the healing begins as its disk recovers.
func TestOperatorLeavesAFailedControllerToTheHealing(t *testing.T) {
	plan := strictPlan(t, defaults+" strict=false controllers=1", "disk-eio c1", "crash @master/a")
	plan.Faults[0].For, plan.Faults[1].For = int64(12*time.Second), int64(500*time.Millisecond)
	r, rep, err := harness.Execute(randomWorld, 1, harness.RunOptions{Plan: plan})
	if err != nil {
		t.Fatal(err)
	}
	if rep.Verdict != harness.Pass || refusesToRun(r, "c1") {
		t.Fatalf("%s: %s; c1 is down: %v", rep.Verdict, rep.Reason, refusesToRun(r, "c1"))
	}

	// The fault of the plan is over, and must not explain a later failure.
	r.Operate(func() {
		r.Strike(sim.DiskEIO, 5*time.Second, "c1")
		r.Strike(sim.CrashExit, 500*time.Millisecond, r.One(master))
	})
	r.World.Run(r.World.Now() + int64(20*time.Second))
	if !refusesToRun(r, "c1") || r.Judge.Marks[controllerDiskMark] != 0 {
		t.Errorf("after the healing, c1 is down: %v; the operator has started it %d times", refusesToRun(r, "c1"), r.Judge.Marks[controllerDiskMark])
	}
}
