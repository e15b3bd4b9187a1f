package authority

import (
	"fmt"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/role"
	"lockstep/node/wire"
	"lockstep/storage"
)

// registrar keeps this broker known to the controllers, and what they decided
// known to this broker. It holds a session to each configured controller, so that
// heartbeats reach all of them and a dead one costs nothing, and follows whichever
// says it leads. Any one of register, elect, poll and notice is enough to converge.
type registrar struct {
	conns  []*controllerConn
	leader string          // address of the believed leader, "" when unknown
	lead   *controllerConn // its connection, nil when there is none
	term   uint64          // its controller term
	denied bool            // it said since that it does not lead

	step       registrarStep
	registered bool
	unelected  string      // why the controllers refused the last nomination
	applied    ha.BrokerID // id asked for by 1013
	recalled   bool        // the controllers know this store under that id
	main       env.Call    // the request of step asked
	asked      registrarStep
	poll       env.Call
	nextPoll   node.Time
	lastPoll   node.Time
	notice     notice
	told       ha.MasterEpoch // highest epoch that a controller answered with
	level      feature.Level  // highest that a controller has told; see GroupLevel
	nextLookup node.Time
	nextStep   node.Time
	sequence   uint64
}

// registrarStep is what has to be asked next. An identity that exists starts at
// register.
type registrarStep uint8

const (
	stepNextID   registrarStep = iota // 1012: which id is free
	stepRecallID                      // 1004: or which id this store had
	stepApplyID                       // 1013: take it
	stepSaveID                        // make it durable here
	stepRegister                      // 1003: this life of the store is up
	stepElect                         // 1002: nominate oneself, nobody leads the group
	stepFollow                        // 1004: poll
)

// controllerConn is the session to one controller.
type controllerConn struct {
	env.Uplink                    // next is the next heartbeat when up
	listed     bool               // in the configuration; the leader's own address may not be
	beats      [maxBeats]env.Call // heartbeats under way, by sequence
	lookup     env.Call
	echo       uint64 // stamp of the newest answer
	late       lateness
}

// maxBeats bounds the unanswered heartbeats remembered on one session: an answer
// slower than the interval must still be matched with its own send time, from
// which its lease counts.
const maxBeats = 16

// maxUnlisted bounds leader addresses learned at run time.
const maxUnlisted = 8

// start begins with the configured controllers.
func (g *registrar) start(addrs []string) {
	for _, a := range addrs {
		g.conns = append(g.conns, &controllerConn{Uplink: env.Uplink{Addr: a}, listed: true})
	}
}

// Hurry makes heartbeats due now: role, readiness or fence changed.
func (ln *Link) Hurry() {
	ln.env.News()
	for _, c := range ln.reg.conns {
		if c.Up {
			c.Next = 0
		}
	}
}

// PollNow makes the next poll due now.
func (ln *Link) PollNow() {
	ln.reg.nextPoll = min(ln.reg.nextPoll, ln.reg.lastPoll.Add(pollPause))
	ln.env.News()
}

// pollPause is the least time between two polls.
const pollPause = 100 * time.Millisecond

// SuspectLeader asks all controllers who leads: the believed one did not answer, or
// said that it does not.
func (ln *Link) SuspectLeader() {
	ln.reg.nextLookup = 0
	ln.env.News()
}

// LeaderDenies notes that the believed leader says that it does not lead.
func (ln *Link) LeaderDenies() {
	ln.reg.denied = true
	ln.SuspectLeader()
}

// followable reports whether an answer to "who leads?" may be followed. A lower term is
// that of a leader which was deposed and does not know it, unless nobody of the higher
// term is left: controllers that lost their data begin again with the first (P17).
func (g *registrar) followable(h *wire.ControllerMetadata) bool {
	return h.Term >= g.term || h.IsLeader && (g.denied || g.leaderSession() == 0)
}

