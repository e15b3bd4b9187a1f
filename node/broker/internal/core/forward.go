package core

import (
	"cmp"
	"fmt"
	"slices"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/latesend"
	"lockstep/node/broker/internal/members"
	"lockstep/node/broker/internal/produce"
	"lockstep/node/broker/internal/role"
	"lockstep/node/broker/internal/sendqueue"
	"lockstep/node/internal/pause"
	"lockstep/node/internal/relay"
	"lockstep/node/internal/unseen"
	"lockstep/node/wire"
)

// forwarder passes requests on to the master, until clients poll their routes again. The type answerer says which.
// Heartbeats are among them only for a consumer that does not leave (stranded.go).
type forwarder struct {
	namesrvs []string // as configured: a name outlasts its addresses
	o        *config.Options
	env      *env.Env
	role     *role.State
	produce  *produce.Service
	sends    *sendqueue.Queue
	late     *latesend.Table
	members  *members.Table

	addrOf func(node.SessionID) string // of a client
	paused pause.Set                   // by the send queue and by the relay

	relay        *relay.Relay // nil until it is needed
	master       *relay.Target
	relays       map[node.SessionID]*relayPeer // sessions of proxies and other forwarders
	stays        map[node.SessionID]stay       // since this broker last served as master
	parked       []node.SessionID              // see relayPeer
	departed     []node.SessionID              // closed connections that still have queued sends
	led          bool                          // this process has been master,
	ledAt        node.Time                     // last at this time
	followedAt   node.Time                     // when it last did not serve as master
	hasSuccessor bool                          // it stops, and another member can take the sends
	exitAt       node.Time                     // set once the store is closed and only forwarding goes on
}

func (fw *forwarder) enabled() bool { return fw.o.ForwardToMaster && len(fw.o.NamesrvAddr) > 0 }

// accepts reports whether a connection's requests can be forwarded.
func (fw *forwarder) accepts(s node.SessionID) bool { return fw.enabled() && fw.relays[s] == nil }

// staysOn reports whether a stop leaves this process forwarding.
func (fw *forwarder) staysOn() bool { return fw.enabled() && fw.led && fw.o.ForwardAfterStop > 0 }

// passesOn reports whether one-way sends can go on to another master.
func (fw *forwarder) passesOn() bool {
	return fw.enabled() && (fw.role.Stop() == role.StopNot || fw.hasSuccessor || fw.staysOn())
}

// owesOneWay reports one-way sends that an exit would lose.
func (fw *forwarder) owesOneWay() bool {
	return fw.sends.Unheard() > 0 || fw.relay != nil && fw.relay.OwesOneWay()
}

// reportLeft says how many one-way sends an exit loses. A classic master has no successor that would cut its log.
func (fw *forwarder) reportLeft(fx *node.Effects) {
	waiting, uncopied := fw.sends.Unheard(), 0
	if fw.relay != nil {
		waiting += fw.relay.HeldOneWay()
	}
	if fw.o.Mode != config.ModeClassic {
		uncopied = fw.sends.Unproven()
	}
	if left := waiting + uncopied; left > 0 {
		const format = "%s: at the exit, %d were still waiting (forwardAfterStopMillis), and %d were not copied, which a successor may cut (handoverTimeoutMillis)"
		fx.Emit(event.Event{Kind: event.RefusedUnseen, Code: wire.CodeServiceNotAvailable, Count: int64(left),
			Text: fmt.Sprintf(format, unseen.OnewaySend, waiting, uncopied)})
	}
}

func (fw *forwarder) lingering() bool { return fw.exitAt != 0 }

func (fw *forwarder) serveHello(_ node.Now, s node.SessionID, f *wire.Frame) {
	if fw.relays[s] == nil {
		fw.relays[s] = &relayPeer{}
	}
	if !fw.relays[s].withholds(f) {
		fw.env.ReplyOK(s, f, nil)
	}
}

// isFormerMaster is standing.former.
func (fw *forwarder) isFormerMaster(handingOver bool) bool {
	if fw.role.Stop() != role.StopNot {
		return fw.staysOn()
	}
	justLed := !fw.role.Master() && fw.env.Now.Mono.Sub(fw.ledAt) < relay.DefaultConfig().Hold
	return fw.led && (fw.role.Kind() == role.Slave || justLed || handingOver)
}

// wouldOvertake reports a send that must queue behind a forwarded one of its connection, although this
// broker is master again.
func (fw *forwarder) wouldOvertake(s node.SessionID, code int32) bool {
	return wire.IsSend(code) && fw.relay != nil && fw.relay.OwesSend(s)
}

// reclaimSends serves the sends that need the relay no longer, and reports whether there were any.
func (b *broker) reclaimSends(now node.Now) bool {
	fw := &b.forward
	if fw.relay == nil || !b.role.Serving() || b.role.Stop() != role.StopNot || b.mode.handingOver() || b.replog.Admit(now) != nil {
		return false
	}
	return fw.relay.Reclaim(func(client node.SessionID, send *wire.Frame) { b.serve(now, client, send) })
}

