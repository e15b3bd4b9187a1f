package narrate

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/scenarios/internal/harness"
	"lockstep/sim/testbed/report"
)

// addLoad tells each step of load, and when a broker began and ceased to refuse the excess.
func (n *narrator) addLoad() {
	tell := func(at int64, by report.Actor, what string) { n.at(at, func() { n.say(by, what) }) }
	rate := n.run.Setup.Rate
	for _, change := range harness.RateChanges(n.run) {
		if change.Rate != rate {
			tell(change.At, report.ByClients, fmt.Sprintf("the load goes from %d to %d messages a second", rate, change.Rate))
		}
		rate = change.Rate
	}
	for _, o := range n.run.Judge.Overloads {
		if o.From == o.To {
			tell(o.From, report.ByCluster, fmt.Sprintf("%s refuses sends for an instant because of overload, %d in all", o.Node, o.Refusals))
			continue
		}
		tell(o.From, report.ByCluster, o.Node+" begins to refuse the excess of sends because of overload")
		tell(o.To, report.ByCluster, fmt.Sprintf("%s refuses its last send of that overload, after %d refusals", o.Node, o.Refusals))
	}
}

// steppedLoad continues the sentence about the usual load. It is empty for a run without steps.
func steppedLoad(run *harness.Run) string {
	var rates []string
	for _, change := range harness.RateChanges(run) {
		if rate := fmt.Sprint(change.Rate); change.Rate != run.Setup.Rate && !slices.Contains(rates, rate) {
			rates = append(rates, rate)
		}
	}
	if len(rates) == 0 {
		return ""
	}
	return ". Steps of load change that to " + strings.Join(rates, ", ") + " messages a second"
}
