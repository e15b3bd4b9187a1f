package model

import (
	"slices"
	"strconv"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/controller"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/setup"
)

// controllerState follows one incarnation of a controller. Its replicated state and its place in Raft are read from
// the machine: package promise compares those with the other controllers and the disks. The rows compare the answers
// with that state, and its changes with the requests.
type controllerState struct {
	machine *controller.Controller
	latest  *appliedState
	leads   bool
	term    uint64
	ledFrom int64

	reports    map[brokerID]*beat
	generation uint64 // of its last lease
	orders     map[order]bool
	// refused counts each broker's registrations without a success. A refusal is not sent if its connection has closed.
	refused map[string]int
}

// appliedState is a controller's state after an entry of its log.
type appliedState struct {
	controller.State
	index uint64
	next  *appliedState
}

// order is an operator's request about a group.
type order struct {
	code  int32
	group string
}

type brokerID struct {
	group string
	id    ha.BrokerID
}

// beat is what a controller has heard of a broker.
type beat struct {
	at       int64
	timeout  time.Duration    // the longest for which it may count as alive
	strained bool             // it has ever said so
	damage   []string         // all that it has reported
	sessions []node.SessionID // on which it has spoken
	nonce    uint64           // of its last heartbeat, if that life was registered then
}

// atController is a controller as a request has found it.
type atController struct {
	stateThen *appliedState
	// committed is the last entry that any controller had applied. A read of the leader must not be older.
	committed uint64
	ledThen   bool
	termThen  uint64
	monoThen  node.Time
	denied    bool // the request needs a node certificate that its sender lacks
}

// follow reads the machine again. It reports false if a drill has put another in its place.
func (m *Model) follow(p *process) bool {
	c := p.controller
	if c.machine == nil {
		if c.machine, _ = m.world.Machine(p.name).(*controller.Controller); c.machine == nil {
			return false
		}
	}
	if c.latest == nil || c.latest.index != c.machine.Applied() {
		s := &appliedState{}
		s.State, s.index = c.machine.State()
		if c.latest != nil {
			c.latest.next = s
		}
		c.latest = s
	}
	leads, term := c.machine.Leading()
	if leads && (!c.leads || term != c.term) {
		c.ledFrom = m.world.Now()
	}
	c.leads, c.term = leads, term
	return true
}

func (x *Exchange) arriveAtController() {
	if !x.follow(x.process) {
		return
	}
	c, clock := x.controller, x.world.Clock(x.name)
	x.atController = atController{stateThen: c.latest, ledThen: c.leads, termThen: c.term, monoThen: clock.Mono}
	for _, other := range x.otherControllers() {
		if other.latest.Cluster == c.latest.Cluster && x.judge.Rollbacks == 0 {
			x.committed = max(x.committed, other.latest.index)
		}
	}
}

// otherControllers lists those that run.
func (x *Exchange) otherControllers() (all []*controllerState) {
	for _, name := range x.controllerNodes {
		if p := x.processes[name]; p != nil && p != x.process && p.controller.latest != nil {
			all = append(all, p.controller)
		}
	}
	return all
}

// leading says whether the controller has led during the exchange.
func (x *Exchange) leading() Fact {
	sameTerm := x.termThen == x.controller.term
	return Fact{Ever: x.ledThen || x.controller.leads || !sameTerm, Always: x.ledThen && x.controller.leads && sameTerm}
}

// states lists the replicated states of the exchange. It lacks those that did not outlast a step.
func (x *Exchange) states() (all []*appliedState) {
	for s := x.stateThen; s != nil; s = s.next {
		all = append(all, s)
	}
	return all
}

// inSomeState judges the answer by each state from an entry on, until one allows it.
func (x *Exchange) inSomeState(from uint64, allows func(s *appliedState)) {
	before, states := x.verdict, x.states()
	var newest verdict
	for i, s := range slices.Backward(states) {
		if s.index < from && x.Answer.Head.Code == wire.CodeSuccess {
			x.Wrong("it has applied entry %d, and another controller had applied %d before the request", s.index, from)
			break
		}
		allows(s)
		if x.problem == "" {
			return
		}
		if newest.problem == "" {
			newest = x.verdict
		}
		newest.skipped = newest.skipped || i > 0 && states[i-1].index+1 != s.index
		x.verdict = before
	}
	if newest.problem != "" {
		x.verdict = newest
	}
}

