package worlds

import (
	"fmt"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
)

var _ = harness.Register(theme, steady)

// steady is the baseline: no fault, so that everything a run measures is the
// cost of running.
var steady = &harness.Drill{
	ID: "S0", Name: "steady", Brief: "No fault at all",
	Modes: modes,
	Story: "The standard world without a fault: every send is acknowledged and read, nothing is elected twice.",
	Pin:   func(_ *prng.Source, s *harness.Setup) { *s = harness.StandardSetup() },
	Chaos: int64(60 * time.Second),
	Assertions: []harness.Assertion{
		{Name: "all sends succeed", Text: "without a fault every send ends with SEND_OK", Check: func(r *harness.Run) string {
			if r.Queue.Unknown+r.Queue.Refused > 0 {
				return fmt.Sprintf("%d unknown, %d refused: %v", r.Queue.Unknown, r.Queue.Refused, r.Load.Codes())
			}
			return ""
		}},
		{Name: "one election a group", Text: "no election follows the first", Check: func(r *harness.Run) string {
			kind := event.Elected
			if r.Setup.Controllers == 0 {
				kind = event.PromotionBegun
			}
			if n := r.Judge.Count(kind, nil); n != r.Setup.Groups {
				return fmt.Sprintf("%d elections for %d groups", n, r.Setup.Groups)
			}
			return ""
		}},
	},
}
