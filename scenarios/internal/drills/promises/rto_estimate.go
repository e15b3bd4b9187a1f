package promises

import (
	"fmt"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

const (
	baseline         harness.Variant = "baseline"
	backlog          harness.Variant = "backlog"
	slowPromotion    harness.Variant = "slow-disk"
	controllerJitter harness.Variant = "controller-jitter"
	slowRoutes       harness.Variant = "slow-routes"
)

const (
	// quickStage bounds a stage that waits for no timer.
	quickStage = 150 * time.Millisecond
	// clientRetry bounds a send's time-out and the back-off that follows.
	clientRetry = 5 * time.Second
)

// slowedStages are the stages that each variant delays. A backlog delays none, because slaves
// build their queues as they append (M1). A broker reads its new role from the controllers,
// so their delay counts twice.
var slowedStages = map[harness.Variant][]checker.Stage{
	slowPromotion: {checker.ApplyRole}, controllerJitter: {checker.Elect, checker.ApplyRole}, slowRoutes: {checker.Route},
}

var _ = harness.Register(theme, steps.Scripted(21*time.Second, failOverSlowly, harness.Drill{
	ID: "B10", Name: "rto-estimate", Brief: "The measured RTO is compared with its formula",
	Economy:  harness.EarlyFaults | harness.ShortPhases,
	Story:    "The master's host goes silent. The measured RTO is compared with the sum of time-out, scan, election, promotion, route and client retry. Then one cause at a time is added, and only the stages that depend on it grow.",
	Variants: []harness.Variant{baseline, backlog, slowPromotion, controllerJitter, slowRoutes},
	Pin: func(_ *prng.Source, s *harness.Setup) {
		s.Controllers = 3
		if !s.Is(baseline) {
			s.All, s.Min, s.Lease = true, 1, broker.LeaseOff // no stage hides behind the lease
		}
	},
	Needs: func(s *harness.Setup) string {
		return steps.Unless(steps.SparesOne(s) && s.Replicas >= 3 && s.Controllers >= 3, "three controllers and three replicas, one of them to spare")
	},
	Assertions: []harness.Assertion{
		steps.Assert("within the estimate", "the first SEND_OK comes after the heartbeat time-out, and no later than the formula's sum", func(r *harness.Run) string {
			s, got := &r.Setup, reached(r, checker.FirstSend)
			least, most := s.Silence()-2*time.Second, s.Replaced()+3*quickStage+clientRetry+s.ClientDelay()
			return steps.Unless(got >= least && int64(got) <= r.Within(most), fmt.Sprintf("RTO %v, estimated %v to %v", got, least, most))
		}, baseline, backlog),
		steps.Assert("only the named stage grows", "of election, promotion and route, exactly the delayed stages take over 150 ms", namedStageGrows),
		steps.NoLoss,
	},
}))

func failOverSlowly(r *harness.Run, lasts time.Duration) {
	master, slaves := r.One("@master/a"), r.Resolve("@slaves/a")
	delay := &sim.Fault{Kind: sim.Delay, Shape: sim.Split, For: int64(lasts), Arg: int64(200 * time.Millisecond)}
	switch r.Setup.Variant {
	case backlog:
		r.Sever(sim.Cut, 2*time.Second, []string{master}, r.Resolve("@slave/a/0"))
	case slowPromotion:
		r.Inject(&sim.Fault{Kind: sim.DiskSlow, Nodes: slaves, For: int64(lasts), Arg: 300})
	case controllerJitter:
		delay.Sides = [][]string{r.Resolve("@leader"), r.Resolve("@followers")}
		r.Inject(delay)
	case slowRoutes:
		delay.Sides = [][]string{slaves, r.Resolve("@namesrvs")}
		r.Inject(delay)
	}
	r.After(1500*time.Millisecond, func() {
		r.MeasureFromNow()
		r.Strike(sim.CrashSilent, lasts-time.Second, master)
	})
}

// reached is the time from the master's death to the end of a stage.
func reached(r *harness.Run, stage checker.Stage) time.Duration {
	recovery := r.Judge.Recoveries[harness.GroupName(0)]
	if recovery == nil {
		return 0
	}
	return time.Duration(recovery.Millis()[stage]) * time.Millisecond
}

func namedStageGrows(r *harness.Run) string {
	if s := &r.Setup; s.Lease != broker.LeaseOff || !s.All || s.Min > 1 || r.World.Slack() > 0 {
		return harness.Moot // other waits overlap the stages
	}
	last := reached(r, checker.Detect)
	for _, stage := range []checker.Stage{checker.Elect, checker.ApplyRole, checker.Route} {
		took := reached(r, stage) - last
		last += took
		r.Figure(string(stage)+" ms", took.Milliseconds())
		if (took > quickStage) != slices.Contains(slowedStages[r.Setup.Variant], stage) {
			return fmt.Sprintf("%s took %v", stage, took)
		}
	}
	return ""
}
