package worlds

import (
	"testing"
	"time"

	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

func TestRepairWorldIsUpgradedOnlyIfItsElectionWaits(t *testing.T) {
	plan := strictPlan(t, defaults+" strict=false holdFeatureLevel=true", "crash p1")
	r, rep, err := harness.Execute(randomWorld, 1, harness.RunOptions{Plan: plan})
	if err != nil || rep.Verdict != harness.Pass {
		t.Fatal(err, rep)
	}
	o, group := harness.State[operator](r), harness.GroupName(0)
	expect := func(when string, electionFailed, upgraded bool) {
		t.Helper()
		o.waiting[group] = electionFailed
		releaseHeldElection(r, group)
		if o.upgraded != upgraded {
			t.Fatalf("%s: upgraded is %v", when, o.upgraded)
		}
	}
	expect("a healthy group", false, false)
	expect("a master serves after a failed election", true, false)
	o.Operate(func() { r.Strike(sim.CrashExit, time.Minute, r.One(master)) })
	r.World.Run(r.World.Now() + 1)
	expect("the master is down, and no election has failed", false, false)
	expect("the master is down, and an election has failed", true, true)
}
