package promises

import (
	"slices"
	"time"

	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
)

const (
	received harness.Variant = "received"
	durable  harness.Variant = "durable"
)

var _ = harness.Register(theme, steps.Fixed(steps.Scripted(8*time.Second, cutAllPower, harness.Drill{
	ID: "B2", Name: "not-two-fsyncs", Brief: "All replicas lose power before they flush", Beyond: true,
	Economy:  harness.EarlyFaults | harness.ShortPhases,
	Story:    "Three replicas with ASYNC_FLUSH acknowledge a message and lose power together. The variant is ackClass: synchronous replication alone does not put a message on any disk.",
	Variants: []harness.Variant{received, durable},
	Assertions: []harness.Assertion{
		steps.Assert("received is not durable", "messages that every replica had received are lost", func(r *harness.Run) string {
			everywhere := func(x extent) bool { return x.end <= harness.State[snapshot](r).replicated }
			return steps.Unless(slices.ContainsFunc(lostRecords(r), everywhere), "none is lost")
		}, received),
		steps.Assert("durable survives", "no acknowledged message is lost", steps.NoLoss.Check, durable),
	},
}), func(s *harness.Setup) {
	// Neither a flush nor a new segment coincides with the blackout.
	steps.SetKey(s, "flushIntervalCommitLog", "15000")
	s.SegmentBytes = 1 << 20
	s.All, s.Flush, s.Class = true, broker.AsyncFlush, ha.ClassDurable
	if s.Is(received) {
		s.Class = ha.ClassReceived
	}
}))
