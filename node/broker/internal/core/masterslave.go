package core

import (
	"cmp"

	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/replication"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/storage"
)

// masterSlave is the part of a mode in which a master streams its log to slaves.
type masterSlave struct{ b *broker }

// connectTo wires the parts of replication to whoever decides the role.
func (m masterSlave) connectTo(auth replication.Authority) wiring {
	b := m.b
	b.authority.Connect(&b.o, &b.env, &b.role, &b.log, &b.store, &b.link, &b.master, &b.quorum, &b.slave, &b.routes, &b.metadata)
	b.authority.ConnectSendQueue(sendRouter{b})
	b.link.Connect(&b.o, &b.env, &b.role, &b.log, &b.store, &b.authority, &b.quorum)
	b.master.Connect(&b.o, &b.env, &b.role, &b.log, &b.store, auth, &b.link, &b.quorum, &b.slave, &b.repair)
	b.quorum.Connect(&b.o, &b.env, &b.role, &b.log, &b.store, auth, &b.link, &b.master, b.producers())
	b.slave.Connect(&b.o, &b.env, &b.role, &b.log, &b.store, auth, &b.link, &b.master)
	return wiring{admitter: &b.authority, awaiter: &b.quorum, authority: &b.authority, link: &b.link, master: &b.master, follower: &b.slave}
}

func (m masterSlave) listeners() []node.Listener {
	return []node.Listener{{Link: wire.Replication, Addr: cmp.Or(m.b.o.HAListen, m.b.o.HAAddress)}}
}

func (m masterSlave) handlers() []handler {
	return []handler{
		{wire.ReqExchangeHAInfo, "replication address", byAny, acl.Node, m.b.master.ServeExchange, nil},
		{wire.ReqGetHAStatus, "replication status", byAny, acl.Cluster(acl.Get), m.b.master.ServeHAStatus, nil},
		{wire.ReqSwitchMaster, "move the master (DLedger mode)", byMaster, acl.Cluster(acl.Update), m.refuseSwitch, nil},
		{wire.ReqGetEpochCache, "epoch list", byAny, acl.Cluster(acl.Get), m.b.master.ServeEpochs, nil},
	}
}

func (m masterSlave) sessionUp(s node.SessionID, p node.Peer) bool {
	switch kind := m.b.env.KindOf(s); {
	case s&node.Dialled == 0:
		m.b.master.ReplicaUp(s, p.Addr)
	case kind == env.SessionMasterAsk:
		m.b.slave.AskUp()
	case kind == env.SessionUpstream:
		m.b.slave.UpstreamUp()
	default:
		return false
	}
	return true
}

func (m masterSlave) receive(s node.SessionID, f *wire.Frame) {
	switch b := m.b; {
	case f.Link == wire.Replication && f.Replica != nil:
		if !b.master.SlaveFrame(s, f) && s == b.slave.Session() {
			b.slave.UpstreamFrame(f)
		}
	case f.Link == wire.Remoting && b.env.KindOf(s) == env.SessionMasterAsk:
		b.slave.AskAnswer(f)
	}
}

func (m masterSlave) sessionDown(s node.SessionID, reason string) {
	switch m.b.env.KindOf(s) {
	case env.SessionReplica:
		m.b.master.ReplicaDown(s, reason)
	case env.SessionUpstream, env.SessionMasterAsk:
		m.b.slave.UpstreamDown(s, reason)
	}
}

func (m masterSlave) diskDone(r *storage.Result) {
	if env.OwnerOf(r) == env.OwnerCatchup {
		m.b.master.CatchupDone(r)
	} else {
		m.b.authority.StopDone(r)
	}
}

// settleStall keeps a master that was paused from blaming its slaves (P15).
func (m masterSlave) settleStall() {
	b, now := m.b, m.b.env.Now
	switch gap := now.Mono.Sub(b.lastSettle); {
	case !b.role.Serving() || b.lastSettle == 0:
	case gap > b.o.HAMaxTimeSlaveNotCatchup/2:
		b.master.SettleStall()
	case b.o.HASuspectSlave > 0 && gap > b.o.HASuspectSlave/3:
		b.master.ExcuseSlaves()
	}
	b.lastSettle = now.Mono
}

func (masterSlave) sendStored() {}

func (m masterSlave) settleBatch() { m.b.master.SettleBatch() }

func (m masterSlave) settleReplication() {
	m.b.master.SettleTransfers()
	if m.b.role.Following() {
		m.b.slave.Settle()
	}
}

func (m masterSlave) settleOutcome() {
	m.b.authority.SettleWritable()
	m.b.authority.SettleLeaving()
}

func (m masterSlave) deadline() node.Time {
	d := min(m.b.authority.Deadline(), m.b.master.Deadline())
	if m.b.role.Following() {
		d = min(d, m.b.slave.Deadline())
	}
	return d
}

func (m masterSlave) status() modeStatus {
	b := m.b
	return modeStatus{set: b.quorum.Members(), setEpoch: b.quorum.SetEpoch(), writable: b.authority.Unwritable(b.env.Now.Mono) == nil,
		sessions: b.master.Sessions(), lagBytes: b.master.MaxLag(), lagTime: b.master.MaxLagTime()}
}

func (m masterSlave) hasWritableSuccessor() bool {
	return m.b.o.Mode == config.ModeController && m.b.quorum.Followers() >= m.b.quorum.Needed()
}

func (m masterSlave) handingOver() bool { return m.b.authority.Switching() }

func (m masterSlave) gaveWay() bool {
	return m.b.o.Mode == config.ModeClassic || m.b.authority.HandsOver()
}
