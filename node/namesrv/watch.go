package namesrv

import (
	"slices"
	"strconv"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

// watch is a held code 106, by which a proxy learns of a new master at once.
type watch struct {
	session node.SessionID
	head    wire.Head
	version uint64 // that the asker knows
	until   node.Time
}

// holdWatch keeps f if it is a watch. It replaces an earlier watch of the session.
func (n *NameServer) holdWatch(s node.SessionID, f *wire.Frame) bool {
	text, ok := f.Head.Ext.Get(wire.WatchField)
	if !ok || f.Head.Code != wire.ReqGetClusterInfo || f.Head.Oneway() {
		return false
	}
	version, _ := strconv.ParseUint(text, 10, 64) // any other text is out of date
	n.watches = slices.DeleteFunc(n.watches, func(w watch) bool { return w.session == s })
	n.watches = append(n.watches, watch{s, wire.Head{Opaque: f.Head.Opaque, Sealed: f.Head.Sealed}, version, n.now.Mono.Add(wire.WatchPeriod)})
	return true
}

// settleWatches answers the watches that are out of date or have waited for a period.
func (n *NameServer) settleWatches() {
	var body []byte
	n.watches = slices.DeleteFunc(n.watches, func(w watch) bool {
		current := w.version == n.groups.version
		if current && n.now.Mono < w.until {
			return false
		}
		reply := wire.NewResponse(&w.head, wire.CodeSuccess, nil, nil)
		reply.Head.Ext.Set(wire.WatchField, strconv.FormatUint(n.groups.version, 10))
		if !current {
			if body == nil {
				body = n.watchBody()
			}
			reply.Body = body
		}
		n.out.Send(w.session, reply)
		return true
	})
}

func (n *NameServer) watchBody() []byte {
	view := wire.ClusterWatch{BrokerAddrTable: map[string]wire.BrokerData{}, MasterEpochs: map[string]ha.MasterEpoch{}}
	for _, g := range n.groups.sorted() {
		view.BrokerAddrTable[g.name] = g.data()
		if m := g.slot(masterRole); m != nil {
			view.MasterEpochs[g.name] = m.claim.epoch
		}
	}
	return wire.MarshalBody(&view)
}
