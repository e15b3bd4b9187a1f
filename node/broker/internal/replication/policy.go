package replication

import (
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node/broker/internal/config"
)

// policyOutdated reports whether the controllers lack this master's floor or policy.
// Every proposal carries both, so the master then proposes even an unchanged set. The
// policy of a master that is alone can wait for the first join.
func (qm *Quorum) policyOutdated() bool {
	v := qm.authority.View()
	floorDiffers := v.MinInSync > 0 && int(v.MinInSync) != qm.o.MinInSync()
	policyDue := v.PolicyWanted && len(qm.set.Committed) > 1
	leaseDiffers := len(qm.set.Committed) >= qm.authority.Floor() && v.ReplicaLease != qm.wantsReplicaLease(qm.set.Committed)
	return floorDiffers || policyDue || leaseDiffers
}

// wantsReplicaLease reports whether a set is to prolong this master's lease (P27).
func (qm *Quorum) wantsReplicaLease(set ha.IDs) bool {
	return qm.o.WriteLease == config.LeaseReplicas && qm.authority.View().Level >= feature.ReplicaLease && len(set) > 1
}
