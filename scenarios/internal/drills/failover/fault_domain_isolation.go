package failover

import (
	"fmt"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, faultDomain)

// faultDomain isolates the master with a client, or with a client and one slave.
var faultDomain = &harness.Drill{
	ID: "A6", Name: "fault-domain-isolation", Brief: "The master is cut off with some clients",
	Economy: harness.EarlyFaults | harness.ShortPhases,
	Story: "The master and a client, or the master, a slave and a client, are cut off from everything else. " +
		"The majority elects; after healing the longer log does not win and the minority's tail is cut.",
	Needs: steps.Replicas2,
	Pin:   controlPlanePartition.Pin,
	Faults: func(c *harness.Cast) []*sim.Fault {
		side := []string{"@master/a", harness.ProducerNode(0)}
		if c.Setup.Replicas > 2 && c.Rnd.Chance(1, 2) {
			side = append(side, "@slave/a/0")
		}
		when, lasts := c.Between(3*time.Second, 6*time.Second), c.Outage(40*time.Second, 50*time.Second)
		return []*sim.Fault{harness.Sever(sim.Cut, sim.Split, when, lasts, side, []string{"@rest"})}
	},
	Least: checker.Activity{Before: 20, After: 20},
	Assertions: append([]harness.Assertion{
		{
			Name: "the majority elects",
			Text: "somebody on the larger side, and nobody on the smaller, is elected while the master is isolated; " +
				"nobody at all if the smaller side can meet a count of 2 or more",
			Check: majorityElects,
		},
		{
			Name: "the longer log does not win",
			Text: "the isolated master leads no more before a later set names it, " +
				"and begins to follow at or below the place where the new epoch began: what it appended alone is cut",
			Check: longerLogCut,
		},
		{
			Name: "business keys reconcile",
			Text: "every key is acknowledged and present, or refused and absent, or unknown",
			Check: func(r *harness.Run) string {
				for _, f := range r.Findings {
					if f.Judge == "queue" && f.Name != "vacuous" {
						return f.Text
					}
				}
				return ""
			},
		},
	}, controlPlanePartition.Assertions[2:]...), // those about the old master's acknowledgements and about loss
}

// majorityElects checks the elections during the first fault, a partition. No winner may be on the master's side.
// There must be a winner, unless the master's side has enough brokers to acknowledge by itself: then there must be none.
func majorityElects(r *harness.Run) string {
	if len(r.Judge.Struck) == 0 || len(r.Judge.Struck[0].Fault.Sides) == 0 {
		return "nobody was isolated"
	}
	x, n := r.Judge.Struck[0], 0
	for i := range r.Judge.Events {
		e := &r.Judge.Events[i]
		if e.Kind != event.Elected || e.Group != harness.GroupName(0) || e.At < x.At || e.At >= x.At+x.Fault.For {
			continue
		}
		n++
		if node := r.Truth.Node(e.Group, e.Broker); slices.Contains(x.Fault.Sides[0], node) {
			return fmt.Sprintf("%s is elected at %s, on the side of %v", node, harness.Instant(e.At), x.Fault.Sides[0])
		}
	}
	isolated := 0
	for _, node := range x.Fault.Sides[0] {
		if harness.IsBroker(node) {
			isolated++
		}
	}
	s := r.Setup
	waits := !s.All && !s.Unclean && s.Count > 1 && isolated >= s.Count
	switch {
	case waits && n > 0:
		return "somebody was elected without a read quorum"
	case !waits && n == 0:
		return "nobody was elected"
	}
	return ""
}
