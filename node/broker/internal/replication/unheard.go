package replication

import (
	"slices"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

// unheard are slaves that the controllers do not hear, although they may still replicate.
// Every set that names one is refused, so it would block the changes for all others.
type unheard struct {
	ids   ha.IDs
	until node.Time // they are proposed again from then on
}

func (u *unheard) add(now node.Time, id ha.BrokerID) {
	if now >= u.until {
		u.ids = nil
	}
	u.ids, u.until = u.ids.With(id), now.Add(2*refusedProposalPause)
}

// leaveOut removes them from a proposal, as long as least members remain.
func (u *unheard) leaveOut(now node.Time, set ha.IDs, members wire.Members, least int) (ha.IDs, wire.Members) {
	for _, id := range u.ids {
		if now < u.until && len(set) > least {
			set = set.Without(id)
			members = slices.DeleteFunc(members, func(m ha.Incarnation) bool { return m.Broker == id })
		}
	}
	return set, members
}
