package worlds

import (
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

const (
	// A group is live when it acknowledges half of the sends offered in one livenessWindow.
	livenessWindow = 2 * time.Second
	liveMark       = "live during a lasting fault"
)

// judgeLiveness leaves the lasting faults in place. While a healthy quorum exists, the
// group must regain its throughput without an operator, within the bound on recovery.
func (c *chain) judgeLiveness() {
	r, lasting := c.run, c.lasting()
	if len(lasting.faults) == 0 {
		return
	}
	// A lease from before the fault would hide that no controller renews it.
	if lasting.touches(r.Resolve(controllers)) && !r.World.Run(r.World.Now()+int64(r.Setup.LeaseDuration)) {
		return
	}
	offered := r.Setup.Rate * int(livenessWindow/time.Second) / r.Setup.Groups
	bound := lasting.bound(r)
	for limit := r.World.Now() + int64(bound); lasting.healthyQuorum(r); {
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
			return
		}
		if r.World.Now() > limit {
			r.Fail("liveness", "starved", "a healthy quorum exists beside %v, but after %v the group acknowledges %d of %d sends", lasting.faults, bound, acks, offered)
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
		if f.For > 0 || !f.Kind.Lasts() {
			continue
		}
		l.faults, l.sick = append(l.faults, string(f.Kind)+" "+f.Target()), append(l.sick, f.Nodes...)
		if f.Kind.Network() {
			for _, p := range f.Pairs() {
				l.cut[p], l.cut[[2]string{p[1], p[0]}] = true, true
			}
		}
	}
	return l
}

// touches reports whether one of the nodes is sick, or has a link that is cut.
func (l *lasting) touches(nodes []string) bool {
	touched := slices.Clone(l.sick)
	for pair := range l.cut {
		touched = append(touched, pair[0])
	}
	return len(steps.Others(nodes, touched...)) < len(nodes)
}

// bound is how long the group may take. Finding the leader, finding the master and dropping a
// slave can each take a time-out, which false suspicions may have lengthened. Restarted members
// wait for one that is away (P25).
func (l *lasting) bound(r *harness.Run) time.Duration {
	s := &r.Setup
	bound := time.Duration(s.RecoveryBound())
	if s.Mode == broker.ModeClassic && slices.ContainsFunc(r.Judge.Struck, func(x harness.Struck) bool { return x.Fault.Kind == sim.HalfOpen }) {
		return bound + s.BrokerOptions(0, harness.BrokerNode(0, 0)).HAHousekeepingInterval // its slaves suspect nobody sooner
	}
	if s.Mode != broker.ModeController {
		return bound
	}
	restarted := slices.ContainsFunc(r.Judge.Lives, func(life sim.LifeChange) bool { return harness.IsBroker(life.Node) && life.Phase == sim.Down })
	if restarted && l.touches(r.Resolve(brokers)) {
		bound += s.ControllerOptions(0).RestartedElectionWait
	}
	return bound + 2*max(s.HeartbeatTimeout, s.BrokerOptions(0, harness.BrokerNode(0, 0)).MaxHeartBeatTimeout)
}

// healthyQuorum reports whether some healthy servers that all reach each other suffice to elect
// a master cleanly, and to satisfy the policy.
func (l *lasting) healthyQuorum(r *harness.Run) bool {
	healthy := steps.Others(append(r.Resolve(brokers), r.Resolve(controllers)...), l.sick...)
	if slices.ContainsFunc(healthy, func(n string) bool { return damaged(r, n) }) {
		return false
	}
	if r.Setup.Mode == broker.ModeClassic && l.cut[[2]string{r.One(master), harness.ProducerNode(0)}] {
		return false // nobody can take its place
	}
	stays := l.irreplaceable(r)
	return l.anyClique(nil, healthy, func(clique []string) bool {
		return (stays == "" || slices.Contains(clique, stays)) && suffices(r, clique)
	})
}

// irreplaceable names a master that no controller would ask to hand over, or is "". While holdFeatureLevel
// keeps level 0, they do not know how many copies a count policy needs, and replace only a master that is gone.
func (l *lasting) irreplaceable(r *harness.Run) string {
	m := r.One(master)
	if !levelHeld(r) || r.Setup.All || slices.Contains(l.sick, m) || l.cut[[2]string{m, r.One("@leader")}] {
		return ""
	}
	return m
}

// anyClique reports whether the clique passes, or any that adds some of the rest to it.
func (l *lasting) anyClique(clique, rest []string, pass func([]string) bool) bool {
	if len(rest) == 0 {
		return pass(clique)
	}
	fits := !slices.ContainsFunc(clique, func(n string) bool { return l.cut[[2]string{n, rest[0]}] })
	return fits && l.anyClique(append(slices.Clip(clique), rest[0]), rest[1:], pass) ||
		l.touches(rest[:1]) && l.anyClique(clique, rest[1:], pass)
}

func suffices(r *harness.Run, servers []string) bool {
	s, healthy := &r.Setup, steps.Others(servers, r.Resolve(controllers)...)
	if len(healthy) < s.Copies() {
		return false
	}
	switch s.Mode {
	case broker.ModeClassic:
		return slices.Contains(healthy, r.One(master))
	case broker.ModeDLedger: // a member that lost bytes needs all others to recover its vote
		return s.Reserved == 0 && !slices.ContainsFunc(r.Judge.Struck, func(x harness.Struck) bool {
			return x.Fault.Kind == sim.PowerLoss || x.Fault.Kind.Destructive()
		})
	}
	return len(servers)-len(healthy) > len(r.Resolve(controllers))/2 && readQuorum(r, healthy)
}

// readQuorum reports whether the healthy brokers surely hold every acknowledged message (P6, P21).
func readQuorum(r *harness.Run, healthy []string) bool {
	group := harness.GroupName(0)
	var holders ha.IDs // the last set that reached the floor, and all members since
	for i := range r.Judge.Events {
		if e := &r.Judge.Events[i]; e.Group == group && (e.Kind == event.Elected || e.Kind == event.SetAltered) {
			if len(e.Set) >= r.Setup.Min || e.Text == "unclean" {
				holders = nil
			}
			holders = holders.Union(e.Set)
		}
	}
	intact, rec := 0, r.Truth.Refresh(group)
	for i := range rec.Members {
		if m := &rec.Members[i]; holders.Has(m.ID) && m.Electable && slices.Contains(healthy, r.Truth.Node(group, m.ID)) {
			intact++
		}
	}
	return intact > 0 && (r.Setup.All || intact > len(holders)-r.Setup.Count)
}