// leaderSession is the session of the believed leader while it is up, else 0.
func (g *registrar) leaderSession() node.SessionID {
	if g.lead == nil || !g.lead.Up {
		return 0
	}
	return g.lead.Session
}

func (g *registrar) conn(s node.SessionID) *controllerConn {
	for _, c := range g.conns {
		if c.Has(s) {
			return c
		}
	}
	return nil
}

// Settle dials, looks up the leader, sends heartbeats, and asks what the
// current step needs.
func (ln *Link) Settle() {
	g := &ln.reg
	ln.settleProbes()
	for _, c := range g.conns {
		ln.env.DialUplink(&c.Uplink, env.SessionController, ln.o.ControllerSilence())
		if c.Up {
			ln.heartbeat(c)
		}
	}
	ln.expireCalls()
	ln.lookup()
	for _, c := range g.conns {
		ln.env.WatchUplink(&c.Uplink, "controllerAddr", "controller")
	}
	if g.leaderSession() != 0 && !ln.store.Failed() {
		ln.settleStep()
		ln.settlePoll()
	}
}

// lookup asks every reachable controller who leads, at each period and as soon as
// the leader is unknown, silent or gone.
func (ln *Link) lookup() {
	g := &ln.reg
	if ln.env.Now.Mono < g.nextLookup && (g.leaderSession() != 0 || g.nextLookup.Sub(ln.env.Now.Mono) <= ln.o.RedialPause) {
		return
	}
	if ln.env.Now.Mono < g.nextLookup && g.leaderSession() == 0 {
		g.nextLookup = ln.env.Now.Mono // the leader's session broke: look again at once
	}
	asked := false
	for _, c := range g.conns {
		if c.Up && (!c.lookup.Open || c.lookup.Expired(ln.env.Now.Mono, ln.timeoutOf(c))) {
			c.lookup.Begin(ln.env.NextOpaque(), c.Session, ln.env.Now.Mono)
			ln.env.Request(c.Session, c.lookup.Opaque, wire.ReqGetControllerMetadata, wire.LeaderLookup{Unregistered: !g.registered}, nil)
			asked = true
			c.Ask(ln.env.Now.Mono)
		}
	}
	pause := ln.o.SyncControllerMetadataPeriod
	if !asked || g.leaderSession() == 0 {
		pause = ln.o.RedialPause
	}
	g.nextLookup = ln.env.Now.Mono.Add(pause)
}

// lookupAnswer believes the followable answer with the highest controller term; among
// equal terms, who says it leads itself.
func (ln *Link) lookupAnswer(c *controllerConn, f *wire.Frame) {
	g := &ln.reg
	c.lookup.Open = false
	ln.env.UplinkAnswered(&c.Uplink, f, ln.store.BrokerID(), "controllerAddr", "controller")
	var h wire.ControllerMetadata
	if err := f.Header(&h); err != nil || f.Head.Code != wire.CodeSuccess || !g.followable(&h) {
		return
	}
	addr := h.LeaderAddress
	if h.IsLeader {
		addr = c.Addr
	}
	if addr == "" || h.Term == g.term && g.leaderSession() != 0 && !h.IsLeader {
		return
	}
	if addr != g.leader {
		ln.env.Emit(event.Event{Kind: event.LeaderChanged, Count: int64(h.Term), Text: addr})
		g.main.Open, g.poll.Open = false, false
	}
	g.leader, g.term, g.denied = addr, h.Term, g.denied && addr == g.leader && !h.IsLeader
	unlisted := 0
	g.lead = nil
	for _, x := range g.conns {
		if x.Addr == addr {
			g.lead = x
		}
		if !x.listed {
			unlisted++
		}
	}
	if g.lead == nil && unlisted < maxUnlisted {
		g.lead = &controllerConn{Uplink: env.Uplink{Addr: addr}}
		g.conns = append(g.conns, g.lead)
	}
}

