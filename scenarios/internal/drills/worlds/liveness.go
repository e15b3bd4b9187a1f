package worlds

import (
	"maps"
	"slices"
	"time"

	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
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
func (c *chain) judgeLiveness(l lasting) {
	r, from := c.run, c.run.World.Now()
	// A lease from before the fault would hide that no controller renews it.
	if l.touches(r.Resolve(controllers)) && !r.World.Run(from+int64(r.Setup.LeaseDuration)) {
		return
	}
	offered, limit := r.Setup.Rate*int(livenessWindow/time.Second)/r.Setup.Groups, from+r.Setup.StuckAfter()
	for l.leavesQuorum(c) {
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
			r.Figure(report.LastingRecovery, r.LongestGap(harness.GroupName(0), from).Milliseconds())
			return
		}
		if r.World.Now() > limit {
			r.Fail("liveness", "starved", "stuck: a healthy quorum exists beside %v, but after %v the group acknowledges %d of %d sends", l.faults, time.Duration(limit-from), acks, offered)
			return
		}
	}
}

// lasting is who reaches whom while the lasting faults are in place.
type lasting struct {
	faults []string
	sick   []string
	cut    map[[2]string]bool // both orders of a pair that is cut or slow in either direction
}

func (c *chain) lasting() lasting {
	l := lasting{cut: map[[2]string]bool{}}
	for _, f := range c.faults {
		if f.For == 0 && f.Kind.Lasts() && !f.Ended {
			l = l.with(f)
		}
	}
	return l
}

func (l lasting) with(f *sim.Fault) lasting {
	l = lasting{append(slices.Clip(l.faults), string(f.Kind)+" "+f.Target()), slices.Concat(l.sick, f.Nodes), maps.Clone(l.cut)}
	if f.Kind.Network() {
		for _, p := range f.Pairs() {
			l.cut[p], l.cut[[2]string{p[1], p[0]}] = true, true
		}
	}
	return l
}

// touches reports whether one of the nodes is sick, or has a link that is cut.
func (l lasting) touches(nodes []string) bool {
	touched := slices.Clone(l.sick)
	for pair := range l.cut {
		touched = append(touched, pair[0])
	}
	return len(steps.Others(nodes, touched...)) < len(nodes)
}

// isolates reports whether a broker is cut from both the producers and the name servers.
func (l lasting) isolates(broker string) bool {
	return l.cut[[2]string{broker, setup.ProducerNode(0)}] && l.cut[[2]string{broker, setup.NamesrvNode(0)}]
}

// leavesQuorum reports whether some healthy servers all reach each other, and the fault model covers
// it if the other brokers count as gone.
func (l lasting) leavesQuorum(c *chain) bool {
	r := c.run
	replicas, voters := r.Resolve(brokers), r.Resolve(controllers)
	if r.Setup.OutsideModel() != "" || slices.ContainsFunc(slices.Concat(replicas, voters), r.Judge.Damaged) {
		return false
	}
	isolated := slices.DeleteFunc(slices.Clone(replicas), func(n string) bool { return !l.isolates(n) })
	return l.anyClique(nil, steps.Others(slices.Concat(replicas, voters), slices.Concat(l.sick, isolated)...), func(clique []string) bool {
		away := losses{}
		for _, n := range steps.Others(replicas, clique...) {
			away[n] = judge.ForGood
		}
		absent := len(steps.Others(voters, clique...)) // wiped controllers begin only all together
		return c.budget.admits(away) && (absent == 0 || 2*absent < len(voters) && len(c.budget.forgot) == 0)
	})
}

// anyClique reports whether the clique passes, or any that adds some of the rest to it.
func (l lasting) anyClique(clique, rest []string, pass func([]string) bool) bool {
	if len(rest) == 0 {
		return pass(clique)
	}
	fits := !slices.ContainsFunc(clique, func(n string) bool { return l.cut[[2]string{n, rest[0]}] })
	return fits && l.anyClique(append(slices.Clip(clique), rest[0]), rest[1:], pass) ||
		l.touches(rest[:1]) && l.anyClique(clique, rest[1:], pass)
}
