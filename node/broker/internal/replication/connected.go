package replication

import (
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/ack"
)

// A closed connection does not shrink the set below its floor at once, or a short reset would empty it (P6).
// Sends that are stored meanwhile can only time out, and stock clients report that as a success. So a master
// refuses them once too few members have been connected for reconnectGrace without a break.

// reconnectGrace is the time that slaves have to reconnect, or to reach a new master, at the cost of no refusal.
const reconnectGrace = 2 * time.Second

// attendance follows whether enough members are connected to acknowledge a send. Each epoch begins with the zero value.
type attendance struct {
	// shortSince is when they became too few, or 0 while there are enough.
	shortSince node.Time
	// wasEnough ends the start of an epoch. Until then every slave counts, because all have yet to join the set.
	wasEnough bool
}

// connected counts the master with the connected members, and with all connected slaves that could become members.
// A member counts by its id, so a restarted one need not wait for the controllers.
func (qm *Quorum) connected() (members, candidates int) {
	members, candidates = 1, 1
	for _, r := range qm.master.replicas {
		if r.phase < replicaWelcomed || r.learner {
			continue
		}
		candidates++
		if r.joining.active || qm.Awaits(r.self.Broker) {
			members++
		}
	}
	return members, candidates
}

func (qm *Quorum) settleAttendance() {
	a := &qm.set.attendance
	members, candidates := qm.connected()
	needed := qm.Needed() // the smallest set that could acknowledge
	a.wasEnough = a.wasEnough || members >= needed
	switch {
	case members >= needed, !a.wasEnough && candidates >= needed, qm.env.Policy.Kind == ack.LocalDurable:
		a.shortSince = 0
	case a.shortSince == 0:
		a.shortSince = qm.env.Now.Mono
	}
}

// Unprovable implements replog.Awaiter. It is false in classic mode, whose set follows the connections at once.
func (qm *Quorum) Unprovable(now node.Now) bool {
	since := qm.set.attendance.shortSince
	return since != 0 && now.Mono >= since.Add(reconnectGrace)
}