// heartbeat reports this broker to one controller at each interval. The answer of
// the leader carries the lease, counted from the moment this was sent.
func (ln *Link) heartbeat(c *controllerConn) {
	if ln.store.BrokerID() <= 0 || !ln.reg.registered || ln.env.Now.Mono < c.Next {
		return
	}
	ln.reg.sequence++
	c.Next = ln.env.Now.Mono.Add(ln.o.BrokerHeartbeatInterval)
	beat := &c.beats[ln.reg.sequence%maxBeats]
	beat.Begin(ln.env.NextOpaque(), c.Session, ln.env.Now.Mono)
	c.Ask(ln.env.Now.Mono)
	ln.env.Request(c.Session, beat.Opaque, wire.ReqBrokerHeartbeat, wire.BrokerHeartbeat{
		ClusterName: ln.o.BrokerClusterName, BrokerAddr: ln.o.Address, BrokerName: ln.o.BrokerName, BrokerID: ln.store.BrokerID(),
		Epoch: ln.authority.CurrentEpoch(), MaxOffset: ln.log.Describe().Position().End, ConfirmOffset: ln.log.Confirm(),
		HeartbeatTimeoutMillis: ln.o.ControllerHeartBeatTimeout.Milliseconds(), ElectionPriority: wirePriority(ln.o.BrokerElectionPriority),
		ReplicaReport: ln.report(), LeaseWanted: ln.role.Master() && ln.o.WriteLease != config.LeaseOff && ln.role.Stop() < role.StopHandover,
		LeaseGeneration: ln.authority.lease.generation, Fenced: ln.authority.fenced, HandOver: ln.authority.HandsOver(), HealthReport: ln.store.HealthReport(),
		Sequence: ln.reg.sequence, Echo: c.echo, Detached: !ln.role.Master() && !ln.authority.slave.HearsMaster(),
		ReachReport: ln.reachReport(),
	}, nil)
}

// hungDisk is how long a disk may keep the broker waiting before the controllers are told
// not to use it as master. Its heartbeats alone would keep it master for ever.
const hungDisk = 30 * time.Second

// report is what this broker says about its log.
func (ln *Link) report() wire.ReplicaReport {
	ready := wire.ReadyYes
	// No slave can catch up with a master in promotion, so it may never find one to hand over to.
	blocked := ln.role.Promoting() && ln.store.OutOfSpace()
	if !ln.authority.promotable() || blocked || max(ln.log.Stuck(), ln.env.DiskSilence()) > hungDisk {
		ready = wire.ReadyNo
	}
	claim := ln.store.Claim()
	if ln.store.Failed() && !ln.store.FailedIntact() {
		claim = ha.ClaimBroken
	}
	last := ln.log.Describe().Position()
	return wire.ReplicaReport{
		Identity: ln.store.Identity(), Claim: claim, Ready: ready, LastEpoch: last.Epoch, Durable: min(last.End, ln.log.Durable()),
		HighestEpoch: ln.store.Highest(), MinInSync: int32(ln.o.MinInSync()), TotalReplicas: int32(ln.o.TotalReplicas),
		Class: ln.o.AckClass, Learner: ln.o.AsyncLearner, HAAddress: ln.o.HAAddress, Level: feature.Supported,
	}
}

// AgainPause is the least time between an answer that asks for another heartbeat and
// that heartbeat.
const AgainPause = 10 * time.Millisecond

// heartbeatAnswer installs the lease it may carry.
func (ln *Link) heartbeatAnswer(c *controllerConn, beat *env.Call, f *wire.Frame) {
	beat.Open = false
	c.late.note(beat.Sent, ln.env.Now.Mono, ln.o.ControllerRequestTimeout)
	var h wire.HeartbeatResponse
	if err := f.Header(&h); err != nil {
		return
	}
	if ln.env.Audit != nil {
		ln.authority.auditGrant(f.Head.Opaque, h.LeaseGrant)
	}
	c.echo = h.Stamp
	ln.reg.learnLevel(h.GroupLevel)
	if h.Again || h.ReportInMillis > 0 {
		pause := max(AgainPause, time.Duration(h.ReportInMillis)*time.Millisecond)
		c.Next = min(c.Next, ln.env.Now.Mono.Add(pause))
		ln.env.News()
	}
	switch f.Head.Code {
	case wire.CodeSuccess:
		ln.authority.grant(h.LeaseGrant, beat.Sent)
		if c == ln.reg.lead {
			ln.authority.TakeAdvice(h.HealthAdvice)
			ln.takeReachAdvice(&h)
		} else if h.Advised && h.Term >= ln.reg.term {
			ln.SuspectLeader() // only a leader gives advice
		}
	case wire.CodeBrokerNeedsRegister:
		ln.again()
	}
}

