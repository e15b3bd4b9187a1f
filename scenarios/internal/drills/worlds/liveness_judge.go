package worlds

import (
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
	"lockstep/sim/testbed/report"
)

const (
	// A group is live when it acknowledges half of the sends offered in one livenessWindow.
	livenessWindow = 2 * time.Second
	liveMark       = "live during a lasting fault"
)

// judgeLiveness leaves the lasting faults in place. If they leave a healthy quorum, the group must regain
// its throughput without an operator.
func (c *chain) judgeLiveness() {
	r, from := c.run, c.run.World.Now()
	// A lease from before the fault would hide that no controller renews it.
	if c.state().Touches(r.Resolve(controllers)) && !r.World.Run(from+int64(r.Setup.LeaseDuration)) {
		return
	}
	defer r.Load.HoldFull()()
	offered, limit := r.Setup.Rate*int(livenessWindow/time.Second)/r.Setup.Groups, from+r.Setup.StuckAfter()
	for faultmodel.Live(c.model, withoutDiverged(&r.Setup, c.state(), r.Judge.Events)) {
		before, acks := len(r.Judge.AckLog), 0
		if !r.World.Run(r.World.Now() + int64(livenessWindow)) {
			return
		}
		for _, a := range r.Judge.AckLog[before:] {
			if a.Group == harness.GroupName(0) {
				acks++
			}
		}
		if 2*acks >= offered {
			r.Mark(liveMark)
			r.Judge.Checks.Made(checker.LastingLiveness)
			if !r.Setup.Paced { // so that all recovery times are of the same worlds
				r.Figure(report.LastingRecovery, r.LongestGap(harness.GroupName(0), from).Milliseconds())
			}
			return
		}
		if r.World.Now() > limit {
			r.Judge.Checks.Made(checker.LastingLiveness)
			r.Overdue("liveness", "starved", "stuck: a healthy quorum exists beside %v, but after %v the group acknowledges %d of %d sends", describeAll(c.state().Lasting), time.Duration(limit-from), acks, offered)
			return
		}
	}
	r.Judge.Checks.Skips(checker.LastingLiveness, true)
}

// withoutDiverged counts a slave as gone if it has diverged from its classic master and waits for an operator.
// Inside the fault model no slave diverges, so a strict world has no such excuse.
func withoutDiverged(s *harness.Setup, state *faultmodel.State, events []event.Event) *faultmodel.State {
	if s.Mode != broker.ModeClassic || s.Strict {
		return state
	}
	for i, x := range state.Groups[0].Replicas {
		if !x.Up && lastRunDiverged(events, x.Name) {
			state.Groups[0].Replicas[i].Loss = faultmodel.ForGood
		}
	}
	return state
}

// lastRunDiverged reports whether a broker has found since its last start that it has diverged.
func lastRunDiverged(events []event.Event, name string) bool {
	for _, e := range slices.Backward(events) {
		switch {
		case e.Node != name:
		case e.Kind == event.RebuildNeeded:
			return steps.IsDivergence(e)
		case e.Kind == event.Started:
			return false
		}
	}
	return false
}

func describeAll(faults []*sim.Fault) (texts []string) {
	for _, f := range faults {
		texts = append(texts, f.Name()+" "+f.Target())
	}
	return texts
}