// recordOf returns a group's record, or nil. Java leaves out the cluster.
func (s *appliedState) recordOf(cluster, group string) *controller.Record {
	i := slices.IndexFunc(s.Groups, func(r controller.Record) bool { return r.Group == group && (cluster == "" || r.Cluster == cluster) })
	if i < 0 {
		return nil
	}
	return &s.Groups[i]
}

func (s *appliedState) register(name string) (value string, written bool) {
	for _, r := range s.Registers {
		if r.Name == name {
			return r.Value, true
		}
	}
	return "", false
}

// controllerUnable has the causes that may explain the refusal of any request.
func controllerUnable(x *Exchange) bool {
	stopping := !x.Calm(x.name, x.Asked)
	switch x.Answer.Head.Code {
	case wire.CodeNotLeader:
		return !x.leading().Always || stopping
	case wire.CodeSystemError: // no quorum has answered in time
		waited := x.world.Clock(x.name).Mono.Sub(x.monoThen) >= x.controller.machine.Options().RequestTimeout
		return waited || x.leading().Ever && !x.leading().Always
	case wire.CodeSystemBusy: // Raft takes no entry during a hand-over, or the record is in doubt
		return !x.leading().Always || x.judge.FirstFault > 0 || x.controller.latest.Recovered
	}
	return false
}

// nodeRequests has the codes that only nodes may send.
func nodeRequests(rows []acl.Request) map[int32]bool {
	codes := map[int32]bool{}
	for _, r := range rows {
		codes[r.Code] = r.Right.String() == acl.Node.String()
	}
	return codes
}

// fromNode reports whether the sender may act as a node.
func (x *Exchange) fromNode() bool {
	peer, _ := x.world.Node(x.name).Peer(x.id.session)
	return !x.setup.Certificates || peer.Trust == wire.TrustNode
}

func (x *Exchange) field(key string) string {
	value, _ := x.Request.Head.Ext.Get(key)
	return value
}

func (x *Exchange) answerField(key string) string {
	value, _ := x.Answer.Head.Ext.Get(key)
	return value
}

func number(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64) // an absent field is 0
	return n
}

// hearBroker notes a heartbeat or a registration.
func hearBroker(x *Exchange) {
	if x.stateThen == nil {
		return
	}
	if x.Request.Head.Code == wire.ReqRegisterToController {
		x.controller.refused[x.field("brokerName")+" at "+x.field("brokerAddress")]++
	}
	var who brokerID
	news := beat{at: x.Asked, timeout: x.controller.machine.Options().HeartbeatTimeout}
	for _, f := range x.Request.Head.Ext {
		switch f.Key {
		case "brokerName":
			who.group = f.Value
		case "brokerId":
			who.id = ha.BrokerID(number(f.Value))
		case "heartbeatTimeoutMills", "lsMaxTimeoutMillis":
			news.timeout = max(news.timeout, time.Duration(number(f.Value))*time.Millisecond)
		case "lsNonce":
			news.nonce, _ = parseUnsigned(f.Value)
		case "lsStrained":
			news.strained = true
		case "lsDamage":
			news.damage = []string{f.Value}
		}
	}
	b := x.controller.reports[who]
	if b == nil {
		b = &beat{}
		x.controller.reports[who] = b
	}
	if rec := x.stateThen.recordOf("", who.group); x.Request.Head.Code != wire.ReqBrokerHeartbeat || rec == nil || rec.Member(who.id) == nil || rec.Member(who.id).Nonce != news.nonce {
		news.nonce = 0
	}
	*b = beat{news.at, max(b.timeout, news.timeout), b.strained || news.strained, slices.Compact(append(b.damage, news.damage...)),
		slices.Compact(append(b.sessions, x.id.session)), news.nonce}
}