// again goes back to registering: the controllers do not know this life.
func (ln *Link) again() {
	if ln.reg.step > stepRegister {
		ln.reg.step, ln.reg.nextStep = stepRegister, ln.env.Now.Mono.Add(ln.o.RedialPause)
	}
}

// expireCalls ends requests that were not answered: their outcome is unknown, and
// so is the leader.
func (ln *Link) expireCalls() {
	g := &ln.reg
	for _, c := range []*env.Call{&g.main, &g.poll} {
		if c.Expired(ln.env.Now.Mono, ln.RequestTimeout()) {
			c.Open = false
			ln.SuspectLeader()
		}
		if c.Open && c.Session != g.leaderSession() {
			c.Open = false
		}
	}
}

// settlePoll asks for the group's record at each period, as a safety net under the
// notices (1008), which are one-way. Also while it has to register again: should another
// process run this store, the record says so.
func (ln *Link) settlePoll() {
	g := &ln.reg
	if !g.registered || g.poll.Open || ln.env.Now.Mono < g.nextPoll {
		return
	}
	g.lastPoll, g.nextPoll = ln.env.Now.Mono, ln.env.Now.Mono.Add(ln.o.SyncBrokerMetadataPeriod)
	g.poll.Begin(ln.env.NextOpaque(), g.leaderSession(), ln.env.Now.Mono)
	ln.env.Request(g.poll.Session, g.poll.Opaque, wire.ReqGetReplicaInfo, wire.ReplicaInfoRequest{BrokerName: ln.o.BrokerName, ClusterName: ln.o.BrokerClusterName}, nil)
}

// settleStep sends the request of the current step, one at a time.
func (ln *Link) settleStep() {
	g := &ln.reg
	if g.main.Open || ln.env.Now.Mono < g.nextStep {
		return
	}
	switch g.step {
	case stepNextID:
		ln.ask(wire.ReqGetNextBrokerID, wire.NextBrokerIDRequest{ClusterName: ln.o.BrokerClusterName, BrokerName: ln.o.BrokerName})
	case stepRecallID:
		ln.ask(wire.ReqGetReplicaInfo, wire.ReplicaInfoRequest{BrokerName: ln.o.BrokerName, ClusterName: ln.o.BrokerClusterName, Address: ln.o.Address})
	case stepApplyID:
		ln.ask(wire.ReqApplyBrokerID, wire.ApplyBrokerIDRequest{ClusterName: ln.o.BrokerClusterName, BrokerName: ln.o.BrokerName,
			AppliedBrokerID: g.applied, RegisterCheckCode: ln.checkCode(), Identity: ln.store.Identity()})
	case stepSaveID:
		if ln.store.Saved(commitlog.SaveIdentity) {
			g.step = stepRegister
			ln.settleStep()
		}
	case stepRegister:
		if ln.store.Raising() != 0 {
			return
		}
		ln.ask(wire.ReqRegisterToController, wire.RegisterToControllerRequest{ClusterName: ln.o.BrokerClusterName, BrokerName: ln.o.BrokerName,
			BrokerID: ln.store.BrokerID(), BrokerAddress: ln.o.Address, InvokeTime: ln.env.Now.Wall, ElectionPriority: wirePriority(ln.o.BrokerElectionPriority), ReplicaReport: ln.report(),
			ReachReport: ln.reachReport()})
	case stepElect:
		if !ln.authority.promotable() || ln.o.AsyncLearner {
			return // the poll goes on
		}
		ln.ask(wire.ReqElectMaster, wire.ElectMasterRequest{ClusterName: ln.o.BrokerClusterName, BrokerName: ln.o.BrokerName,
			BrokerID: ln.store.BrokerID(), DesignateElect: ln.authority.migratesAs(storage.ClassicMaster), InvokeTime: ln.env.Now.Wall, ReplicaReport: ln.report()})
	}
}

