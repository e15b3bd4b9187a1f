package core

import (
	"strings"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/dledger"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/storage"
)

// dledgerMode replicates the log with Raft among the brokers of the group.
type dledgerMode struct {
	b      *broker
	member dledger.Member
}

func (m *dledgerMode) connect() wiring {
	b, r := m.b, &m.member
	// Raft is only safe if acknowledged entries are synced.
	b.o.FlushDiskType, b.o.AckClass = config.SyncFlush, ha.ClassDurable
	r.Connect(&b.o, &b.env, &b.role, &b.log, &b.store, dledger.Services{
		Routes: &b.routes, Metadata: &b.metadata, Consumers: b.consumers(), Producers: b.producers(), SendQueue: sendRouter{b}, Forks: &b.repair,
	})
	return wiring{admitter: r, awaiter: r, authority: r, link: r, master: r, follower: r, raftTerm: r.Term}
}

// listeners binds the port of dLegerPeers, on the remoting listener's host if that is set.
func (m *dledgerMode) listeners() []node.Listener {
	o := &m.b.o
	addr := o.DLedgerMember(o.DLegerSelfID).Addr
	if i := strings.LastIndexByte(o.Listen, ':'); i >= 0 {
		addr = o.Listen[:i] + addr[strings.LastIndexByte(addr, ':'):]
	}
	return []node.Listener{{Link: wire.Raft, Addr: addr}}
}

func (m *dledgerMode) handlers() []handler {
	return []handler{
		{wire.ReqGetHAStatus, "replication status", byAny, acl.Cluster(acl.Get), m.member.ServeHAStatus, nil},
		{wire.ReqSwitchMaster, "move the master (DLedger mode)", byMaster, acl.Cluster(acl.Update), m.member.ServeSwitch, nil},
		{wire.ReqGetEpochCache, "epoch list", byAny, acl.Cluster(acl.Get), m.member.ServeEpochs, nil},
	}
}

func (m *dledgerMode) status() modeStatus {
	r := &m.member
	return modeStatus{set: r.InSync(), writable: r.Writable(), sessions: r.Reachable(), lagBytes: r.MaxLag(), lagTime: r.MaxLagTime()}
}

func (m *dledgerMode) open(r storage.Recovered) error               { return m.member.Open(r.Raft) }
func (m *dledgerMode) sessionUp(s node.SessionID, _ node.Peer) bool { return m.member.SessionUp(s) }
func (m *dledgerMode) receive(s node.SessionID, f *wire.Frame)      { m.member.Receive(s, f) }
func (m *dledgerMode) sessionDown(s node.SessionID, reason string)  { m.member.SessionDown(s, reason) }
func (m *dledgerMode) diskDone(r *storage.Result)                   { m.member.DiskDone(r) }
func (m *dledgerMode) stop()                                        { m.member.BeginStop() }
func (m *dledgerMode) sendStored()                                  { m.member.ProposeIfFull() }
func (m *dledgerMode) settleAuthority()                             { m.member.Settle() }
func (m *dledgerMode) settleBatch()                                 { m.member.Propose() }
func (m *dledgerMode) settleReplication()                           { m.member.SettleFetch() }
func (m *dledgerMode) settleUplinks()                               {}
func (m *dledgerMode) settleOutcome()                               { m.member.SettleOutcome() }
func (m *dledgerMode) deadline() node.Time                          { return m.member.Deadline() }
func (m *dledgerMode) uplinksDue() node.Time                        { return node.Never }
func (m *dledgerMode) conditions() []node.Condition                 { return m.member.Conditions() }
func (m *dledgerMode) hasWritableSuccessor() bool                   { return m.member.OthersAreMajority() }
func (m *dledgerMode) handingOver() bool                            { return m.member.HandingOver() }
func (m *dledgerMode) gaveWay() bool                                { return m.member.GaveWay() }
