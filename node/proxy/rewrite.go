package proxy

import (
	"strings"

	"lockstep/node/internal/relay"
	"lockstep/node/wire"
	"lockstep/storage"
)

// rewriteRoute puts the proxy in the brokers' place in a name server's answer.
func (p *Proxy) rewriteRoute(request *wire.Head, f *wire.Frame) {
	var err error
	switch request.Code {
	case wire.ReqGetRoute:
		var route wire.RouteData
		err = wire.UnmarshalBody(f.Body, &route)
		for i, d := range route.BrokerDatas {
			route.BrokerDatas[i] = p.advertise(d)
		}
		f.Body = wire.MarshalBody(&route)
	case wire.ReqGetNotices: // the name server has checked the caller's right
		f.Body = p.notices().Encode()
	case wire.ReqGetClusterInfo:
		var info wire.ClusterInfo
		err = wire.UnmarshalBody(f.Body, &info)
		for name, d := range info.BrokerAddrTable { // tidy:unordered each entry is replaced alone
			info.BrokerAddrTable[name] = p.advertise(d)
		}
		f.Body = wire.MarshalBody(&info)
		if len(p.o.Groups) == 0 {
			f.Head.Ext.Set(wire.NoGroupsField, "true")
		}
	}
	if err != nil {
		*f = wire.NewFailure(&f.Head, wire.CodeSystemError, "the proxy cannot read the name server's answer: "+err.Error())
	}
}

// advertise names the proxy as master even during an election: a Go producer that sees a
// route without one sends nothing until its next poll.
func (p *Proxy) advertise(d wire.BrokerData) wire.BrokerData {
	for _, g := range p.groups {
		if g.Group == d.BrokerName {
			d.BrokerAddrs = map[int64]string{relay.MasterRole: g.advertised}
			return d
		}
	}
	if !p.o.GRPCOnly && !strings.HasSuffix(d.BrokerName, wire.AwaySuffix) {
		p.bypassed++
	}
	return d
}

// rewriteStoreHost makes the proxy the store host of messages for a consumer that sends code 36 to that address, where
// the broker may be dead or out of reach. An orderly Go consumer does, and is known by its locks.
func rewriteStoreHost(host storage.Host) relay.Rewrite {
	orderly := false
	return func(request *wire.Head, f *wire.Frame) {
		orderly = orderly || request.Code == wire.ReqLockBatch
		if request.Code == wire.ReqPull && (orderly || wire.ClientOf(request).SendsBackToStoreHost) {
			f.Body = storage.WithStoreHost(f.Body, host)
		}
	}
}
