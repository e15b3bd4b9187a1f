package broker

import (
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

// popHandlers refuse every request of pop consumption with the remedy.
func (b *Broker) popHandlers() (rows []handler) {
	refuse := func(_ node.Now, s node.SessionID, f *wire.Frame) {
		b.env.Reject(s, f, wire.CodeRequestCodeNotSupported, notSupported(f.Head.Code)+
			": Lockstep has no pop consumption or broker-side rebalancing; use a push or lite pull consumer with clientRebalance=true")
	}
	for _, code := range []int32{wire.ReqQueryAssignment, wire.ReqSetMessageRequestMode, wire.ReqPop, wire.ReqAck, wire.ReqBatchAck,
		wire.ReqPeek, wire.ReqChangeInvisible, wire.ReqNotification, wire.ReqPollingInfo} {
		rows = append(rows, handler{code, "pop consumption (refused)", acl.AnyUser, refuse, nil})
	}
	return rows
}
