// Package proxy is the stateless access layer for the remoting protocol and for gRPC. Clients use it
// as their name server or endpoint and get routes that name the proxy, so a change of master changes
// nothing for them. See docs/operate/proxy.md.
package proxy

import (
	"cmp"
	"fmt"
	"slices"

	"lockstep/internal/event"
	"lockstep/internal/health"
	"lockstep/internal/invariant"
	"lockstep/internal/metric"
	"lockstep/node"
	"lockstep/node/internal/relay"
	"lockstep/node/proxy/internal/messaging"
	"lockstep/node/wire"
	"lockstep/storage"
)

// Proxy is the machine of a proxy.
type Proxy struct {
	o        Options
	relay    *relay.Relay
	namesrvs *namesrvCheck
	calls    *messaging.Service
	inflated *messaging.InflatedBodies
	checks   messaging.Checks
	groups   []group
	out      node.Effects
	dials    node.SessionID
	stopBy   node.Time // Never until it is told to stop
	bypassed int64     // times that a route named a group without a port here
	warnings []string  // see ShowWarnings
}

// group is a broker group with a port on this proxy.
type group struct {
	*relay.Target
	listen, advertised string
	storeHost          storage.Host // zero if the proxy does not know its IP address
}

var _ node.Machine = (*Proxy)(nil)

// New returns a proxy, or the faults of its options.
func New(o Options) (*Proxy, error) {
	if err := o.Validate(); err != nil {
		return nil, fmt.Errorf("proxy options: %w", err)
	}
	p := &Proxy{o: o, checks: o.checks(), stopBy: node.Never, inflated: messaging.NewInflatedBodies()}
	p.relay = relay.New(relay.Config{Namesrvs: o.NamesrvAddr, Hold: o.Hold, AnswerTimeout: o.AnswerTimeout, MarkEvery: relay.DefaultConfig().MarkEvery,
		Resend: o.Resend, VerifyPolls: true, FailFast: len(o.Groups) > 1, MaxBytes: o.MaxHeldBytes, ClientBytes: o.MaxClientBytes}, p.newSession)
	p.namesrvs = newNamesrvCheck(p.relay)
	p.calls = messaging.New(messaging.Config{Host: o.Host, Port: int32(o.ListenPort), MaxDelay: o.MaxDelay, Checks: p.checks, Hold: o.Hold, Inflated: p.inflated,
		MaxClients: o.MaxConnections, MaxBytes: o.MaxHeldBytes, ConnectionBytes: o.MaxClientBytes}, p.relay)
	if o.GRPCOnly {
		for _, name := range o.Groups {
			p.relay.Follow(name)
		}
		return p, nil
	}
	ports, err := o.GroupPorts()
	for _, g := range ports {
		host, _ := storage.ParseHost(hostPort(cmp.Or(o.StoreIP, o.Host), g.Port))
		p.groups = append(p.groups, group{p.relay.Group(g.Group), hostPort(o.BindAddress, g.Port), hostPort(o.Host, g.Port), host})
	}
	return p, err
}

// Methods lists the gRPC methods that a proxy serves.
func Methods() []wire.Method { return messaging.Methods() }

func (p *Proxy) newSession() node.SessionID {
	p.dials++
	return node.Dialled | p.dials
}

// Listeners are the port for route queries, then one for each group, then that for gRPC.
func (p *Proxy) Listeners() []node.Listener {
	out := []node.Listener{{Link: wire.Remoting, Addr: hostPort(p.o.BindAddress, p.o.ListenPort)}}
	for _, g := range p.groups {
		out = append(out, node.Listener{Link: wire.Remoting, Addr: g.listen})
	}
	grpc := node.Listener{Link: wire.Remoting, Addr: hostPort(p.o.BindAddress, p.o.GRPCPort)}
	if p.o.GRPCPort != 0 && !slices.Contains(out, grpc) {
		out = append(out, grpc)
	}
	return out
}

