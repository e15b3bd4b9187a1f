package model

import (
	"slices"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// stream is one end of a replication connection, as its frames show it. DLedger mode has none.
type stream struct {
	session node.SessionID
	started bool // the slave has said where the transfer begins

	// At a master.
	slave       ha.Incarnation
	learner     bool
	acked, sent ha.LogOffset

	// At a slave: the master's confirm offset.
	confirm ha.LogOffset
}

func (s stream) atSlave() bool { return s.session&node.Dialled != 0 }

// seeReplication follows a frame that a broker gets or sends.
func (b *brokerState) seeReplication(session node.SessionID, f *wire.Frame) {
	h := f.Replica
	if h.Kind == wire.ReplicaHello {
		b.streams = append(b.streams, stream{session: session, slave: h.Self, learner: h.Learner})
		return
	}
	for i := len(b.streams) - 1; i >= 0; i-- {
		s := &b.streams[i]
		if s.session != session {
			continue
		}
		switch h.Kind {
		case wire.ReplicaStart:
			s.started, s.acked, s.sent = true, h.Offset, h.Offset
		case wire.ReplicaWelcome, wire.ReplicaAppend:
			s.confirm, s.sent = max(s.confirm, h.Confirm), h.Offset+ha.LogOffset(len(f.Body))
		case wire.ReplicaAck:
			s.acked = max(s.acked, h.Offset)
		}
		return
	}
}

// noteStreams keeps the open streams as a request for a report has found them.
func noteStreams(x *Exchange) {
	x.streamsThen = slices.DeleteFunc(slices.Clone(x.broker.streams), func(s stream) bool { return !x.connected(x.name, s.session) })
	x.streamsBefore, x.alteringThen = len(x.broker.streams), x.broker.advice.altering
}

// transfer is a stream during an exchange.
type transfer struct {
	stream
	runs Fact
	// A master counts what it is about to send as sent, and a slave may not have looked at its newest frame.
	acks, sends, confirms Span
}

// maySend is how far a master can have sent its log. After a fault, its slave may have closed the connection, and no
// observer sees what the master still writes to that.
func (t transfer) maySend(end ha.LogOffset, calm bool) Span {
	if calm {
		return t.sends
	}
	return Span{t.sends.Least, max(t.sends.Most, int64(end))}
}

// transfers lists the streams that may have been open during the exchange, of a master or of a slave.
func (x *Exchange) transfers(atSlave bool) (all []transfer) {
	for i, now := range x.broker.streams {
		then := stream{}
		if at := slices.IndexFunc(x.streamsThen, func(s stream) bool { return s.session == now.session }); at >= 0 {
			then = x.streamsThen[at]
		} else if i < x.streamsBefore {
			continue
		}
		if now.atSlave() == atSlave {
			// A broker that was held up may have given the stream up in the very step of the request.
			replaced := slices.ContainsFunc(x.broker.streams[i+1:], func(s stream) bool { return s.slave.Broker == now.slave.Broker })
			kept := x.connected(x.name, now.session) && !replaced && x.steady && x.Calm(x.name, x.Asked)
			all = append(all, transfer{
				stream: now, runs: Fact{now.started || atSlave, then.started && kept},
				acks:  Span{int64(then.acked), int64(now.acked)},
				sends: Span{int64(then.sent), int64(now.sent)}, confirms: Span{int64(then.confirm), int64(now.confirm)},
			})
		}
	}
	return all
}

// advice is what a master has heard from the controllers.
type advice struct {
	at       int64          // when their leader last answered a heartbeat, and not for the first time
	from     node.SessionID // of the last such answer, or of a new leader's first
	against  bool           // it has ever called a slave unelectable or impaired
	altering bool           // the master's last request to change the set has had no success
	alter    requestID
}

func (a *advice) seeRequest(id requestID, f *wire.Frame) {
	if f.Head.Code == wire.ReqAlterSyncStateSet {
		a.altering, a.alter = true, id
	}
}

// seeAnswer reads the few fields that it needs, because heartbeats are frequent.
func (a *advice) seeAnswer(id requestID, f *wire.Frame, now int64) {
	a.altering = a.altering && (id != a.alter || f.Head.Code != wire.CodeSuccess)
	for _, field := range f.Head.Ext {
		switch field.Key {
		case "lsAdvised":
			if a.from == id.session { // A new leader's first answer only makes the broker ask who leads.
				a.at = now
			}
			a.from = id.session
		case "lsUnelectable", "lsImpaired":
			a.against = true
		}
	}
}

// knownSet returns the committed SyncStateSet, if the master must know it.
func (x *Exchange) knownSet() (set ha.IDs, known bool) {
	newest, set := x.truth.Newest(x.group())
	stable := !x.alteringThen && !x.broker.advice.altering && x.writable
	return set, stable && x.truth.Mode() == broker.ModeController && x.epoch == newest && x.judge.Rollbacks == 0 && x.setup.Strict
}

// Times after which a broker group must be whole again.
const (
	// recoveryTime follows a fault. It covers a dial, a repair and the copying of what a slave has missed.
	recoveryTime = 30 * time.Second
	// joinTime follows a change of a role.
	joinTime = 2 * time.Second
)

// settled reports that each broker of the group has had the time to get in sync, and nothing has disturbed it since.
func (x *Exchange) settled() bool {
	recovered := x.Asked - int64(recoveryTime)
	keepsUp := x.setup.LoadPercent == 0 && x.setup.SlowCopies() == ""
	return x.truth.Unscripted && keepsUp && !slices.ContainsFunc(x.serverNodes, func(name string) bool {
		p := x.processes[name]
		if p == nil || x.truth.Troubled(name, recovered) || x.stalled(name, recovered) {
			return true
		}
		return p.broker != nil && setup.GroupOf(name) == x.group() && (!x.judge.InRole(name) || p.broker.changedAt > x.Asked-int64(joinTime))
	})
}

// peerOptions lists the options of the group's other brokers.
func (x *Exchange) peerOptions() (all []*broker.Options) {
	for i := range x.setup.Brokers() {
		if name := setup.BrokerNode(setup.GroupIndex(x.group()), i); name != x.name {
			all = append(all, x.setup.View().Broker(name))
		}
	}
	return all
}

func allowsReplicationStatus(x *Exchange) {
	got, ok := Body[wire.HARuntimeInfo](x)
	if !ok {
		return
	}
	end := int64(got.MasterCommitLogMaxOffset)
	x.tells("the role of a master", got.Master, x.leads())
	x.endsLog("the log's end", got.MasterCommitLogMaxOffset)
	x.Within("the number of slaves in sync", int64(got.InSyncSlaveNums), Span{-1, int64(x.setup.Brokers() - 1)})
	inSync := int32(0)
	for _, c := range got.Connections {
		Is(x, "a slave's lag", c.Diff, end-int64(c.SlaveAckOffset))
		x.Within("a slave's offset", int64(c.SlaveAckOffset), Span{0, end})
		if c.InSync {
			inSync++
		}
	}
	x.atOnce(func() {
		if set, known := x.knownSet(); known {
			Is(x, "the number of slaves in sync", int(got.InSyncSlaveNums), len(set)-1)
		} else if x.settled() {
			Is(x, "the number of slaves in sync", got.InSyncSlaveNums, inSync)
		}
		if x.truth.Mode() == broker.ModeDLedger {
			x.showsFollowers(&got)
		} else {
			x.showsSlaves(got.Connections, got.MasterCommitLogMaxOffset)
		}
		x.showsUpstream(got.Client, got.MasterCommitLogMaxOffset)
	})
}

func (x *Exchange) showsSlaves(got []wire.HAConnectionInfo, end ha.LogOffset) {
	var listed, must, may []string
	for _, t := range x.transfers(false) {
		peer, open := x.world.Node(x.name).Peer(t.session)
		if !open { // its address has gone with it
			return
		}
		if t.runs.Ever {
			may = append(may, peer.Addr)
		}
		if t.runs.Always {
			must = append(must, peer.Addr)
		}
		for _, c := range got {
			if c.Addr == peer.Addr {
				x.Within("a slave's offset", int64(c.SlaveAckOffset), t.acks)
				x.Within("the offset from which it is sent more", int64(c.TransferFromWhere), t.maySend(end, x.Calm(x.name, x.Asked)))
				if _, known := x.knownSet(); known {
					Is(x, "whether a slave is in sync", c.InSync, x.judge.InSet(x.group(), t.slave))
				}
			}
		}
	}
	for _, c := range got {
		listed = append(listed, c.Addr)
	}
	Lists(x, "the list of slaves", listed, must, may)
}

func (x *Exchange) showsFollowers(got *wire.HARuntimeInfo) {
	var listed, must, may []string
	members, _ := x.options().DLedgerMembers() // the broker has started with them
	for _, m := range members {
		if m.Name != x.options().DLegerSelfID && x.ledEver {
			may = append(may, m.Addr)
		}
	}
	if x.epoch != 0 && x.settled() {
		must = may
	}
	for _, c := range got.Connections {
		listed = append(listed, c.Addr)
		Is(x, "the offset from which it is sent more", c.TransferFromWhere, c.SlaveAckOffset)
	}
	Lists(x, "the list of followers", listed, must, may)
}

// showsUpstream judges what a slave says of its master.
func (x *Exchange) showsUpstream(got wire.HAClientInfo, end ha.LogOffset) {
	if x.epoch != 0 && x.truth.Mode() != broker.ModeDLedger {
		Is(x, "a master's view as a slave", got, wire.HAClientInfo{})
	}
	if got == (wire.HAClientInfo{}) && (x.ledEver || !x.settled()) {
		return
	}
	Is(x, "a slave's end", got.MaxOffset, end)
	if !x.settled() || x.ledEver {
		return
	}
	Is(x, "whether it follows its master", got.Activated, true)
	master := x.setup.View().Broker(x.masterOf(setup.GroupIndex(x.group())))
	if x.truth.Mode() == broker.ModeDLedger {
		Is(x, "its master", got.MasterAddr, master.DLedgerMember(master.DLegerSelfID).Addr)
		return
	}
	Is(x, "its master", got.MasterAddr, master.HAAddress)
	if all := x.transfers(true); len(all) == 1 {
		x.Within("its master's confirm offset", int64(got.MasterFlushOffset), all[0].confirms)
	}
}

func allowsReplicationAddress(x *Exchange) {
	x.needsNode()
	x.RefusesIf(Known(x.truth.Mode() == broker.ModeDLedger), wire.CodeRequestCodeNotSupported, "DLedger mode has no such address")
	x.RefusesIf(x.leads().Not(), wire.CodeSystemError, "the broker is no master")
	if got, ok := Header[wire.ExchangeHAInfo](x); ok {
		Is(x, "the addresses", got.MasterAddress+" "+got.MasterHAAddress, x.options().Address+" "+x.options().HAAddress)
		x.Within("the durable offset", int64(got.MasterFlushOffset), Span{0, paddedEnd(int64(x.to), len(x.log().Raw(x.to)), x.setup.SegmentBytes)})
		x.isBoundary("the durable offset", got.MasterFlushOffset)
	}
}

// paddedEnd is the end of a log whose last record ends at end, and is followed by so many bytes. Only padding fills a segment.
func paddedEnd(end int64, following int, segmentBytes int64) int64 {
	if padded := end + int64(following); padded%segmentBytes == 0 {
		return padded
	}
	return end
}

func allowsEpochs(x *Exchange) {
	got, ok := Body[wire.EpochCache](x)
	if !ok {
		return
	}
	Is(x, "the group", got.ClusterName+" "+got.BrokerName, setup.ClusterName+" "+x.group())
	x.endsLog("the log's end", got.MaxOffset)
	if x.epoch == 0 || x.truth.Mode() != broker.ModeController {
		return
	}
	Is(x, "the id", got.BrokerID, x.truth.ID(x.name))
	start := x.judge.BeginOf(x.group(), x.epoch)
	if past := x.truth.Past(x.group(), got.BrokerID, start); past != nil || start == 0 {
		want := wire.NewEpochCache(append(past, ha.EpochStart{Epoch: x.epoch, Start: start}), 0).EpochList
		if x.began() > 0 || len(x.broker.expiries) > 0 { // the oldest may have gone
			want = want[max(0, len(want)-max(len(got.EpochList), 1)):]
			x.SkipIf(len(got.EpochList) > len(want))
		}
		OneOf(x, "the list of epochs", got.EpochList, want)
	}
}

// allowsLeaderSwitch leaves the outcome of a switch to the judges of Raft.
func allowsLeaderSwitch(x *Exchange, h *wire.ReplicaAction) {
	x.needsMaster()
	x.RefusesIf(Known(x.truth.Mode() != broker.ModeDLedger || h.BrokerName != x.group()), wire.CodeInvalidRequest, "it names no DLedger group")
	self := x.truth.ID(x.name)
	x.RefusesIf(Maybe(h.BrokerID != self || !x.writable || !x.settled()), wire.CodeElectMasterFailed, "") // a follower may lag
	got, ok := Header[wire.ElectMasterResponse](x)
	if !ok {
		return
	}
	want := wire.ElectMasterResponse{MasterBrokerID: h.BrokerID, MasterEpoch: x.epoch}
	if h.BrokerID <= 0 && got.MasterBrokerID != self && x.truth.Brokers(x.group()).Has(got.MasterBrokerID) {
		want.MasterBrokerID = got.MasterBrokerID
	}
	x.SkipIf(x.epoch == 0)
	OneOf(x, "the header", got, want)
}

// drawLeaderSwitch names the broker that is asked, which changes nothing.
func drawLeaderSwitch(d *Draw) wire.Frame {
	if d.Node != d.masterOf(setup.GroupIndex(setup.GroupOf(d.Node))) || d.Healing {
		return none
	}
	return ask(wire.ReqSwitchMaster, wire.ReplicaAction{BrokerName: rarely(d, setup.GroupOf(d.Node), "other"), BrokerID: d.truth.ID(d.Node)})
}

// allowsRoleNotice sees only the drawn notice, which names no election. Controllers send theirs one-way.
func allowsRoleNotice(x *Exchange) {
	x.needsNode()
	x.RefusesIf(Known(x.truth.Mode() != broker.ModeController), wire.CodeRequestCodeNotSupported, "the group has no controllers")
	x.RefusesIf(Known(number(x.field("masterEpoch")) <= 0), wire.CodeSystemError, "it names no election")
	x.Succeeded()
}
