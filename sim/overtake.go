package sim

import (
	"slices"

	"lockstep/netsim"
	"lockstep/node"
	"lockstep/node/wire"
)

// deferClients moves the waiting facts of clients after all others. Each session keeps its order.
func (n *host) deferClients() {
	waiting := n.inbox[n.head:]
	var deferred []input
	kept := 0
	for i := range waiting {
		if n.mayWait(&waiting[i], deferred) {
			deferred = append(deferred, waiting[i])
			continue
		}
		waiting[kept] = waiting[i]
		kept++
	}
	copy(waiting[kept:], deferred)
}

// mayWait is the rule of the real host's turns, for accepted sessions.
func (n *host) mayWait(in *input, deferred []input) bool {
	f := &in.fact
	switch {
	case in.kind != inputNet, f.Kind == netsim.SessionUp, f.Session&node.Dialled != 0:
		return false
	case slices.ContainsFunc(deferred, func(earlier input) bool { return earlier.fact.Session == f.Session }):
		return true
	case f.Kind == netsim.Receive:
		return f.Frame.Link == wire.Remoting && f.Frame.Head.Code != wire.ReqBrokerHeartbeat
	}
	peer, known := n.peers.Get(f.Session)
	return known && peer.Link == wire.Remoting
}