// SessionUp gives a client's connection to the target of the port that it came in on.
func (p *Proxy) SessionUp(now node.Now, s node.SessionID, peer node.Peer) {
	if s&node.Dialled != 0 {
		p.namesrvs.sessionUp(s)
		p.relay.SessionUp(now.Mono, s)
		return
	}
	if p.relay.Clients() >= p.o.MaxConnections {
		p.out.Closes = append(p.out.Closes, s)
		p.out.Emit(event.Event{Kind: event.FrameRejected, Text: fmt.Sprintf("connection limit %d reached (proxyMaxConnections)", p.o.MaxConnections)})
		return
	}
	p.calls.Open(s, peer.Addr)
	for _, g := range p.groups {
		if g.listen == peer.Local {
			p.relay.Open(s, peer.Addr, g.Target, rewriteStoreHost(g.storeHost))
			return
		}
	}
	p.relay.Open(s, peer.Addr, p.relay.Lookup(), p.rewriteRoute)
}

// PrepareCall implements node.CallServer: it decodes a call on the call's own goroutine.
func (p *Proxy) PrepareCall(f *wire.Frame) { messaging.Prepare(f, &p.checks) }

// Prepare implements node.Preparer. A remoting connection may carry the frames of calls too.
func (p *Proxy) Prepare(_ node.Now, f *wire.Frame, from node.Peer) {
	switch {
	case f.IsCall():
		messaging.Prepare(f, &p.checks)
	case from.Translated:
		messaging.PrepareRecords(f, p.inflated)
	}
}

// Price implements node.Pricer.
func (p *Proxy) Price(f *wire.Frame, from node.Peer) int64 {
	switch {
	case f.IsCall():
		return messaging.Price(f, &p.checks)
	case from.Translated:
		return messaging.PriceOfRecords(f)
	}
	return 0
}

// Receive relays a frame, or serves a gRPC call.
func (p *Proxy) Receive(now node.Now, s node.SessionID, f *wire.Frame) {
	switch {
	case f.IsCall():
		p.calls.Receive(now, s, f)
	case messaging.ListsConnections(f) && p.relay.TargetOf(s) == p.relay.Lookup():
		p.calls.ListConnections(now, s, f)
	case !fromServer(f):
		if !p.namesrvs.receive(now.Mono, s, f) {
			p.relay.Receive(now.Mono, s, f)
		}
	case !f.Head.Oneway():
		p.out.Send(s, wire.NewFailure(&f.Head, wire.CodeRequestCodeNotSupported, "this is a proxy: the namesrvAddr of brokers and proxies must list name servers"))
	}
}

// ShowWarnings sets the warnings that lockstep admin doctor repeats. They must hold no secret.
func (p *Proxy) ShowWarnings(warnings []string) { p.warnings = warnings }

func (p *Proxy) notices() health.Notices {
	return health.Notices{Warnings: p.warnings, Refusals: p.relay.RecentRefusals(), NearlyFull: health.NearlyFull(p.tables())}
}

func (p *Proxy) tables() []health.Table {
	entries, limit := p.calls.Registered()
	return []health.Table{
		health.TableOf("topics and subscriptions of gRPC clients", "", entries, limit),
		health.TableOf("connections", "proxyMaxConnections", p.relay.Clients(), p.o.MaxConnections),
	}
}

// Metrics returns the series that have labels.
func (p *Proxy) Metrics(node.Now) (s metric.Samples) {
	health.AddTableMetrics(&s, p.tables())
	return s
}

// BeginStep implements node.Stepper.
func (p *Proxy) BeginStep(_ node.Now, out node.Outbox) { p.calls.BeginStep(out) }

// StepWork implements node.Stepper.
func (p *Proxy) StepWork() node.Work { return p.calls.StepWork() }

// fromServer reports a request that only brokers and proxies make.
func fromServer(f *wire.Frame) bool {
	switch f.Head.Code {
	case wire.ReqRegisterBroker, wire.ReqUnregisterBroker, wire.ReqBrokerHeartbeat, wire.ReqQueryDataVersion, wire.ReqRelayHello:
		return true
	case wire.ReqGetClusterInfo:
		_, watch := f.Head.Ext.Get(wire.WatchField)
		return watch
	}
	return false
}

