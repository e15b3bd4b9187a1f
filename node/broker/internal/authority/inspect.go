package authority

import "lockstep/node/broker/internal/env"

// Snapshot is a copy of the state of the authority and its controller link, for tests.
type Snapshot struct {
	Promotable, HandsOver bool
	Registered            bool
	RegisteredDetail      string // as in the readiness conditions
	Heartbeats            uint64 // sent by this process
	Controllers           []env.Uplink
}

// Inspect returns a snapshot.
func (au *Authority) Inspect() Snapshot {
	g := &au.link.reg
	s := Snapshot{Promotable: au.promotable(), HandsOver: au.HandsOver(),
		Registered: g.registered, RegisteredDetail: au.registeredDetail(), Heartbeats: g.sequence}
	for _, c := range g.conns {
		s.Controllers = append(s.Controllers, c.Uplink)
	}
	return s
}
