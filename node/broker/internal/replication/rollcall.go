package replication

import (
	"time"

	"lockstep/node"
	"lockstep/node/internal/syncset"
)

// A slave that joins may be the replacement of another one. Under a count policy an election
// waits for a share of all members, so the set must not name both (P21). A master cannot tell who
// replaces whom, but a slave that answers after the join has begun was not replaced by it.

// rollCallPatience is how long a join waits for the answers. Slaves answer at once, whatever their disks do.
const rollCallPatience = time.Second

// callsRoll reports whether the policy needs that answer.
func (qm *Quorum) callsRoll() bool { return qm.env.Policy.Stated() >= 2 }

// rollCall says who has not answered since the newest join began. It is empty if no new id joins.
func (qm *Quorum) rollCall() (call syncset.RollCall) {
	var began node.Time
	for _, r := range qm.master.replicas {
		if r.joining.passed && !qm.set.Committed.Has(r.self.Broker) {
			began = max(began, r.joining.since)
		}
	}
	if began == 0 || !qm.callsRoll() {
		return call
	}
	for _, id := range qm.set.Committed.Without(qm.store.BrokerID()) {
		if qm.master.transferring(id) == nil {
			call.Absent = call.Absent.With(id)
		}
	}
	for _, r := range qm.master.replicas {
		switch {
		case r.phase != replicaStarted || !r.pace.stamped || r.pace.seen >= began:
		case qm.env.Now.Mono >= began.Add(rollCallPatience):
			call.Absent = call.Absent.With(r.self.Broker)
		default:
			call.Awaited = call.Awaited.With(r.self.Broker)
		}
	}
	return call
}
