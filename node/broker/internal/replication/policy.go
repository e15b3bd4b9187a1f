package replication

import (
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node/broker/internal/ack"
	"lockstep/node/broker/internal/config"
)

// policyOutdated reports whether the controllers lack this master's floor or policy.
// Every proposal carries both, so the master then proposes even an unchanged set. The
// policy of a master that is alone can wait for the first join.
func (qm *Quorum) policyOutdated() bool {
	v := qm.authority.View()
	return v.MinInSync > 0 && int(v.MinInSync) != qm.o.MinInSync() || v.PolicyWanted && len(qm.set.committed) > 1 ||
		len(qm.set.committed) >= qm.authority.Floor() && v.ReplicaLease != qm.wantsReplicaLease(qm.set.committed)
}

// wantsReplicaLease reports whether a set is to prolong this master's lease (P27).
func (qm *Quorum) wantsReplicaLease(set ha.IDs) bool {
	return qm.o.WriteLease == config.LeaseReplicas && qm.authority.View().Level >= feature.ReplicaLease && len(set) > 1
}

// keepsCopies reports whether a set may be proposed under a count policy: it must hold
// every acknowledged record count times, or on all its members. Elections rely on that
// (P21). A member that holds a proposal up either catches up or is dropped for lagging.
func (qm *Quorum) keepsCopies(set ha.IDs) bool {
	if qm.env.Policy.Kind != ack.ReplicaCount {
		return true
	}
	copies := 1 // the master's
	for _, r := range qm.master.replicas {
		member := r.phase == replicaStarted && (r.proven || r.joining.passed) && set.Has(r.self.Broker)
		if member && r.acked >= qm.waiters.acknowledged {
			copies++
		}
	}
	return copies >= min(qm.env.Policy.Count, len(set))
}
