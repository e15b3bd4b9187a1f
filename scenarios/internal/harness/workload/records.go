package workload

import (
	"time"

	"lockstep/internal/event"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/cluster"
	"lockstep/scenarios/internal/harness/load"
	"lockstep/scenarios/internal/harness/setup"
)

// ProbeRecords reads a group's record from every controller, through post, just after each commit.
// Brokers ask only one controller, and rarely, so the linearizability check would not see a deposed
// leader's stale answer in their reads.
func ProbeRecords(r *cluster.Cluster, post *load.Postman) {
	probe := func(e event.Event) {
		r.After(time.Microsecond, func() { // a read at the instant of the commit could be ordered before it
			for _, addr := range r.Setup.ControllerAddrs() {
				h := &wire.ReplicaInfoRequest{BrokerName: e.Group, ClusterName: setup.ClusterName}
				post.Post(addr, wire.NewRequest(wire.ReqGetReplicaInfo, 0, h, nil), nil)
			}
		})
	}
	r.EachCommit(event.Elected, probe)
	r.EachCommit(event.SetAltered, probe)
}
