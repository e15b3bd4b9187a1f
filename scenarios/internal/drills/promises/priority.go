package promises

import (
	"fmt"
	"slices"
	"time"

	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

const (
	equalLogs  harness.Variant = "equal-logs"
	shorterLog harness.Variant = "shorter-log"
)

var _ = harness.Register(theme, steps.Fixed(steps.Scripted(11*time.Second, loseMasterOfRankedSlaves, harness.Drill{
	ID: "B15", Name: "priority", Brief: "Election priority yields to a longer log",
	Economy:  harness.Frugal,
	Story:    "The master dies, and its slaves differ in brokerElectionPriority. The preferred slave wins if their logs are equal, and loses if its log is shorter.",
	Variants: []harness.Variant{equalLogs, shorterLog},
	Broker: func(r *harness.Run, l sim.Life, o *broker.Options) {
		names := harness.Names(r.Setup.Replicas, func(i int) string { return harness.BrokerNode(0, i) })
		o.BrokerElectionPriority = int32(len(names) - slices.Index(names, l.Node)) // the last name is preferred
	},
	Assertions: []harness.Assertion{
		steps.Assert("priority breaks a tie", "the preferred slave is elected, whatever its id", preferredWinsTies, equalLogs),
		steps.Assert("the longer log beats priority", "the other slave is elected", preferredWinsTies, shorterLog),
		steps.NoLoss,
	},
}), func(s *harness.Setup) {
	spareOne(s)
	steps.Durable(s)
}))

func loseMasterOfRankedSlaves(r *harness.Run, lasts time.Duration) {
	master, preferred := r.One("@master/a"), r.Aim(max(r.One("@slave/a/0"), r.One("@slave/a/1")))
	r.Load.Idle = r.Setup.Is(equalLogs)
	if r.Setup.Is(shorterLog) {
		r.Sever(sim.Cut, 2*time.Second, []string{master}, []string{preferred})
	}
	r.After(1500*time.Millisecond, func() {
		r.Strike(sim.CrashSilent, lasts-time.Second, master)
		r.Load.Idle = false
	})
}

func preferredWinsTies(r *harness.Run) string {
	e, ok := steps.ElectedAfterFault(r)
	return steps.Unless(ok && (e.Broker == r.Victim) == r.Setup.Is(equalLogs), fmt.Sprintf("broker %d was elected, broker %d is preferred", e.Broker, r.Victim))
}
