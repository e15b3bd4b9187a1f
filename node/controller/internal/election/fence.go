package election

import (
	"fmt"
	"slices"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/controller/internal/config"
	"lockstep/node/controller/internal/group"
	"lockstep/node/wire"
)

// Under writeLease=replicas, time alone does not end a lease (P27). An election that does not
// end the confirmations by its winner first orders the members to withhold theirs, and then
// waits for the length of a lease.

// fence is one such order.
type fence struct {
	order  uint64                    // names it among those of all leaders; 0 none
	at     node.Time                 // when it was given
	obeyed map[ha.BrokerID]node.Time // since when
}

// orderFor is the order that a broker has to obey, or 0. An election ends the fence, but a broker goes
// on obeying until it has a role in the new epoch. It would confirm the replaced master again.
func (f *fence) orderFor(rec *group.Record, h *wire.BrokerHeartbeat) uint64 {
	if f.order == 0 && h.Epoch < rec.Epoch {
		return h.Withheld
	}
	return f.order
}

// setKnown reports whether the record has the set that the master uses.
func setKnown(rec *group.Record) bool { return rec.Elected() && !rec.Doubted }

// mayProlong reports whether a set may prolong the lease of the group's master.
func (el *Elections) mayProlong(rec *group.Record, w *watch) bool {
	switch {
	case w.gaveUp(rec), !rec.Elected() && rec.Highest == 0:
		return false
	case setKnown(rec):
		return rec.ReplicaLease
	}
	for i := range rec.Members {
		if o := el.brokers.RegisteredLife(rec.Key, &rec.Members[i]); o != nil && o.Reach.ReplicaLease {
			return true
		}
	}
	return rec.ReplicaLease || el.o.LeaseOf(rec.Group) == config.LeaseReplicas
}

// orderFence tells the members to withhold their confirmations, if those may prolong a lease.
func (el *Elections) orderFence(now node.Time, rec *group.Record, w *watch) {
	if w.fence.order == 0 && el.mayProlong(rec, w) {
		el.lead.grants++
		w.fence = fence{order: el.lead.term<<32 + el.lead.grants, at: now, obeyed: map[ha.BrokerID]node.Time{}}
	}
}

// mustObey is how many replicas must obey a fence. Every confirmation needs each member of a known
// set. An unknown set that confirms has at least two members, and reaches the floor.
func mustObey(rec *group.Record) int {
	if setKnown(rec) {
		return 1
	}
	return max(rec.Replicas()-int(max(rec.MinInSync, 2))+1, 1)
}

// fenceHolds notes who obeys the order, and returns when enough will have done so for the length of a
// lease. That is Never while too few obey.
func (el *Elections) fenceHolds(now node.Time, rec *group.Record, f *fence) node.Time {
	if f.order == 0 {
		return node.Never
	}
	var times []node.Time
	for i := range rec.Members {
		m := &rec.Members[i]
		o := el.brokers.RegisteredLife(rec.Key, m)
		// A broker that announces no interval is of a release that never confirms.
		obeys := o != nil && (o.Reach.IntervalMillis == 0 || o.Reach.Withheld == f.order)
		// The old master needs no confirmation of it, so its obedience fences nothing.
		outsider := setKnown(rec) && !rec.History().Has(m.ID)
		if !obeys || outsider {
			delete(f.obeyed, m.ID)
			continue
		}
		if _, known := f.obeyed[m.ID]; !known {
			f.obeyed[m.ID] = now
		}
		times = append(times, f.obeyed[m.ID])
	}
	if len(times) < mustObey(rec) {
		return node.Never
	}
	slices.Sort(times)
	return times[mustObey(rec)-1].Add(el.o.LeaseDuration)
}

// fenceUnderWay reports whether the order is new, or enough replicas obey it, so that only time is needed.
func (el *Elections) fenceUnderWay(now node.Time, rec *group.Record, f *fence) bool {
	return now < f.at.Add(reportBeats*el.o.BrokerHeartbeatInterval) || len(f.obeyed) >= mustObey(rec)
}

// fencedMembers are the members that a ballot names as confirming no master.
func (w *watch) fencedMembers(rec *group.Record, a attempt) ha.IDs {
	if w.gaveUp(rec) {
		return ha.NewIDs(rec.Master)
	}
	return slices.DeleteFunc(rec.History(), func(id ha.BrokerID) bool {
		_, obeys := w.fence.obeyed[id]
		return !obeys && !a.off
	})
}

func (el *Elections) explainFence(rec *group.Record) string {
	const remedy = "if the old master is stopped for good, lockstep admin elect --fenced elects without that"
	if setKnown(rec) {
		return fmt.Sprintf("the set may prolong the old master's lease: one of %v must be fenced for %v; %s", rec.History(), el.o.LeaseDuration, remedy)
	}
	return fmt.Sprintf("a set that the controllers have lost may prolong a lease: %d replicas must be fenced for %v; %s", mustObey(rec), el.o.LeaseDuration, remedy)
}
