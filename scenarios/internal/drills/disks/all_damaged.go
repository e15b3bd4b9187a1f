package disks

import (
	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
)

var _ = harness.Register(theme, allCopiesDamaged)

var allCopiesDamaged = healthDrill(harness.Drill{
	ID: "M-all-damaged", Name: "all-damaged", Brief: "One record rots on every replica",
	Economy:    harness.Frugal,
	Story:      "The same old record rots on every replica, and a new consumer asks for it. The slaves check their copies, so the master stays. All are healthy again once the files are restored.",
	Assertions: []harness.Assertion{reportedByAll(event.DamageFound), reportedByAll(event.DamageGone), electionsAfterFault(0)},
}, func(r *harness.Run) { steps.RotFirstMessage(r, sickFor, r.Resolve("@brokers/a")...) })

func reportedByAll(kind event.Kind) harness.Assertion {
	return harness.Assertion{Name: "all report " + kind.String(), Text: "every broker reports " + kind.String(), Check: func(r *harness.Run) string {
		for _, n := range r.Resolve("@brokers/a") {
			if r.Judge.Count(kind, func(e event.Event) bool { return e.Node == n }) == 0 {
				return n + " does not"
			}
		}
		return ""
	}}
}