// checkCode makes a repeated application for an id recognisable (1013). The store
// id stands where Java writes a time: it survives a restart, so an answer that was
// lost costs no id.
func (ln *Link) checkCode() string { return ln.o.Address + ";" + string(ln.store.ID().Store) }

func (ln *Link) ask(code int32, header any) {
	g := &ln.reg
	g.main.Begin(ln.env.NextOpaque(), g.leaderSession(), ln.env.Now.Mono)
	g.asked, g.nextStep = g.step, ln.env.Now.Mono.Add(stepPause)
	ln.env.Request(g.main.Session, g.main.Opaque, code, header, nil)
}

// stepPause is the least time between two requests of one step.
const stepPause = 500 * time.Millisecond

// stepAnswer takes the answer to the step's request. One to a request of a step that
// was left meanwhile says nothing about the present one.
func (ln *Link) stepAnswer(f *wire.Frame) {
	g := &ln.reg
	g.main.Open = false
	code := f.Head.Code
	switch {
	case code == wire.CodeNotLeader:
		ln.LeaderDenies()
	case g.asked != g.step:
	case g.step == stepNextID:
		ln.nextIDAnswer(f)
	case g.step == stepRecallID:
		ln.recallAnswer(f)
	case g.step == stepApplyID:
		ln.applyIDAnswer(code)
	case g.step == stepRegister:
		ln.registerAnswer(f)
	case g.step == stepElect:
		ln.electAnswer(f)
	}
}

func (ln *Link) nextIDAnswer(f *wire.Frame) {
	var h wire.NextBrokerIDResponse
	if err := f.Header(&h); f.Head.Code != wire.CodeSuccess || err != nil || h.NextBrokerID <= 0 {
		ln.registerRefused(f, err)
		return
	}
	ln.reg.applied, ln.reg.step, ln.reg.nextStep = h.NextBrokerID, stepApplyID, ln.env.Now.Mono
}

// applyIDAnswer keeps the id it got. After a refusal another one is asked for; an
// unknown outcome asks for the same one again.
func (ln *Link) applyIDAnswer(code int32) {
	g := &ln.reg
	invalid := code == wire.CodeBrokerIDInvalid
	switch {
	case code == wire.CodeSuccess, invalid && g.recalled && ln.store.BrokerIDDamaged():
		ln.takeID(g.applied)
	case invalid:
		if g.recalled {
			ln.recallRefused()
			return
		}
		g.step, g.nextStep = stepNextID, ln.env.Now.Mono.Add(pollPause) // a neighbour was faster
	}
}

// registerAnswer takes the group's record. Without a live master this broker
// nominates itself.
func (ln *Link) registerAnswer(f *wire.Frame) {
	g := &ln.reg
	var h wire.RegisterToControllerResponse
	var body wire.SyncStateSetBody
	err := f.Header(&h)
	if err == nil && len(f.Body) > 0 {
		err = wire.UnmarshalBody(f.Body, &body)
	}
	if f.Head.Code != wire.CodeSuccess || err != nil {
		ln.registerRefused(f, err)
		return
	}
	if h.BootFloor >= ln.store.ID().Boot {
		// This boot was another life's: a restored backup or a copied store (P1, P18).
		if h.BootFloor >= ha.MaxBoot {
			ln.registerRefused(f, fmt.Errorf("boot %d of this store is said to be used, the highest there can be: rebuild this replica, which gives it a new store", h.BootFloor))
			return
		}
		ln.store.RaiseBoot(h.BootFloor + 1)
		g.nextStep = ln.env.Now.Mono
		return
	}
	g.registered, g.step, g.nextStep, g.nextPoll = true, stepFollow, ln.env.Now.Mono, ln.env.Now.Mono
	if h.MasterBrokerID <= 0 {
		g.step = stepElect
	}
	ln.refusal = ""
	ln.BelieveAnswer(ViewOf(h.MasterBrokerID, h.MasterAddress, h.MasterEpoch, body, h.MasterView))
	ln.Hurry()
}