// take forwards a client's request if it can, and reports whether it did. Only a one-way send is forwarded
// twice, because its relay has let go of it. That makes no loop: a relay awaits its sends until the broker has accepted one.
func (fw *forwarder) take(by answerer, s node.SessionID, f *wire.Frame) bool {
	allowed := fw.o.ForwardToMaster || by == byMasterForUsers
	relayed := fw.relays[s] != nil
	relayLetGo := f.Head.Oneway() && wire.IsSend(f.Head.Code)
	if !allowed || len(fw.o.NamesrvAddr) == 0 || relayed && !relayLetGo {
		return false
	}
	// The answers to pulls would share a full link with replication, and halve the sends. Consumers can wait for their next route.
	isPull := f.Head.Code == wire.ReqPull || f.Head.Code == wire.ReqLitePull
	if isPull && fw.sends.Overloaded() {
		return false
	}
	fw.start()
	if fw.produce.QueueForwarded(s, f) {
		return true
	}
	from := fw.addrOf(s)
	if relayed {
		from = cmp.Or(f.Relayed().From, from)
	}
	fw.relay.Open(s, from, fw.master, nil)
	fw.relay.Receive(fw.env.Now.Mono, s, fw.members.NameMember(s, f))
	return true
}

// returnAnswer takes a client's answer to a call that the master has made through this broker.
func (fw *forwarder) returnAnswer(s node.SessionID, f *wire.Frame) {
	if fw.relay != nil && fw.relay.TargetOf(s) != nil {
		fw.relay.Receive(fw.env.Now.Mono, s, f)
	}
}

func (fw *forwarder) start() {
	if fw.relay == nil {
		c := relay.DefaultConfig()
		c.Namesrvs, c.FailFast, c.ReturnPulls, c.Seal = fw.namesrvs, true, true, true
		c.Unseen, c.ResendOneWay = &fw.env.Unseen, true
		c.Paused = &fw.paused
		if fw.o.HasSendWindow() { // it sees one-way sends only by their marks, and a burst between two would delay this slave's acknowledgements
			c.MarkEvery = min(c.MarkEvery, fw.o.MinSendWindowBytes/4)
		}
		fw.relay = relay.New(c, func() node.SessionID { return fw.env.NewSession(env.SessionForward) })
		fw.master = fw.relay.Group(fw.o.BrokerName)
	}
}

// receiveLingering takes every frame once the other parts have stopped.
func (b *broker) receiveLingering(s node.SessionID, f *wire.Frame) {
	fw, h := &b.forward, b.handlers[f.Head.Code]
	standing := b.standingFor(f.Caller)
	standing.oneWay = f.Head.Oneway() && fw.passesOn()
	switch code := f.Head.Code; {
	case fw.env.KindOf(s) != env.SessionClient:
		fw.env.Close(s)
	case f.Head.Response():
		fw.returnAnswer(s, f)
	case h != nil && h.by.route(standing) != toHandler && fw.take(h.by, s, f):
	case code == wire.ReqRelayHello:
		fw.serveHello(fw.env.Now, s, f)
	case (code == wire.ReqHeartbeat || code == wire.ReqUnregisterClient) && !b.repair.Halted(): // It names the members for which it forwards.
		h.serve(fw.env.Now, s, f)
	default:
		fw.env.Reject(s, f, wire.CodeServiceNotAvailable, "service not available: the broker has stopped and only forwards (forwardAfterStopMillis)")
	}
}

func (fw *forwarder) sessionDown(s node.SessionID) {
	delete(fw.stays, s)
	if !fw.forget(s) {
		fw.departed = append(fw.departed, s)
	}
}

// forget gives a closed connection up, unless its queued sends may still need the tunnel. It reports whether it did.
func (fw *forwarder) forget(s node.SessionID) bool {
	if fw.sends.Holds(s) {
		return false
	}
	delete(fw.relays, s)
	fw.late.Forget(s)
	if fw.relay != nil {
		fw.relay.SessionDown(fw.env.Now.Mono, s)
	}
	return true
}

// settle runs after the other parts, and puts off their clean exit if the options say so.
func (fw *forwarder) settle(fx *node.Effects) {
	now := fw.env.Now.Mono
	if fw.role.Serving() {
		fw.led, fw.ledAt = true, now
		fw.stays = nil
	} else {
		fw.followedAt = now
	}
	if fx.Exit != nil && fx.Exit.Code == node.ExitClean && (fw.staysOn() || fw.owesOneWay()) {
		fx.Exit, fw.exitAt = nil, now.Add(cmp.Or(fw.o.ForwardAfterStop, fw.o.HandoverTimeout))
		fw.env.CloseServers()
		fw.start()
	}
	fw.departed = slices.DeleteFunc(fw.departed, fw.forget)
	if fw.relay == nil {
		if fx.Exit != nil {
			fw.reportLeft(fx)
		}
		return
	}
	if fw.role.Serving() { // what it holds from before need not wait for a name server
		fw.relay.Learn(now, fw.master, fw.o.Address, fw.role.Epoch())
	}
	fw.relay.Settle(now, fx) // it may pass on the last send that the exit waits for
	if fw.lingering() && (now >= fw.exitAt || fw.master.Deserted || !fw.staysOn() && !fw.owesOneWay()) {
		fx.Exit = &node.Exit{Code: node.ExitClean, Reason: "stopped"}
	}
	if fx.Exit != nil {
		fw.reportLeft(fx)
		fw.relay.Drain()
		fw.relay.Settle(now, fx)
	}
}

func (fw *forwarder) deadline() node.Time {
	switch {
	case fw.relay == nil:
		return fw.late.Deadline()
	case fw.lingering():
		return min(fw.exitAt, fw.relay.Deadline(), fw.sends.Deadline(), fw.late.Deadline())
	}
	return min(fw.relay.Deadline(), fw.late.Deadline())
}

func (fw *forwarder) forwarded() int64 {
	if fw.relay == nil {
		return 0
	}
	return fw.relay.Stats().Requests
}
