package consume

import "lockstep/node"

// ProducerSession returns the connection of a producer in a group. Successive turns choose
// its members in rotation.
func (cs *Service) ProducerSession(group string, turn uint64) (node.SessionID, bool) {
	g := cs.clients.producers[group]
	if g == nil || len(g.members) == 0 {
		return 0, false
	}
	return g.members[turn%uint64(len(g.members))].session, true
}
