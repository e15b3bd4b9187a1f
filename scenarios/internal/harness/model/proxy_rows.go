package model

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/boot"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

func init() {
	proxies.declare([]Row{
		{wire.ReqGetRoute, relayed(rewritesRoute), drawRoute},
		{wire.ReqGetClusterInfo, relayed(rewritesClusterInfo), drawClusterInfo},
		{wire.ReqGetNotices, allowsProxyNotices, plain(wire.ReqGetNotices)},
		{wire.ReqGetConsumerConnections, allowsMergedConnections, drawConnections(wire.ReqGetConsumerConnections)},
		{wire.ReqGetProducerConnections, allowsMergedConnections, drawConnections(wire.ReqGetProducerConnections)},
		{wire.ReqPull, relayed(rewritesStoreHost), nil},
		{wire.ReqHeartbeat, relayed(asksForSubscriptions), nil},
		{wire.ReqUpdateConsumerOffset, relayed(hidesReset), nil},
		{anyCode, relayed(func(*Exchange, *wire.Frame) {}), drawRelayedMistakes},
		{wire.ReqCall, allowsCall, drawCalls},
		{wire.ReqCallMessage, nil, nil},
		{wire.ReqCallEnd, nil, nil},
	})
	proxies.arrives[wire.ReqCall] = (*Exchange).noteGoodbye
	proxies.arrives[wire.ReqCallEnd] = func(end *Exchange) {
		end.open = slices.DeleteFunc(end.open, func(x *Exchange) bool { return x.id == end.id && !x.streams })
	}
	proxies.address = func(d *Draw) string {
		if d.setup.Proxies == 0 {
			return ""
		}
		d.Node = setup.ProxyNode(d.Rnd.Intn(d.setup.Proxies))
		return setup.Addr(d.Node, setup.ProxyPort)
	}
	proxies.patience = proxyPatience
}

// proxyPatience holds whatever the brokers do, because a proxy refuses a request that has waited too long.
func proxyPatience(x *Exchange) time.Duration {
	o, f := x.proxy.o, x.Request
	limit := o.Hold + o.AnswerTimeout + time.Second
	switch pull, _ := f.PullRequest(); {
	case f.MayBeUnheard(), wire.MisreadsRefusal(&f.Head), wire.MisreadsErrors(&f.Head), f.Call().Method == wire.MethodTelemetry:
		return 0 // a refusal is dropped, or a stream stays silent
	case f.IsCall():
		return longestPoll + 4*limit // for credentials, a route, a start and the request itself
	default:
		return limit + time.Duration(pull.SuspendTimeoutMillis+number(x.field("pollTime")))*time.Millisecond
	}
}

// relayed allows an answer that a server has given to the same request. rewrite makes the proxy's changes to a copy of that.
func relayed(rewrite func(x *Exchange, heard *wire.Frame)) func(*Exchange) {
	return func(x *Exchange) {
		if x.Request.Head.Code == wire.ReqLockBatch && x.Answer.Head.Code == wire.CodeSuccess {
			x.proxy.orderly[x.id.session] = true
		}
		var want wire.Frame
		for _, heard := range x.Heard {
			want = *heard
			rewrite(x, &want)
			if saysTheSame(&want, x.Answer) {
				return
			}
		}
		switch {
		case x.refusesByItself():
		case len(x.Heard) == 0:
			x.Wrong("no server has given it an answer")
		default:
			x.Wrong("allowed is the server's %s%s", describe(wire.ResponseName(want.Head.Code), &wire.Frame{Head: want.Head, SendOK: want.SendOK, PullOK: want.PullOK}),
				difference(x.Answer.Body, want.Body))
		}
	}
}

