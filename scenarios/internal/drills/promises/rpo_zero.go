package promises

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
)

var _ = harness.Register(theme, steps.Fixed(steps.Scripted(17*time.Second, injectLoss, harness.Drill{
	ID: "B9", Name: "rpo-zero", Brief: "Each weak setting is shown to lose messages", Beyond: true,
	Economy:  harness.EarlyFaults | harness.ShortPhases,
	Story:    "Which settings may claim RPO 0? Each of four faults defeats one weak setting: a single copy, a floor of 1, unclean election, or acknowledgements from the page cache. A run with that setting is a witness of the loss, and every other run loses nothing.",
	Variants: []harness.Variant{diskLost, lastMemberLost, setDown, blackout},
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.All, s.Unclean, s.Class = rnd.Chance(1, 2), rnd.Chance(1, 2), harness.Pick(rnd, ha.ClassDurable, ha.ClassReceived)
		s.Flush = broker.SyncFlush
		if s.Class == ha.ClassReceived {
			s.Flush = broker.AsyncFlush
		}
	},
	Rare:       []string{LossPredicted},
	Assertions: []harness.Assertion{lossAsPredicted, steps.PromisedLoss},
}), func(s *harness.Setup) {
	spareOne(s)
	lazyFlush(s)
}))
