package model

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/sim/testbed/script"
)

// Model follows the requests and answers of one run.
type Model struct {
	sim.Deaf
	world    *sim.World
	setup    *setup.Setup
	judge    *judge.Judge
	truth    judge.Logs
	promises *promise.Watch
	fail     func(judge, name, format string, args ...any)

	serverNodes  []string
	processes    map[string]*process // by node; nil for a node that is no server
	arrivals     int                 // the last Exchange.Number
	doubted      []*Exchange         // see Exchange.doubt
	nextSweep    int64
	found        map[string]int   // findings by name and request
	stalledUntil map[string]int64 // by node; see stalled
	attempts     map[string]int   // the number of pops with each attempt id
	retentions   []int64          // the retention times that operators have asked for, in milliseconds
	toured       bool             // see tour
	beyondBrokers

	seed     uint64
	uniques  int // see Draw.unique
	readings map[subscription]*reading
	commits  map[groupQueue][]commit
	// decoded and defaultGroups save work. Every replica has the same rows.
	decoded       map[string]any
	defaultGroups map[string]*wire.SubscriptionGroupConfig
}

// process is one incarnation of a server.
type process struct {
	name     string
	kind     *Server
	started  int64
	open     []*Exchange
	upstream map[requestID][]*Exchange // the requests that it has passed on
	// One of these is set.
	broker     *brokerState
	namesrv    *nameServer
	controller *controllerState
	proxy      *proxyState
}

// requestID names a request at one node.
type requestID struct {
	session node.SessionID
	opaque  int32
}

// Start lets a model observe a world. The judge and the promises must observe it already. It returns only
// Model.Question and is not inlined, so that a change of the model does not compile the drills again.
//
//go:noinline
func Start(
	w *sim.World, seed uint64, s *setup.Setup, j *judge.Judge, t *judge.Truth, promises *promise.Watch,
	fail func(judge, name, format string, args ...any),
) func(rnd *prng.Source, healing bool) (addr string, requests []wire.Frame) {
	m := &Model{
		world: w, setup: s, judge: j, truth: judge.Written(t), promises: promises, fail: fail,
		serverNodes: s.Servers(), processes: map[string]*process{}, found: map[string]int{}, beyondBrokers: newBeyondBrokers(s),
		stalledUntil: map[string]int64{}, attempts: map[string]int{},
		seed: seed, readings: map[subscription]*reading{}, commits: map[groupQueue][]commit{},
		decoded: map[string]any{}, defaultGroups: map[string]*wire.SubscriptionGroupConfig{},
	}
	w.Observe(m)
	for _, start := range observers {
		w.Observe(start(m))
	}
	return m.Question
}

var observers []func(m *Model) sim.Observer

// observe registers an observer that follows state for some rows. It sees each frame after the model.
func observe(start func(m *Model) sim.Observer) bool {
	observers = append(observers, start)
	return true
}

// OnLife begins and ends the incarnations of servers.
func (m *Model) OnLife(l sim.LifeChange) {
	kind := serverOf(l.Node)
	switch {
	case kind == nil:
	case l.Phase == sim.Booting:
		p := &process{name: l.Node, kind: kind, started: m.world.Now(), upstream: map[requestID][]*Exchange{}}
		m.begin(p, l.Ordinal > 1)
		m.processes[l.Node] = p
	case l.Phase == sim.Down:
		m.forgetDoubts(l.Node)
		delete(m.processes, l.Node)
	}
}

// OnEvent follows the brokers' roles and truncations.
func (m *Model) OnEvent(e event.Event) {
	if p := m.processes[e.Node]; p != nil && p.broker != nil {
		m.seeBrokerEvent(p, e)
	} else if p != nil && p.namesrv != nil {
		p.namesrv.see(e)
	}
}