// alive says whether the leader takes a member for alive.
func (x *Exchange) alive(rec *controller.Record, m *controller.Member) Fact {
	const clockShare = 4 // the controller's clock may be slow by a quarter
	if !m.Registered {
		return Known(false)
	}
	b, name := x.controller.reports[brokerID{rec.Group, m.ID}], x.truth.Node(rec.Group, m.ID)
	if b == nil || !x.leading().Always {
		return Maybe(true)
	}
	since := max(b.at, x.controller.ledFrom)
	silent := x.Asked-since > int64(b.timeout+b.timeout/clockShare+time.Second) && x.Calm(x.name, since)
	p := x.processes[name]
	// A restarted broker may speak long before it registers, for example while it repairs its log.
	ofRegisteredLife := b.nonce != 0 && b.nonce == m.Nonce
	runs := ofRegisteredLife && p != nil && p.started < b.at && x.Calm(name, x.Asked) && x.Calm(x.name, x.Asked) && x.Answered-b.at < int64(b.timeout) && x.truth.Unscripted
	return Fact{Ever: !silent, Always: runs}
}

// disconnected reports a member whose connections to the leader have all ended.
func (x *Exchange) disconnected(rec *controller.Record, m *controller.Member) bool {
	b := x.controller.reports[brokerID{rec.Group, m.ID}]
	return b != nil && b.nonce == m.Nonce && b.nonce != 0 && x.leading().Always && x.controller.ledFrom < b.at && x.Calm(x.name, x.Asked) &&
		!slices.ContainsFunc(b.sessions, func(s node.SessionID) bool { return x.connected(x.name, s) })
}

// mayDoubt reports whether the controllers may suspect that they have lost entries. Only a restart loses any.
func (x *Exchange) mayDoubt(rec *controller.Record) bool {
	return rec.Doubted || x.controller.latest.Recovered || x.judge.Rollbacks > 0 || x.controllerRestarted
}

// controllersTroubled reports whether a fault has ever touched one of them.
func (x *Exchange) controllersTroubled() bool {
	return x.controller.latest.Recovered || slices.ContainsFunc(x.controllerNodes, func(name string) bool { return x.truth.Troubled(name, 0) })
}

// quorumNodes are the controllers, with the spare if this one counts it as a member.
func (x *Exchange) quorumNodes() []string {
	if len(x.controller.latest.Voters) > x.setup.Controllers {
		return x.controllerNodes
	}
	return x.controllerNodes[:x.setup.Controllers]
}

// quorumCalm reports whether every controller has run undisturbed, and this one has known of no election, for a while.
func (x *Exchange) quorumCalm() bool {
	return x.termThen == x.controller.term && !slices.ContainsFunc(x.quorumNodes(), func(name string) bool {
		p := x.processes[name]
		lately := faultmodel.Lately(x.Asked)
		return p == nil || p.controller.term != x.termThen || p.started > lately || !x.Calm(name, x.Asked) || x.stalled(name, lately)
	})
}

// leaderOf is the id of the controller that now leads a term, or "" if none is known to.
func (x *Exchange) leaderOf(term uint64) (id string, since int64) {
	for _, c := range append(x.otherControllers(), x.controller) {
		if c.leads && c.term == term && c.latest.Cluster == x.controller.latest.Cluster && x.judge.Rollbacks == 0 {
			return c.machine.Options().SelfID, c.ledFrom
		}
	}
	return "", 0
}

// peers lists the controllers whose addresses this one may know.
func (x *Exchange) peers(s *appliedState) []controller.Peer {
	return slices.Concat(x.controller.machine.Options().Peers, s.Added)
}

func controllerAddress(d *Draw) string {
	if d.setup.Controllers == 0 {
		return ""
	}
	d.Node = setup.Pick(d.Rnd, d.controllerNodes...)
	for _, name := range d.controllerNodes {
		if p := d.processes[name]; p != nil && p.controller.leads && d.Rnd.Chance(3, 4) {
			d.Node = name
		}
	}
	return setup.Addr(d.Node, setup.ControllerPort)
}
