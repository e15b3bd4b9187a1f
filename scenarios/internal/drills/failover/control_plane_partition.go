package failover

import (
	"fmt"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, controlPlanePartition)

// controlPlanePartition cuts the master from the controllers and nothing else.
var controlPlanePartition = &harness.Drill{
	ID: "A5", Name: "control-plane-partition", Brief: "The master loses the controllers",
	Economy: harness.Frugal,
	Story: "The master loses the controllers but keeps clients and slaves. " +
		"It is silent to them, a slave is elected and stops following; " +
		"under all-ack the old master can acknowledge nothing any more, with a lease it also knows so.",
	Needs: steps.Replicas2,
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.Replicas, s.Controllers = max(3, s.Replicas), max(3, s.Controllers)
		s.All = rnd.Chance(1, 2)
		s.Count = harness.Pick(rnd, 1, 2)
		s.Min = harness.Pick(rnd, 1, 2)
		s.Throttle = 0
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		when, lasts := c.Between(3*time.Second, 6*time.Second), c.Outage(40*time.Second, 50*time.Second)
		return []*sim.Fault{harness.Sever(sim.Cut, sim.Split, when, lasts, []string{"@master/a"}, []string{"@controllers"})}
	},
	Least: checker.Activity{Before: 20, After: 20},
	Assertions: []harness.Assertion{
		{
			Name: "heartbeat lost, then election",
			Text: "a member of the set is elected after the heartbeat time-out",
			Check: func(r *harness.Run) string {
				e, ok := steps.ElectedAfterFault(r)
				if !ok {
					return "nobody was elected"
				}
				least := r.Setup.Silence()
				if e.At-r.Judge.FirstFault < int64(least-1500*time.Millisecond) {
					return fmt.Sprintf("elected after %.1fs, time-out %v", float64(e.At-r.Judge.FirstFault)/1e9, least)
				}
				return ""
			},
		},
		{
			Name:  "slaves leave the old master",
			Text:  "each of the other replicas follows the new master while the old one is cut off",
			Check: slavesLeave,
		},
		{
			Name: "old master stops succeeding",
			Text: "under all-ack no send is acknowledged in the old epoch once the new master serves",
			Check: func(r *harness.Run) string {
				if !r.Setup.All {
					return harness.Moot
				}
				return steps.OldEpochAcksAfterServing(r)
			},
		},
		steps.NoAckAfterFence,
		{
			Name: "no loss under all-ack",
			Text: "nothing acknowledged by every member is lost, with or without a lease",
			Check: func(r *harness.Run) string {
				if !r.Setup.All {
					return harness.Moot
				}
				if r.Judge.Ledger.Counts.Lost > 0 {
					return fmt.Sprintf("%d lost", r.Judge.Ledger.Counts.Lost)
				}
				return ""
			},
		},
		{
			Name:  "loss is the oracle's",
			Text:  "fewer copies lose exactly what the ledger allows; two of three with a lease lose nothing when one broker is cut off",
			Check: lossMatchesLedger,
		},
	},
}

// lossMatchesLedger demands that only what the ledger allows is lost. With two copies of three and a lease,
// nothing may be lost if only one broker was cut off.
func lossMatchesLedger(r *harness.Run) string {
	c, s, faults := r.Judge.Ledger.Counts, &r.Setup, r.Judge.Struck
	if c.Lost != c.LossAllowed {
		return fmt.Sprintf("%d lost, %d allowed", c.Lost, c.LossAllowed)
	}
	twoOfThree := !s.All && s.Count == 2 && s.Replicas == 3
	partitioned := len(faults) > 0 && len(faults[0].Fault.Sides) > 0
	if c.Lost == 0 || !twoOfThree || s.Lease != broker.LeaseRequired || !partitioned {
		return ""
	}
	side := faults[0].Fault.Sides[0]
	brokers := slices.DeleteFunc(slices.Clone(side), func(n string) bool { return !harness.IsBroker(n) })
	if len(brokers) == 1 {
		return fmt.Sprintf("%d lost with two copies of three and a lease, when %v was cut off", c.Lost, side)
	}
	return ""
}

// slavesLeave demands that every replica but the old master and the new one follows in the new epoch, before the healing.
func slavesLeave(r *harness.Run) string {
	e, ok := steps.ElectedAfterFault(r)
	if !ok {
		return harness.Moot
	}
	old := steps.MasterAtFault(r)
	for i := range r.Setup.Replicas {
		n := harness.BrokerNode(0, i)
		if id := r.IDOf(n); id == old || id == e.Broker {
			continue
		}
		follows := func(f event.Event) bool {
			return f.Node == n && f.Epoch >= e.Epoch && f.At >= e.At && (r.Healed == 0 || f.At < r.Healed)
		}
		if _, ok := r.Judge.First(event.Following, follows); !ok {
			return fmt.Sprintf("%s does not follow the master of epoch %d, elected at %s", n, e.Epoch, harness.Instant(e.At))
		}
	}
	return ""
}
