package clients

import (
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/scenarios/internal/harness/workload"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, stranded)

var stranded = steps.Fixed(steps.Scripted(45*time.Second, strandedScript, harness.Drill{
	ID: "M-stranded", Name: "stranded", Brief: "A consumer stays at a slave",
	Economy: harness.EarlyFaults, // the slave waits for 35 s, and messages must come after that
	Story: "One member of a group reads at the master. The other knows only a slave, as NewLife.RocketMQ can after a failover. " +
		"The slave forwards its requests. The members come to share the queues, and the group gets every message.",
	Variants: []setup.Variant{workload.Stranded},
	Pin:      func(*prng.Source, *harness.Setup) {},
	Least:    checker.Activity{Marks: []string{workload.ApplicationJudged}},
	Assertions: []harness.Assertion{
		steps.NoLoss,
		steps.Assert("shared queues", "the member at the slave gets messages, and leaves the other member its queues", func(r *harness.Run) string {
			return steps.Unless(r.Judge.Marks[workload.StrandedShares] > 0, "it has got no message, or has kept every queue")
		}),
		steps.Assert("reached by tools", "the member at the slave answers a call that a tool makes at the master", func(r *harness.Run) string {
			return steps.Unless(r.Judge.Marks[workload.StrandedAnswers] > 0, "no answer has come back")
		}),
	},
}), func(s *harness.Setup) {
	steps.Durable(s)
	workload.FitApplication(s, "0")
	s.Rate, s.Workloads = 4, []string{workload.ApplicationWorkload}
	steps.SetKey(s, "slaveReadEnable", "false")
})

// strandedScript gives the run its fault. The slave has to find the master without a name server for a moment.
func strandedScript(r *harness.Run, _ time.Duration) {
	r.Strike(sim.CrashExit, time.Second, harness.NamesrvNode(0))
}
