package classic

import (
	"fmt"

	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
)

// failOver promotes a slave and records where its log ended.
func failOver(r *harness.Run) {
	r.Note(promoted)
	r.Mark(promoted)
	harness.State[outage](r).promotedEnd = steps.PromoteLongest(r)
}

var neverTruncates = harness.Assertion{Name: "no log is truncated", Text: "no broker discards records that retention has not passed", Check: func(r *harness.Run) string {
	e, cut := r.Judge.First(event.Truncated, func(e event.Event) bool { return e.Count > 0 })
	return steps.Unless(!cut, fmt.Sprintf("%s cut %d bytes", e.Node, e.Count))
}}
