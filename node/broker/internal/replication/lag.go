package replication

import (
	"cmp"
	"time"
)

// MaxLagTime is the longest time since a connected slave that is behind last had the whole log.
// For a slave that never had it, the time counts from its handshake.
func (ms *Master) MaxLagTime() (lag time.Duration) {
	for _, r := range ms.replicas {
		if r.phase == replicaStarted && r.acked < ms.log.End() {
			lag = max(lag, ms.env.Now.Mono.Sub(cmp.Or(r.progress.caughtUp, r.progress.markAt)))
		}
	}
	return lag
}
