package promises

import (
	"fmt"
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
)

var _ = harness.Register(theme, steps.Fixed(steps.Scripted(11*time.Second, injectLoss, harness.Drill{
	ID: "B1", Name: "four-combinations", Brief: "What each flush and replication policy loses", Beyond: true,
	Economy:  harness.EarlyFaults | harness.ShortPhases,
	Story:    "Each combination of flush, replication and acknowledgement class meets five faults. The measured loss matches the prediction, and each lost message is traced to flushing or to replication.",
	Variants: []harness.Variant{processExit, powerLoss, blackout, diskLost, lyingDisk},
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.All, s.Count = rnd.Chance(1, 2), 1
		s.Flush, s.Class = harness.Pick(rnd, broker.SyncFlush, broker.AsyncFlush), harness.Pick(rnd, ha.ClassDurable, ha.ClassReceived)
	},
	Assertions: []harness.Assertion{
		lossAsPredicted,
		steps.Assert("each loss has its mechanism", "a lost message was not yet replicated or, in a blackout, not yet flushed", lossMechanism),
	},
}), func(s *harness.Setup) {
	spareOne(s)
	lazyFlush(s)
	s.Unclean = false
}))

// Figures of B1, in messages.
const (
	LostUnflushed    = "messages lost unflushed"
	LostUnreplicated = "messages lost unreplicated"
)

func lossMechanism(r *harness.Run) string {
	before, verdict := harness.State[snapshot](r), harness.Moot
	var unflushed, unreplicated int64
	for _, x := range lostRecords(r) {
		switch {
		case r.Setup.Is(blackout) && x.end > before.master.Durable:
			unflushed++
		case x.end > before.replicated:
			unreplicated++
		default:
			return fmt.Sprintf("the record at %d was on every replica, and is lost", x.start)
		}
		verdict = ""
	}
	r.Figure(LostUnflushed, unflushed)
	r.Figure(LostUnreplicated, unreplicated)
	return verdict
}