// refusesByItself reports a refusal that the proxy may make. A request that may have reached a broker has an unknown outcome.
func (x *Exchange) refusesByItself() bool {
	const shortestHold = 40 * time.Millisecond
	h := &x.Answer.Head
	if x.servedAt == x.Answered && x.Calm(x.name, x.Asked) {
		return false
	}
	held := x.Answered-x.Asked >= int64(min(shortestHold, x.proxy.o.Hold/2)) || !x.Calm(x.name, x.Asked) || wire.IsFlowControl(h.Remark)
	timedOut := x.PassedOn && x.Answered-x.Asked >= int64(x.proxy.o.Hold) // the network may still be sending it again
	switch h.Code {
	case wire.CodeServiceNotAvailable:
		return held && (x.outage() || timedOut || len(x.Heard) > 0)
	case wire.CodeSystemError:
		return timedOut || x.outage() && (x.PassedOn || held && strings.HasPrefix(h.Remark, wire.RemarkNameServerNotReady))
	case wire.CodeRequestCodeNotSupported:
		return !x.truth.Unscripted // only a drill asks a proxy as if it were a name server
	}
	return false
}

func (x *Exchange) atLookupPort() bool { return x.port() == "" }

// port is the broker group whose port the request has come to. It is "" for the port of the routes.
func (x *Exchange) port() string {
	peer, _ := x.world.Node(x.name).Peer(x.id.session)
	ports, _ := x.proxy.o.GroupPorts() // the proxy has started with them
	for _, p := range ports {
		if !x.proxy.o.GRPCOnly && strings.HasSuffix(peer.Local, ":"+strconv.Itoa(p.Port)) {
			return p.Group
		}
	}
	return ""
}

// portOf is the proxy's port for a group, or 0.
func (ps *proxyState) portOf(group string) int {
	ports, _ := ps.o.GroupPorts()
	for _, p := range ports {
		if p.Group == group && !ps.o.GRPCOnly {
			return p.Port
		}
	}
	return 0
}

// advertised names the proxy as the master of a group that has a port.
func (ps *proxyState) advertised(d wire.BrokerData) wire.BrokerData {
	if port := ps.portOf(d.BrokerName); port != 0 {
		d.BrokerAddrs = map[int64]string{masterRole: setup.Addr(ps.o.Host, port)}
	}
	return d
}

func rewritesRoute(x *Exchange, f *wire.Frame) {
	var route wire.RouteData
	if f.Head.Code == wire.CodeSuccess && wire.UnmarshalBody(f.Body, &route) == nil {
		for i, d := range route.BrokerDatas {
			route.BrokerDatas[i] = x.proxy.advertised(d)
		}
		f.Body = wire.MarshalBody(route)
	}
}

func rewritesClusterInfo(x *Exchange, f *wire.Frame) {
	var info wire.ClusterInfo
	if f.Head.Code == wire.CodeSuccess && wire.UnmarshalBody(f.Body, &info) == nil {
		for name, d := range info.BrokerAddrTable {
			info.BrokerAddrTable[name] = x.proxy.advertised(d)
		}
		f.Body = wire.MarshalBody(info)
		if len(x.proxy.o.Groups) == 0 {
			f.Head.Ext = append(slices.Clone(f.Head.Ext), wire.Field{Key: wire.NoGroupsField, Value: "true"})
		}
	}
}

// rewritesStoreHost is for consumers that return a failed message to the host that it names.
func rewritesStoreHost(x *Exchange, f *wire.Frame) {
	if f.Head.Code == wire.CodeSuccess && (x.proxy.orderly[x.id.session] || wire.ClientOf(&x.Request.Head).SendsBackToStoreHost) {
		host, _ := storage.ParseHost(setup.Addr(boot.ProxyStoreIP, x.proxy.portOf(x.port()))) // it is an address
		f.Body = storage.WithStoreHost(f.Body, host)
	}
}

// noteOverlap marks the heartbeats of one connection that are open together. One may make a relay drop the other.
func (x *Exchange) noteOverlap() {
	for _, o := range x.open {
		if o.id.session == x.id.session && o.Request.Head.Code == wire.ReqHeartbeat {
			o.overlapped, x.overlapped = true, true
		}
	}
}

// asksForSubscriptions lets a relay ask for the full form of a heartbeat, which it needs for a replay.
func asksForSubscriptions(x *Exchange, f *wire.Frame) {
	full := wire.EncodeExt(wire.ClientHeartbeatResponse{HeartbeatV2: true, SubChange: true})
	var h wire.HeartbeatData
	if f.Head.Code == wire.CodeSuccess && sameFields(x.Answer.Head.Ext, full) && (x.overlapped || wire.UnmarshalBody(x.Request.Body, &h) != nil || h.WithoutSub) {
		f.Head.Ext = full
	}
}

