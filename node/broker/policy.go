package broker

import "lockstep/internal/ha"

// stated is the policy as the controllers store it.
func (p AckPolicy) stated() ha.AckPolicy {
	switch p.Kind {
	case AllInSyncSet:
		return ha.AckAll
	case ReplicaCount:
		return ha.AckPolicy(p.Count)
	}
	return 1
}

// policyOutdated reports whether the controllers lack this master's floor or policy.
// Every proposal carries both, so the master then proposes even an unchanged set. The
// policy of a master that is alone can wait for the first join.
func (b *Broker) policyOutdated() bool {
	v := &b.view
	return v.minInSync > 0 && int(v.minInSync) != b.o.MinInSync() || v.policyWanted && len(b.set.committed) > 1
}

// keepsCopies reports whether a set may be proposed under a count policy: it must hold
// every acknowledged record count times, or on all its members. Elections rely on that
// (P21). A member that holds a proposal up either catches up or is dropped for lagging.
func (b *Broker) keepsCopies(set ha.IDs) bool {
	if b.policy.Kind != ReplicaCount {
		return true
	}
	copies := 1 // the master's
	for _, r := range b.replicas {
		member := r.phase == replicaStarted && (r.proven || r.joining.passed) && set.Has(r.self.Broker)
		if member && r.acked >= b.waiters.acknowledged {
			copies++
		}
	}
	return copies >= min(b.policy.Count, len(set))
}