// SessionDown records the end of a connection.
func (p *Proxy) SessionDown(now node.Now, s node.SessionID, _ string) {
	p.calls.Close(now, s)
	p.namesrvs.sessionDown(s)
	p.relay.SessionDown(now.Mono, s)
}

// Authenticated implements node.Authenticator. The brokers check the signatures.
func (p *Proxy) Authenticated(s node.SessionID) bool {
	return p.relay.Authenticated(s) || p.calls.Authenticated(s)
}

// DiskDone is never due: a proxy writes nothing.
func (p *Proxy) DiskDone(node.Now, *storage.Result) {
	invariant.That(false, "proxy: a disk result, but it has no disk")
}

// Stop gives open requests one hold time to end.
func (p *Proxy) Stop(now node.Now) {
	p.stopBy = min(p.stopBy, now.Mono.Add(p.o.Hold))
	p.calls.Drain(now) // first, because a draining relay refuses its hand-overs
	p.relay.Drain()
}

// Settle derives the effects.
func (p *Proxy) Settle(now node.Now, fx *node.Effects) {
	p.namesrvs.dropSilent(now.Mono, &p.out)
	p.calls.Settle(now, fx) // and the relay
	p.namesrvs.observe(fx)
	p.namesrvs.ping(now.Mono, p.calls.AwaitsRoute(), &p.out)
	fx.Take(&p.out)
	if p.stopBy != node.Never && (now.Mono >= p.stopBy || p.relay.Idle()) {
		fx.Exit = &node.Exit{Code: node.ExitClean, Reason: "stopped"}
	}
}

// Deadline is when Settle has something to do without a fact.
func (p *Proxy) Deadline() node.Time {
	return min(p.stopBy, p.relay.Deadline(), p.calls.Deadline(), p.namesrvs.deadline())
}

// CheckInvariants asserts the accounting of held bytes.
func (p *Proxy) CheckInvariants() {
	p.relay.Check()
	p.calls.Check()
}

// Conditions make a proxy ready once a name server has answered. It stays ready through
// elections and name server outages, or a load balancer would drop all proxies together.
func (p *Proxy) Conditions() []node.Condition {
	condition := func(name string, ready, ok bool, fault string) node.Condition {
		if ok {
			fault = ""
		}
		return node.Condition{Name: name, Ready: ready, Writable: true, OK: ok, Detail: fault}
	}
	out := []node.Condition{
		condition("running", true, p.stopBy == node.Never, "the proxy is stopping"),
		condition("name server", true, p.relay.Lookup().Addr != "", "none has answered yet: check namesrvAddr"),
	}
	for _, g := range p.groups {
		out = append(out, condition("master of "+g.Group, false, g.Listed, "no name server lists one: check the group and its name in proxyGroups"))
	}
	return out
}

// Gauges reports sizes and counts.
func (p *Proxy) Gauges(report func(string, float64)) {
	s := p.relay.Stats()
	report("proxy_connections", float64(p.relay.Clients()))
	report("proxy_held_requests", float64(p.relay.Held()))
	report("proxy_held_bytes", float64(s.Bytes))
	report("proxy_requests_total", float64(s.Requests))
	report("proxy_sends_resent_total", float64(s.Resent))
	report("proxy_sends_unknown_total", float64(s.Unknown))
	report("proxy_requests_expired_total", float64(s.Expired))
	report("proxy_requests_shed_total", float64(s.Shed))
	report("proxy_routes_bypassed_total", float64(p.bypassed))
	lasting, transient := p.relay.Unseen().Totals()
	report("proxy_unseen_refusals_total", float64(lasting))
	report("proxy_transient_refusals_total", float64(transient))
	report("proxy_reported_refusals_total", float64(p.relay.Unseen().Reported()))
	p.calls.Gauges(report)
}