// hidesReset gives a stock client the success that RocketMQ gives a commit which a reset has overtaken.
func hidesReset(x *Exchange, f *wire.Frame) {
	if !x.Request.Head.Sealed && f.Head.Code == wire.CodeInvalidParameter && strings.HasPrefix(f.Head.Remark, wire.RemarkOffsetWasReset) {
		f.Head.Code = wire.CodeSuccess
	}
}

func allowsProxyNotices(x *Exchange) {
	if x.atLookupPort() && x.Answer.Head.Code == wire.CodeSuccess && len(x.Heard) > 0 {
		allowsNoNotices(x)
	} else {
		relayed(func(*Exchange, *wire.Frame) {})(x)
	}
}

// allowsMergedConnections demands the first broker group's clients, and those of the others that it lacks.
func allowsMergedConnections(x *Exchange) {
	parts := slices.DeleteFunc(slices.Clone(x.Heard), func(f *wire.Frame) bool { return f.Head.Code != wire.CodeSuccess })
	if !x.atLookupPort() || len(parts) == 0 || x.SkipIf(len(x.Heard) > x.setup.Groups) {
		x.RefusesIf(Maybe(x.atLookupPort() && x.outage()), wire.CodeServiceNotAvailable, "")
		if !x.explained {
			relayed(func(*Exchange, *wire.Frame) {})(x)
		}
		return
	}
	var want wire.ConsumerConnection
	for i, f := range parts {
		var part wire.ConsumerConnection
		_ = wire.UnmarshalBody(f.Body, &part) // the broker's row has judged it
		if i == 0 {
			want = part
			continue
		}
		maps.Copy(want.SubscriptionTable, part.SubscriptionTable)
		want.ConnectionSet = append(want.ConnectionSet, slices.DeleteFunc(part.ConnectionSet, func(c wire.Connection) bool {
			return slices.ContainsFunc(want.ConnectionSet, func(known wire.Connection) bool { return known.ClientID == c.ClientID })
		})...)
	}
	if x.Request.Head.Code == wire.ReqGetProducerConnections {
		x.says(nil, wire.MarshalBody(wire.ProducerConnection{ConnectionSet: want.ConnectionSet}))
	} else {
		x.says(nil, wire.MarshalBody(want))
	}
}

// drawConnections asks for a group that has members, or for one that nobody is in.
func drawConnections(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		f := wire.NewRequest(code, 0, nil, nil)
		f.Head.Ext.Set("consumerGroup", setup.Pick(d.Rnd, setup.WatchGroup, "nobody"))
		if group := d.ownGroup(); d.Rnd.Chance(1, 2) { // a consumer of its own has a filter
			d.Addr, d.Node = setup.Addr(d.Node, setup.ProxyPort+1), cmp.Or(d.masterOf(0), setup.BrokerNode(0, 0))
			d.Before = append(d.Before, askWithBody(wire.ReqHeartbeat, d.heartbeat(d.ownClient(), group)))
			f.Head.Ext.Set("consumerGroup", group)
		}
		f.Head.Ext.Set("producerGroup", setup.Pick(d.Rnd, setup.ProducerGroup, setup.ProducerGroup, "nobody"))
		return f
	}
}

// drawRelayedMistakes has a broker refuse some requests, so that the proxy must pass refusals on.
func drawRelayedMistakes(d *Draw) wire.Frame {
	d.Addr = setup.Addr(d.Node, setup.ProxyPort+1)
	mistake := func() wire.Frame {
		f := wire.NewRequest(setup.Pick(d.Rnd, wire.ReqSendMessageV2, wire.ReqSendBack, wire.ReqPull, wire.ReqHeartbeat, wire.ReqGetConsumerList,
			wire.ReqQueryConsumerOffset, wire.ReqUpdateConsumerOffset, wire.ReqLockBatch, wire.ReqPop, wire.ReqAck), 0, nil, nil)
		wire.Java5.Announce(&f.Head)
		return f
	}
	d.Before = append(d.Before, mistake(), mistake())
	return mistake()
}
