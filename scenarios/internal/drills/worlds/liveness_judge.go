package worlds

import (
	"time"

	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/faultmodel"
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
	for faultmodel.Live(c.model, c.state()) {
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
			if !r.Setup.Paced { // so that all recovery times are of the same worlds
				r.Figure(report.LastingRecovery, r.LongestGap(harness.GroupName(0), from).Milliseconds())
			}
			return
		}
		if r.World.Now() > limit {
			r.Overdue("liveness", "starved", "stuck: a healthy quorum exists beside %v, but after %v the group acknowledges %d of %d sends", describeAll(c.state().Lasting), time.Duration(limit-from), acks, offered)
			return
		}
	}
}

func describeAll(faults []*sim.Fault) (texts []string) {
	for _, f := range faults {
		texts = append(texts, f.Name()+" "+f.Target())
	}
	return texts
}
