package position

import (
	"time"

	"lockstep/node"
)

// The pulls of the Go client tell nothing about their filter. Until its heartbeat, package members serves them with the
// group's only filter (Q10). That is right for a member that has reconnected, and wrong for the first member of a deployment
// with a new filter. Only the latter has just asked for its offsets, and its heartbeat is on its way. So its pulls wait.

// newcomerPatience covers a heartbeat that first waits for a dead broker, which the Go client gives 3 s.
const newcomerPatience = 4 * time.Second

// noteNewcomer follows an offset query whose member is unknown.
func (t *Tracker) noteNewcomer(s node.SessionID) { t.newcomers[s] = t.now().Add(newcomerPatience) }

// awaitsHeartbeat reports a pull that may be the first of a new filter.
func (t *Tracker) awaitsHeartbeat(p *Pull, a *Arrival) bool {
	return a.GoClient && !a.OwnSubscription && !p.OfMember && t.now() < t.newcomers[p.Session]
}
