package dledger

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

// InSync lists the master and the followers that keep up with it; nil on a follower.
func (m *Member) InSync() ha.IDs {
	if !m.role.Serving() {
		return nil
	}
	ids := ha.IDs{m.id}
	for _, p := range m.peers.all {
		if p.inSync {
			ids = ids.With(p.ID)
		}
	}
	return ids
}

// MaxLag is how many bytes the slowest connected follower lacks.
func (m *Member) MaxLag() (lag int64) {
	for _, p := range m.peers.all {
		if m.role.Serving() && p.reachable() {
			lag = max(lag, int64(m.log.End()-m.replicator.acknowledged(p)))
		}
	}
	return lag
}

// MaxLagTime is for how long the slowest connected follower has been behind.
func (m *Member) MaxLagTime() (lag time.Duration) {
	for _, p := range m.peers.all {
		if m.role.Serving() && p.reachable() && p.match < p.goal {
			lag = max(lag, m.env.Now.Mono.Sub(max(p.goalSet, m.replicator.electedAt)))
		}
	}
	return lag
}

// ServeHAStatus answers code 907.
func (m *Member) ServeHAStatus(_ node.Now, s node.SessionID, f *wire.Frame) {
	st := wire.HARuntimeInfo{Master: m.role.Serving(), MasterCommitLogMaxOffset: m.log.End(), InSyncSlaveNums: int32(max(len(m.InSync())-1, 0)), Connections: []wire.HAConnectionInfo{}}
	for _, p := range m.peers.all {
		if end := m.replicator.acknowledged(p); st.Master && p.reachable() {
			st.Connections = append(st.Connections, wire.HAConnectionInfo{Addr: p.Addr, SlaveAckOffset: end, Diff: int64(m.log.End() - end), InSync: p.inSync, TransferFromWhere: end})
		}
	}
	if p := m.peers.byID(m.leader); p != nil {
		st.Client = wire.HAClientInfo{MasterAddr: p.Addr, MaxOffset: m.log.End(), MasterFlushOffset: m.log.Confirm(), Activated: p.reachable()}
	}
	m.env.ReplyBody(s, f, st)
}

// ServeEpochs answers with the terms in the log.
func (m *Member) ServeEpochs(_ node.Now, s node.SessionID, f *wire.Frame) {
	c := wire.NewEpochCache(m.log.Epochs(), m.log.End())
	c.BrokerID, c.BrokerName, c.ClusterName = m.id, m.o.BrokerName, m.o.BrokerClusterName
	m.env.ReplyBody(s, f, c)
}
