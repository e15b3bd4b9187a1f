package messaging

import (
	"maps"
	"slices"

	"lockstep/node"
	"lockstep/node/wire"
)

// ListsConnections reports a remoting request for the members of a consumer or producer group.
func ListsConnections(f *wire.Frame) bool {
	return (f.Head.Code == wire.ReqGetConsumerConnections || f.Head.Code == wire.ReqGetProducerConnections) && !f.Head.Response() && !f.Head.Oneway()
}

// listingUser owns the courier of such requests, whatever user they name: no broker has checked that yet.
// No token can name it.
const listingUser = "admin tools"

// ListConnections answers such a request from all broker groups. The dashboard sends it to a proxy's address.
func (s *Service) ListConnections(now node.Now, session node.SessionID, f *wire.Frame) {
	s.now = now
	conn := s.connections[session]
	if conn == nil {
		return
	}
	c := &call{conn: conn, client: s.courier(conn, listingUser)}
	refusal := wire.NewFailure(&f.Head, wire.CodeServiceNotAvailable, "service not available: no broker group answers, or the proxy has proxyMaxConnections clients")
	if c.client == nil {
		s.out.Send(session, refusal)
		return
	}
	var all wire.ConsumerConnection // a producer group has only the connections
	answer := s.within(c, heartbeatWait, func(bool) {
		switch {
		case s.connections[session] == nil:
		case len(all.ConnectionSet) == 0:
			s.out.Send(session, refusal)
		case f.Head.Code == wire.ReqGetProducerConnections:
			s.out.Send(session, wire.NewResponse(&f.Head, wire.CodeSuccess, nil, wire.MarshalBody(wire.ProducerConnection{ConnectionSet: all.ConnectionSet})))
		default:
			s.out.Send(session, wire.NewResponse(&f.Head, wire.CodeSuccess, nil, wire.MarshalBody(all)))
		}
	})
	open := 0
	open = s.askEverywhere(c, *f, func(part *wire.Frame) {
		var members wire.ConsumerConnection
		if part.Head.Code != wire.CodeSuccess {
			refusal = wire.NewFailure(&f.Head, part.Head.Code, part.Head.Remark)
		} else if wire.UnmarshalBody(part.Body, &members) == nil {
			all = merged(all, members)
		}
		open--
		if open == 0 {
			answer()
		}
	})
	if open == 0 {
		answer()
	}
}

// merged lists each client once.
func merged(a, b wire.ConsumerConnection) wire.ConsumerConnection {
	if len(a.ConnectionSet) == 0 {
		return b
	}
	known := map[string]bool{}
	for _, c := range a.ConnectionSet {
		known[c.ClientID] = true
	}
	a.ConnectionSet = append(a.ConnectionSet, slices.DeleteFunc(b.ConnectionSet, func(c wire.Connection) bool { return known[c.ClientID] })...)
	if a.SubscriptionTable != nil {
		maps.Copy(a.SubscriptionTable, b.SubscriptionTable) // tidy:allow the order of a copy cannot be seen
	}
	return a
}
