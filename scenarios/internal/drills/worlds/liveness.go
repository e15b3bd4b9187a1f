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
	r, faulty := c.run, c.faulty()
	if len(faulty) == 0 {
		return
	}
	// A lease from before the fault would hide that no controller renews it.
	controllerFaulty := len(steps.Others(faulty, r.Resolve(controllers)...)) < len(faulty)
	if controllerFaulty && !r.World.Run(r.World.Now()+int64(r.Setup.LeaseDuration)) {
		return
	}
	offered := r.Setup.Rate * int(livenessWindow/time.Second) / r.Setup.Groups
	for limit := r.World.Now() + r.Setup.SettleBound() + int64(r.Setup.ControllerOptions(0).RestartedElectionWait); healthyQuorum(r, faulty); {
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
			r.Fail("liveness", "starved", "only %v are faulty, but after %v the group acknowledges %d of %d sends", faulty, time.Duration(r.Setup.SettleBound()), acks, offered)
			return
		}
	}
}

// faulty lists the nodes under a lasting fault. Of a partition, that is the first side.
func (c *chain) faulty() (nodes []string) {
	for _, f := range c.faults {
		switch {
		case f.For > 0 || !f.Kind.Lasts():
		case f.Kind.Network():
			nodes = append(nodes, f.Sides[0]...)
		default:
			nodes = append(nodes, f.Nodes...)
		}
	}
	return nodes
}

// healthyQuorum reports whether the other nodes suffice to elect a master and to satisfy the policy.
func healthyQuorum(r *harness.Run, faulty []string) bool {
	s, healthy := &r.Setup, steps.Others(r.Resolve(brokers), faulty...)
	if len(healthy) < s.Copies() || slices.ContainsFunc(healthy, func(n string) bool { return damaged(r, n) }) {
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
	return len(steps.Others(r.Resolve(controllers), faulty...)) > s.Controllers/2 && readQuorum(r, healthy)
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
