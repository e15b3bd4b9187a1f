package harness

import (
	"time"

	"lockstep/internal/event"
	"lockstep/node/wire"
)

// ProbeRecords has the postman read a group's record from every controller just after each
// commit. Brokers ask only one controller, and rarely, so porcupine would not see a deposed
// leader's stale answer in their reads.
func (r *Run) ProbeRecords() {
	probe := func(e event.Event) {
		r.After(time.Microsecond, func() { // a read at the instant of the commit could be ordered before it
			for _, addr := range r.Setup.controllerAddrs() {
				r.Post.Post(addr, wire.NewRequest(wire.ReqGetReplicaInfo, 0, &wire.ReplicaInfoRequest{BrokerName: e.Group, ClusterName: ClusterName}, nil), nil)
			}
		})
	}
	r.eachCommit(event.Elected, probe)
	r.eachCommit(event.SetAltered, probe)
}

// eachCommit is Each for the first controller that applies a command.
func (r *Run) eachCommit(kind event.Kind, do func(e event.Event)) {
	seen := map[string]bool{}
	r.Each(kind, func(e event.Event) bool {
		text := e.String()
		first := !seen[text]
		seen[text] = true
		return first
	}, do)
}
