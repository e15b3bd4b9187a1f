package group

import (
	"lockstep/internal/ha"
	"lockstep/node/wire"
)

// Report is what a broker says of its own log: wire.ReplicaReport as it stands in
// commands.
type Report struct {
	Store     ha.StoreID
	Boot      ha.Boot
	Nonce     uint64
	Claim     ha.Claim
	Class     ha.AckClass
	Ready     wire.Readiness
	Learner   bool
	LastEpoch ha.MasterEpoch
	End       ha.LogOffset // durable end
	Highest   ha.MasterEpoch
	MinInSync int32
	Replicas  int32
}

// ReportOf converts a report from the wire.
func ReportOf(r *wire.ReplicaReport) Report {
	return Report{
		Store: r.Store, Boot: r.Boot, Nonce: r.Nonce, Claim: r.Claim, Class: r.Class, Ready: r.Ready, Learner: r.Learner,
		LastEpoch: r.LastEpoch, End: r.Durable, Highest: r.HighestEpoch, MinInSync: r.MinInSync, Replicas: r.TotalReplicas,
	}
}

// PriorityOf reads an election priority: 0 is one that was not given, which is
// RocketMQ's default, the last.
func PriorityOf(p int32) int32 {
	if p == 0 {
		return 1<<31 - 1
	}
	return p
}
