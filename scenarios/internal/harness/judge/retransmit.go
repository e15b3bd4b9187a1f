package judge

import (
	"time"

	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

var _ sim.LossObserver = (*Judge)(nil)

// quorum stands for the links between the controllers.
const quorum = "controllers"

// OnRetransmit notes where a lossy network, with no fault of the plan, may make a broker look dead.
// A third of the time-out can: the heartbeat before was an interval earlier, and delays add up.
func (j *Judge) OnRetransmit(from, to string, wait time.Duration) {
	node, enough := from, j.setup.HeartbeatTimeout/3
	switch {
	case setup.IsBroker(from) && setup.IsController(to):
	case setup.IsController(from) && setup.IsBroker(to):
		registering := j.now()-j.truth.wellFrom[to] < settled
		if node = to; j.setup.Lease == broker.LeaseOff && !j.setup.All && !registering { // such a master needs no answers
			enough += 2 * j.setup.HeartbeatTimeout
		}
	case setup.IsController(from) && setup.IsController(to):
		node = quorum
	default:
		return
	}
	if wait >= enough {
		j.truth.heldUntil[node] = max(j.truth.heldUntil[node], j.now()+int64(wait))
	}
}

// Held reports whether lost packets have kept a broker from a controller at some time since an instant.
func (t *Truth) Held(node string, since int64) bool {
	until, held := t.heldUntil[node]
	return held && until >= since
}
