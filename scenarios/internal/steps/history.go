package steps

import (
	"slices"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// ElectedAfterFault is the first election of group a after the first fault.
func ElectedAfterFault(r *harness.Run) (event.Event, bool) {
	return r.Judge.First(event.Elected, func(e event.Event) bool {
		return e.Group == harness.GroupName(0) && r.Judge.FirstFault > 0 && e.At >= r.Judge.FirstFault
	})
}

// FirstDown is the first broker that a fault took down, "" when none did.
func FirstDown(r *harness.Run) string {
	for _, l := range r.Judge.Lives {
		if l.Phase == sim.Down && l.Code == -1 && harness.IsBroker(l.Node) {
			return l.Node
		}
	}
	return ""
}

// FirstSetOf is when the epoch's committed set first had n members; 0 never.
func FirstSetOf(r *harness.Run, epoch ha.MasterEpoch, n int) int64 {
	e, ok := r.Judge.First(event.SetAltered, func(e event.Event) bool {
		return e.Group == harness.GroupName(0) && e.Epoch == epoch && len(e.Set) >= n
	})
	if !ok {
		return 0
	}
	return e.At
}

// MasterAtFault is group a's master when the first fault fired.
func MasterAtFault(r *harness.Run) (id ha.BrokerID) {
	for i := range r.Judge.Roles {
		if c := &r.Judge.Roles[i]; c.Group == harness.GroupName(0) && int64(c.At*1e9) <= r.Judge.FirstFault {
			id = ha.BrokerID(c.Master)
		}
	}
	return id
}

// EpochAtFault is group a's epoch when the first fault fired.
func EpochAtFault(r *harness.Run) ha.MasterEpoch {
	epoch := ha.MasterEpoch(0)
	for i := range r.Judge.Roles {
		c := &r.Judge.Roles[i]
		if c.Group == harness.GroupName(0) && int64(c.At*1e9) <= r.Judge.FirstFault {
			epoch = ha.MasterEpoch(c.Epoch)
		}
	}
	return epoch
}

// Shrunk is the first smaller set of group a committed after the first fault.
func Shrunk(r *harness.Run) (event.Event, bool) {
	size := 1 << 30
	for i := range r.Judge.Roles {
		c := &r.Judge.Roles[i]
		if c.Group == harness.GroupName(0) && int64(c.At*1e9) < r.Judge.FirstFault {
			size = len(harness.ParseSet(c.Set))
		}
	}
	return r.Judge.First(event.SetAltered, func(e event.Event) bool {
		return e.Group == harness.GroupName(0) && e.At >= r.Judge.FirstFault && len(e.Set) < size
	})
}

// AcksBetween counts SEND_OK of a group emitted in [from, to].
func AcksBetween(r *harness.Run, group string, from, to int64) int {
	n := 0
	for i := range r.Judge.AckLog {
		a := &r.Judge.AckLog[i]
		if a.Group == group && a.At >= from && a.At <= to {
			n++
		}
	}
	return n
}

// OfBroker matches events about a broker of group a.
func OfBroker(id ha.BrokerID) func(e event.Event) bool {
	return func(e event.Event) bool { return e.Group == harness.GroupName(0) && e.Broker == id }
}

// SetWith matches events of group a whose set names the broker.
func SetWith(id ha.BrokerID) func(e event.Event) bool {
	return func(e event.Event) bool { return GroupIs(e, 0) && e.Set.Has(id) }
}

// GroupIs reports whether an event of a controller or a broker concerns group g.
func GroupIs(e event.Event, g int) bool {
	if e.Group != "" {
		return e.Group == harness.GroupName(g)
	}
	return harness.IsBroker(e.Node) && harness.GroupOf(e.Node) == harness.GroupName(g)
}

// ElectionAfter is the first election of group a from then on.
func ElectionAfter(r *harness.Run, from int64) (event.Event, bool) {
	return r.Judge.First(event.Elected, func(e event.Event) bool { return e.Group == harness.GroupName(0) && e.At >= from })
}

// AcknowledgedIn reports whether a send was acknowledged in an epoch of group a.
func AcknowledgedIn(r *harness.Run, epoch ha.MasterEpoch) bool {
	return slices.ContainsFunc(r.Judge.AckLog, func(a harness.AckSeen) bool { return a.Group == harness.GroupName(0) && a.Epoch == epoch })
}
