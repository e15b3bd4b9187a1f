package steps

import (
	"time"

	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
)

// ReconnectGrace is how long a master stores awaited sends although too few members are connected to acknowledge them.
const ReconnectGrace = 2 * time.Second

// StoredUntil ends an interval in which one slave is lost at the time when its master may begin to refuse sends.
// That is only so if the group needs every replica, and the slave's connection has closed.
func StoredUntil(r *harness.Run, lost, end int64) int64 {
	left, closed := r.Judge.First(event.SlaveLeft, func(e event.Event) bool { return GroupIs(e, 0) && e.At >= lost })
	if !closed || r.Setup.Copies() < r.Setup.Replicas {
		return end
	}
	const drift = ReconnectGrace / 20
	return min(end, left.At+int64(ReconnectGrace-drift))
}
