package dledger

import (
	"fmt"

	"go.etcd.io/raft/v3/tracker"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

// ServeSwitch begins a hand-over and answers with the successor and the term that ends.
func (m *Member) ServeSwitch(_ node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.ReplicaAction
	if err := f.Header(&h); err != nil || h.BrokerName != m.o.BrokerName {
		m.env.Reject(s, f, wire.CodeInvalidRequest, "the request must name this broker's group, "+m.o.BrokerName)
		return
	}
	to, why := m.switchTarget(h.BrokerID)
	if why != "" {
		m.env.Reject(s, f, wire.CodeElectMasterFailed, why)
		return
	}
	if to != m.id {
		m.beginHandover(m.peers.byID(to))
	}
	m.env.ReplyOK(s, f, wire.ElectMasterResponse{MasterBrokerID: to, MasterEpoch: m.role.Epoch()})
}

// switchTarget checks or chooses the successor, or says why the master must stay.
func (m *Member) switchTarget(want ha.BrokerID) (to ha.BrokerID, why string) {
	switch {
	case !m.Leads(m.env.Now.Mono) || m.handover.to != nil:
		return 0, "this broker does not lead its group, or hands over already: ask again"
	case want == m.id:
		return want, ""
	case m.preferred == m.id:
		return 0, "the master is the group's preferredLeaderId and would take over again: change that key, or stop it with SIGTERM"
	}
	to = ha.BrokerID(m.raft.Transferee(func(id uint64, _ tracker.Progress) bool {
		p := m.peers.byID(ha.BrokerID(id))
		wanted := want <= 0 || p.ID == want
		return wanted && p.inSync && p.reachable() && p.status.fitness == fit
	}))
	if to == 0 {
		return 0, fmt.Sprintf("the successor must be a healthy follower that is in sync; in sync are %v, and broker %d leads", m.InSync(), m.id)
	}
	return to, ""
}
