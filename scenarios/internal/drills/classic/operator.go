package classic

import (
	"fmt"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

const diverged = "a diverged slave stops"

// promote restarts a slave with brokerId=0.
func promote(r *harness.Run, slave string) {
	r.Operator("promotes " + slave)
	r.SetClassicRole(slave, true)
	r.Strike(sim.Stop, time.Second, slave)
}

// failOver promotes the running slave with the longest log. The old master will start as a slave.
func failOver(r *harness.Run) {
	best, end := "", ha.LogOffset(-1)
	for _, n := range r.Resolve("@slaves/a") {
		if b := r.BrokerAt(n); b != nil && b.Status().End > end {
			best, end = n, b.Status().End
		}
	}
	harness.State[outage](r).promotedEnd = end
	r.Note(promoted)
	r.Mark(promoted)
	r.SetClassicRole(r.One("@master/a"), false)
	promote(r, best)
}

// rebuildDiverged gives an empty disk to each slave that has exited because it diverged.
func rebuildDiverged(r *harness.Run) {
	r.Each(event.RebuildNeeded, isDivergence, func(e event.Event) {
		r.After(time.Second, func() {
			if r.BrokerAt(e.Node) == nil {
				r.Mark(diverged)
				r.ReplaceDisk(e.Node)
			}
		})
	})
}

func isDivergence(e event.Event) bool { return strings.Contains(e.Text, "diverged") }

// unless is the result of an assertion: the complaint, unless it holds.
func unless(holds bool, complaint string) string {
	if holds {
		return ""
	}
	return complaint
}

var neverTruncates = harness.Assertion{Name: "no log is truncated", Text: "no broker discards records that retention has not passed", Check: func(r *harness.Run) string {
	e, cut := r.Judge.First(event.Truncated, func(e event.Event) bool { return e.Count > 0 })
	return unless(!cut, fmt.Sprintf("%s cut %d bytes", e.Node, e.Count))
}}