// OnDeliver opens an exchange, or notes the answer to a request that was passed on.
func (m *Model) OnDeliver(to string, s node.SessionID, f *wire.Frame) {
	p := m.processes[to]
	if p != nil && p.broker != nil && f.Replica != nil {
		p.broker.seeReplication(s, f)
		if f.Replica.Kind == wire.ReplicaAppend {
			p.broker.tell(min(f.Replica.Confirm, f.Replica.Offset), m.world.Now())
		}
	}
	if p == nil || f.Link != wire.Remoting {
		return
	}
	id := requestID{s, f.Head.Opaque}
	if f.Head.Response() {
		p.hear(id, f, m.world.Now())
		p.seeClientAnswer(id, f)
		if p.broker != nil {
			p.broker.advice.seeAnswer(id, f, m.world.Now())
		}
		if p.broker != nil && f.Head.Code != wire.CodeSuccess && setup.IsNamesrv(m.hostOf(to, s)) {
			p.broker.unroutedAt = m.world.Now()
		}
		return
	}
	row := p.kind.row(f.Head.Code)
	if row == nil {
		return
	}
	m.arrivals++
	x := &Exchange{Model: m, process: p, row: row, id: id, Number: m.arrivals, Asked: m.world.Now(), request: asSent(f)}
	x.Request = &x.request
	if p.broker != nil {
		x.arriveAtBroker()
	}
	if f.Head.Code == wire.ReqHeartbeat {
		x.noteOverlap()
	}
	if arrives := p.kind.arrives[f.Head.Code]; arrives != nil {
		arrives(x)
	}
	if !f.Head.Oneway() && row.Allows != nil {
		p.open = append(p.open, x)
	}
}

// asSent copies a frame without its receiver's notes. What it refers to never changes (node.Machine).
func asSent(f *wire.Frame) wire.Frame {
	sent := *f
	sent.Prepared, sent.Caller = nil, nil
	return sent
}

func keep(f *wire.Frame) *wire.Frame { return new(asSent(f)) }

// OnSend judges an answer as it leaves.
func (m *Model) OnSend(from string, s node.SessionID, f *wire.Frame) {
	if m.world.Now() >= m.nextSweep {
		m.sweep()
	}
	p := m.processes[from]
	if p == nil {
		return
	}
	if p.controller != nil {
		m.follow(p)
	}
	if f.Replica != nil && p.broker != nil {
		p.broker.seeReplication(s, f)
		if f.Replica.Kind == wire.ReplicaAppend {
			p.broker.show(f.Replica.Confirm, m.world.Now())
		}
	}
	if f.Link != wire.Remoting {
		return
	}
	id := requestID{s, f.Head.Opaque}
	if !f.Head.Response() {
		p.passOn(id, f)
		if p.broker != nil {
			m.seeCall(p, id, f)
			p.broker.advice.seeRequest(id, f)
			if f.Head.Code == wire.ReqGetRoute {
				p.broker.lookup = routeLookup{m.world.Now(), s}
			}
		}
		return
	}
	i := slices.IndexFunc(p.open, func(x *Exchange) bool { return x.id == id })
	if i < 0 {
		return
	}
	x := p.open[i]
	if moreFollow := x.Request.IsCall() && wire.CallStatus(f.Head.Code) == wire.CallOpen; moreFollow {
		x.streams = true
	} else {
		p.open = slices.Delete(p.open, i, i+1)
	}
	x.answer(f)
}

// OnDrop notes a request that a proxy has written to a dead connection. It cannot know that nobody got it.
func (m *Model) OnDrop(from string, s node.SessionID, f *wire.Frame) {
	if p := m.processes[from]; p != nil && p.proxy != nil && f.Link == wire.Remoting && !f.Head.Response() {
		p.passOn(requestID{s, f.Head.Opaque}, f)
	}
}

// passOn notes a request that a server makes, if one that it holds asks the same.
func (p *process) passOn(id requestID, f *wire.Frame) {
	for _, x := range p.open {
		callsClient := p.broker != nil && (id.session|x.id.session)&node.Dialled == 0 // that has its own rule
		if !callsClient && x.Request.Head.Code == f.Head.Code && asksTheSame(x.Request, f) {
			x.PassedOn = true
			p.upstream[id] = append(p.upstream[id], x)
		}
	}
}

func (p *process) hear(id requestID, f *wire.Frame, now int64) {
	if waiting := p.upstream[id]; waiting != nil {
		delete(p.upstream, id)
		kept := keep(f)
		for _, x := range waiting {
			x.Heard = append(x.Heard, kept)
			if len(waiting) == 1 && f.Head.Code == wire.CodeSuccess {
				x.servedAt = now
			}
		}
	}
}

