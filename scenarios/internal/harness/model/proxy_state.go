package model

import (
	"slices"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/proxy"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

// proxyState is what one incarnation of a proxy has been told by the other servers. The rows of those have judged it,
// so a proxy's answer is right if it is the right translation.
type proxyState struct {
	o       *proxy.Options
	sent    map[requestID]*errand
	errands []*errand // with an answer, for the gRPC calls that are open
	checks  []*errand // brokers' checks of transactions, in the present step

	routes    map[string][]wire.QueueData // by topic: all that name servers have said
	kinds     map[string][]string         // by topic: the message types that brokers have said
	orderly   map[node.SessionID]bool     // the connections that have locked queues
	goodbyes  map[string]int64            // when each gRPC client's last goodbye arrived, or was answered
	lastEnded map[wire.Method]int64       // when a call of each method was last answered
}

// errand is a request that a proxy has made, with its answer.
type errand struct {
	group           string // "" for a name server
	request, answer *wire.Frame
	answered        int64
}

var _ = observe(func(m *Model) sim.Observer { return &errands{Model: m} })

// errands follows the requests that proxies make for gRPC calls.
type errands struct {
	sim.Deaf
	Model *Model
}

// OnEvent notes when a group has last changed its master.
func (e *errands) OnEvent(ev event.Event) {
	if ev.Kind == event.Writable || ev.Kind == event.NotWritable || ev.Kind == event.Demoted {
		e.Model.masterChanged = ev.At
	}
}

func isCall(x *Exchange) bool { return x.Request.IsCall() }

// OnSend notes a request.
func (e *errands) OnSend(from string, s node.SessionID, f *wire.Frame) {
	if !setup.IsProxy(from) || f.Head.Response() || f.Head.Oneway() || s&node.Dialled == 0 {
		return
	}
	p := e.Model.processes[from]
	switch f.Head.Code {
	case wire.ReqPull, wire.ReqUpdateConsumerOffset, wire.ReqGetClusterInfo:
	case wire.ReqGetRoute, wire.ReqGetTopicSettings:
		p.proxy.sent[requestID{s, f.Head.Opaque}] = &errand{request: keep(f)}
	default:
		if peer, _ := e.Model.world.Node(from).Peer(s); slices.ContainsFunc(p.open, isCall) && (peer.Translated || f.Send == nil || f.Send.ProducerGroup == f.Send.Topic) {
			p.proxy.sent[requestID{s, f.Head.Opaque}] = &errand{request: keep(f)}
		}
	}
}

// OnDeliver notes an answer, or a broker's check of a transaction.
func (e *errands) OnDeliver(to string, s node.SessionID, f *wire.Frame) {
	if !setup.IsProxy(to) || s&node.Dialled == 0 {
		return
	}
	p, id, now := e.Model.processes[to], requestID{s, f.Head.Opaque}, e.Model.world.Now()
	ps := p.proxy
	group := func() string {
		if host := e.Model.hostOf(to, s); setup.IsBroker(host) {
			return setup.GroupOf(host)
		}
		return ""
	}
	if f.Head.Code == wire.ReqCheckTransaction && !f.Head.Response() {
		ps.checks = slices.DeleteFunc(ps.checks, func(old *errand) bool { return old.answered < now })
		ps.checks = append(ps.checks, &errand{group: group(), request: keep(f), answered: now})
	}
	done := ps.sent[id]
	if done == nil || !f.Head.Response() {
		return
	}
	delete(ps.sent, id)
	done.group, done.answer, done.answered = group(), keep(f), now
	ps.learn(done)
	oldest := now
	if i := slices.IndexFunc(p.open, func(x *Exchange) bool { return isCall(x) && !x.streams }); i >= 0 {
		oldest = p.open[i].Asked
	}
	for len(ps.errands) > 0 && ps.errands[0].answered < oldest {
		ps.errands = ps.errands[1:]
	}
	ps.errands = append(ps.errands, done)
}

func (e *errand) succeeded() bool { return e.answer.Head.Code == wire.CodeSuccess }

func (e *errand) field(key string) string {
	value, _ := e.request.Head.Ext.Get(key)
	return value
}

// queues are those of a route.
func (e *errand) queues() []wire.QueueData {
	var route wire.RouteData
	_ = wire.UnmarshalBody(e.answer.Body, &route) // a refusal has none
	return route.QueueDatas
}

// learn keeps what a proxy may remember of a topic.
func (ps *proxyState) learn(e *errand) {
	topic := e.field("topic")
	var config wire.TopicConfig
	switch {
	case e.request.Head.Code == wire.ReqGetRoute && e.field(wire.AwayField) != "":
		for _, q := range e.queues() {
			if !slices.Contains(ps.routes[topic], q) {
				ps.routes[topic] = append(ps.routes[topic], q)
			}
		}
	case e.request.Head.Code == wire.ReqGetTopicSettings && e.succeeded() && wire.UnmarshalBody(e.answer.Body, &config) == nil:
		kind := config.Attributes[wire.TypeAttribute]
		ps.kinds[topic] = append(without(ps.kinds[topic], kind), kind)
	}
}

// errandsOf lists the requests of a code that were answered during the exchange.
func (x *Exchange) errandsOf(code int32, matches func(*errand) bool) (all []*errand) {
	for _, e := range x.proxy.errands {
		if e.answered >= x.Asked && e.request.Head.Code == code && matches(e) {
			all = append(all, e)
		}
	}
	return all
}

// outage reports whether a proxy may have lacked a master or a name server, or room, during the exchange.
func (x *Exchange) outage() bool {
	const ampleBytes = 4 << 20
	for g := range x.setup.Groups {
		// A name server that has lost power hears of a master only with its next registration.
		lists := func(name string) bool {
			p := x.processes[name]
			return p != nil && p.namesrv != nil && p.namesrv.listsMaster(setup.GroupName(g), x.Asked)
		}
		master := x.processes[x.masterOf(g)]
		if master == nil || master.broker.writableSince > x.Asked || !slices.ContainsFunc(x.serverNodes, lists) {
			return true
		}
	}
	limited := min(x.proxy.o.MaxClientBytes, x.proxy.o.MaxHeldBytes) < ampleBytes || x.setup.LoadPercent > 0
	lately := faultmodel.Lately(x.Asked)
	return !x.AllCalm(x.Asked) || x.masterChanged > lately || x.stalled(x.name, lately) || limited || !x.truth.Unscripted
}