// registerRefused names why the controllers do not take this broker, and goes on
// trying: the operator may correct it.
func (ln *Link) registerRefused(f *wire.Frame, err error) {
	why := f.Head.Remark
	if err != nil {
		why = err.Error()
	}
	why = fmt.Sprintf("registration refused with code %d: %s", f.Head.Code, why)
	if why != ln.refusal {
		ln.env.Emit(event.Event{Kind: event.RegisterRefused, Group: ln.o.BrokerName, Broker: ln.store.BrokerID(), Code: f.Head.Code, Text: why})
	}
	ln.refusal = why
}

// electAnswer takes the result of a nomination; 2011 is success: somebody leads.
func (ln *Link) electAnswer(f *wire.Frame) {
	g := &ln.reg
	g.unelected = ""
	switch f.Head.Code {
	case wire.CodeBrokerNeedsRegister:
		ln.again()
		return
	case wire.CodeSuccess, wire.CodeMasterStillExist:
	default:
		g.unelected = f.Head.Remark
		g.nextStep = ln.env.Now.Mono.Add(ln.o.BrokerHeartbeatInterval)
		return
	}
	var h wire.ElectMasterResponse
	var body wire.ElectMasterBody
	if err := f.Header(&h); err != nil {
		return
	}
	if len(f.Body) > 0 {
		if err := wire.UnmarshalBody(f.Body, &body); err != nil {
			return
		}
	}
	set := wire.SyncStateSetBody{SyncStateSet: body.SyncStateSet, SyncStateSetEpoch: h.SyncStateSetEpoch}
	ln.BelieveAnswer(ViewOf(h.MasterBrokerID, h.MasterAddress, h.MasterEpoch, set, h.MasterView))
	g.step, g.nextPoll = stepFollow, ln.env.Now.Mono
}

// pollAnswer takes the group's record. Without a master this broker nominates
// itself; a group the controllers forgot is registered again (P17).
func (ln *Link) pollAnswer(f *wire.Frame) {
	g := &ln.reg
	g.poll.Open = false
	switch f.Head.Code {
	case wire.CodeNotLeader:
		ln.LeaderDenies()
		g.nextPoll = ln.env.Now.Mono.Add(ln.o.RedialPause)
		return
	case wire.CodeBrokerMetadataNotExist, wire.CodeBrokerNeedsRegister:
		ln.again()
		return
	case wire.CodeSuccess:
	default:
		return
	}
	var h wire.ReplicaInfoResponse
	var body wire.SyncStateSetBody
	if err := f.Header(&h); err != nil {
		return
	}
	if err := wire.UnmarshalBody(f.Body, &body); err != nil {
		return
	}
	ln.BelieveAnswer(ViewOf(h.MasterBrokerID, h.MasterAddress, h.MasterEpoch, body, h.MasterView))
	ln.withheld.confirmTerm(h.Term, g.lastPoll)
	if g.lastPoll >= g.notice.at {
		g.notice = notice{} // this is what there is to know
	}
	// Nobody leads, or an earlier life of this store is said to: nominate this one.
	if v := &ln.authority.view; g.step == stepFollow && (h.MasterBrokerID <= 0 || v.Master == ln.store.BrokerID() && !v.isLife(ln.store.ID())) {
		g.step = stepElect
	}
}