// asksTheSame compares two requests of one code. A relay may shorten a long poll, and drop the commit of a pull.
func asksTheSame(a, b *wire.Frame) bool {
	if code := a.Head.Code; code == wire.ReqPull || code == wire.ReqLitePull {
		x, errX := a.PullRequest()
		y, errY := b.PullRequest()
		y.SuspendTimeoutMillis, y.SysFlag, y.CommitOffset = x.SuspendTimeoutMillis, x.SysFlag, x.CommitOffset
		return x == y || errX != nil && errY != nil
	}
	if a.Send != nil && b.Send != nil {
		return *a.Send == *b.Send && bytes.Equal(a.Body, b.Body)
	}
	return bytes.Equal(a.Body, b.Body) && sameFields(a.ExtFields(), b.ExtFields())
}

// sameFields ignores the order of the fields, and the time for which a pop may wait.
func sameFields(a, b wire.Ext) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(f wire.Field) bool { return f.Key != "pollTime" && !slices.Contains(b, f) })
}

// saysTheSame compares two answers.
func saysTheSame(a, b *wire.Frame) bool {
	if a.Head.Code != b.Head.Code || !bytes.Equal(a.Body, b.Body) {
		return false
	}
	switch {
	case a.PullOK != nil && b.PullOK != nil:
		return *a.PullOK == *b.PullOK
	case a.SendOK != nil && b.SendOK != nil:
		return *a.SendOK == *b.SendOK
	}
	return sameFields(a.ExtFields(), b.ExtFields())
}

// sweepPeriod is how often the model looks for what is overdue.
const sweepPeriod = 250 * time.Millisecond

func (m *Model) sweep() {
	m.nextSweep = m.world.Now() + int64(sweepPeriod)
	m.world.EachHalfOpen(func(a, b string) { // Its time-out runs from its next data, which may come long after the fault.
		if serverOf(a) != nil && serverOf(b) != nil {
			m.stall(a, b, sweepPeriod)
		}
	})
	m.doubted = slices.DeleteFunc(m.doubted, (*Exchange).judgeAgain)
	for _, n := range m.world.Nodes() {
		p := m.processes[n.Name()]
		if p == nil {
			continue
		}
		p.open = slices.DeleteFunc(p.open, (*Exchange).givenUp)
		if p.broker != nil {
			m.sweepBroker(p)
		}
	}
}

func (m *Model) forgetDoubts(name string) {
	m.doubted = slices.DeleteFunc(m.doubted, func(x *Exchange) bool {
		return x.name == name && m.judge.Checks.Skips(checker.ModelAnswer, true)
	})
}

// Calm reports whether no fault has touched a node lately before an instant, or since.
func (m *Model) Calm(name string, since int64) bool {
	return !m.truth.Troubled(name, faultmodel.Lately(since))
}

// AllCalm reports whether every server has run, and been calm, since an instant.
func (m *Model) AllCalm(since int64) bool {
	return !slices.ContainsFunc(m.serverNodes, func(name string) bool {
		p := m.processes[name]
		return p == nil || p.started > faultmodel.Lately(since) || !m.Calm(name, since)
	})
}

func (m *Model) connected(name string, s node.SessionID) bool {
	_, open := m.world.Node(name).Peer(s)
	return open
}

// hostOf names the node at the far end of an open connection.
func (m *Model) hostOf(name string, s node.SessionID) string {
	peer, _ := m.world.Node(name).Peer(s)
	host, _, _ := strings.Cut(peer.Addr, ":")
	return host
}

// OnRetransmit notes a packet that a node will long wait for.
func (m *Model) OnRetransmit(from, to string, wait time.Duration) {
	if wait >= time.Second/2 {
		m.stall(from, to, wait)
	}
}

func (m *Model) stall(a, b string, wait time.Duration) {
	until := m.world.Now() + int64(wait)
	m.stalledUntil[a] = max(m.stalledUntil[a], until)
	m.stalledUntil[b] = max(m.stalledUntil[b], until)
}

// stalled reports whether a node has had a half-open connection to a server, or a long retransmission, since an instant.
func (m *Model) stalled(name string, since int64) bool {
	until, ever := m.stalledUntil[name]
	return ever && until > since
}

// maxRepeats bounds the findings of one name about one kind of request.
const maxRepeats = 2

// counts reports whether a finding is among the first of its kind.
func (m *Model) counts(kind string) bool {
	m.found[kind]++
	return m.found[kind] <= maxRepeats
}

// late reports something that a server should have done by now.
func (m *Model) late(name, what string, due int64) {
	if m.counts("late") {
		m.fail("answer", "late", "%s owes %s since %s, and no fault explains that", name, what, script.Instant(due))
	}
}
