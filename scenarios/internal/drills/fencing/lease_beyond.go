package fencing

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, leaseBeyond)

// leaseBeyond stops the clock of a master that is cut off: outside the contract of
// leases, so the overlap must be found; durability does not rest on clocks.
var leaseBeyond = &harness.Drill{
	ID: "C1-beyond", Name: "lease-beyond", Brief: "A frozen clock defeats the lease, as expected", Expect: "lease-overlap",
	Economy: harness.EarlyFaults | harness.ShortPhases,
	Story:   "The master's monotonic clock stands still while it is cut off with its clients: its lease never ends for it, and a successor becomes writable. That is outside what a lease promises, and the judges must find two writers at once. Under all-ack nothing acknowledged is lost all the same.",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.Groups, s.Replicas, s.Controllers, s.Throttle = 1, 3, 3, 0
		s.Lease, s.Wild, s.Skew = broker.LeaseRequired, true, true
		s.All, s.Min = true, harness.Pick(rnd, 1, 2)
		s.WaitForLease()
	},
	Needs: func(s *harness.Setup) string {
		if !s.All || s.Lease != broker.LeaseRequired || s.Replicas <= s.Min {
			return "a lease that its clocks can break, and a successor who may write alone: writeLease=required, allAckInSyncStateSet=true, minInSyncReplicas below the replicas"
		}
		return steps.Unless(!s.MayElectEarly() || s.SuspectAfter() == 0, "enableEarlyElection=false: an early election does not rest on the lease")
	},
	Begin: func(r *harness.Run) { r.Judge.Invariants.ExclusiveWriters = true },
	Faults: func(c *harness.Cast) []*sim.Fault {
		when := c.Between(2*time.Second, 5*time.Second)
		lasts := c.Outage(45*time.Second, 52*time.Second)
		return []*sim.Fault{
			harness.Strike(sim.ClockFreeze, when, lasts, "@master/a"),
			harness.Sever(sim.Cut, sim.Split, when, lasts, []string{"@master/a", harness.ProducerNode(0)}, []string{"@rest"}),
		}
	},
	Chaos: int64(60 * time.Second),
	Least: checker.Activity{Before: 20, After: 20},
	Assertions: []harness.Assertion{
		{Name: "successor elected", Text: "the controllers elect after the old lease has ended on their clocks", Check: func(r *harness.Run) string {
			if _, ok := steps.ElectedAfterFault(r); !ok {
				return "nobody was elected"
			}
			return ""
		}},
		{Name: "old master acknowledges nothing under all-ack", Text: "its slaves follow another, so nothing that they lack succeeds although it believes in its lease", Check: acknowledgesNothingNew},
		steps.NoLoss,
	},
}

// acknowledgesNothingNew allows the old master only records that its successor began with. The
// slaves' acknowledgements of those may be under way at the cut, and arrive when it heals.
func acknowledgesNothingNew(r *harness.Run) string {
	e, ok := r.Judge.First(event.PromotionBegun, func(e event.Event) bool { return e.Epoch > steps.EpochAtFault(r) })
	if !ok {
		return harness.Moot
	}
	for _, a := range r.Judge.AckLog {
		if a.Epoch < e.Epoch && a.Log >= e.Off {
			return fmt.Sprintf("%s acknowledged the record at %d in epoch %d at %s; epoch %d began at offset %d", a.Node, a.Log, a.Epoch, harness.Instant(a.At), e.Epoch, e.Off)
		}
	}
	return ""
}
