package messaging

import (
	"slices"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/node"
	"lockstep/node/internal/relay"
	"lockstep/node/wire"
)

const (
	// tunnelBit marks the sessions under which the relay knows tunnels. No host uses it.
	tunnelBit node.SessionID = 1 << 62
	// maxHolds is through how many holds a request that nobody will repeat waits for a master.
	maxHolds = 24
	// leastHold tells a request that was held from one that failed at once.
	leastHold = 40 * time.Millisecond
)

// tunnel is a client's place in the relay, and so its connection to one master.
type tunnel struct {
	session node.SessionID
	client  *client // nil for lookups
	target  *relay.Target
	opaque  int32
	asked   map[int32]question
	watches map[watchKey]*watch
}

// question is a request that the relay has yet to answer.
type question struct {
	call *call
	then func(*wire.Frame) // may be nil
}

// tunnel finds the client's tunnel to a broker group, or returns nil.
func (c *client) tunnel(group string) *tunnel {
	for _, t := range c.tunnels {
		if t.target.Group == group {
			return t
		}
	}
	return nil
}

// tunnelTo finds or opens a client's tunnel to a broker group.
func (s *Service) tunnelTo(c *client, group string) *tunnel {
	t := c.tunnel(group)
	if t == nil {
		t = s.openTunnel(c.from, s.relay.Follow(group))
		t.client, c.tunnels = c, append(c.tunnels, t)
		s.relay.Translate(t.session)
	}
	return t
}

func (s *Service) openTunnel(from string, to *relay.Target) *tunnel {
	s.lastTunnel++
	t := &tunnel{session: tunnelBit | s.lastTunnel, target: to, asked: map[int32]question{}}
	s.tunnels[t.session] = t
	s.relay.Open(t.session, from, to, nil)
	return t
}

// ask sends a call's request to the master of a group, with the call's credentials. then gets the
// answer, unless the call has gone.
func (s *Service) ask(c *call, group string, f wire.Frame, then func(*wire.Frame)) {
	c.token.Attach(&f)
	s.submit(s.tunnelTo(c.client, group), &f, question{c, then})
}

// tell sends a request whose answer does not matter, with credentials that a broker has accepted.
func (s *Service) tell(t *tunnel, f wire.Frame) {
	s.ask(&call{client: t.client, token: t.client.token}, t.target.Group, f, nil)
}

// insist repeats a request through an outage that outlasts the hold, while it is wanted.
func (s *Service) insist(c *call, group string, f wire.Frame, wanted func() bool) {
	var try func(left int)
	try = func(left int) {
		asked := s.now.Mono
		s.ask(c.background(), group, f, func(answer *wire.Frame) {
			if unserved(answer) && left > 1 && s.now.Mono.Sub(asked) >= leastHold && wanted() {
				try(left - 1)
			}
		})
	}
	try(maxHolds)
}

func always() bool { return true }

// unserved reports an answer that may be the relay's, and then says nothing about a broker.
func unserved(f *wire.Frame) bool {
	return f.Head.Code == wire.CodeServiceNotAvailable || f.Head.Code == wire.CodeSystemError
}

func (s *Service) submit(t *tunnel, f *wire.Frame, q question) {
	wire.Seal(f)
	t.opaque++
	f.Head.Opaque, t.asked[t.opaque] = t.opaque, q
	q.call.origin().waits++
	if t.client != nil {
		t.client.questions++
	}
	s.relay.Receive(s.now.Mono, t.session, f)
}

// fromRelay takes an answer, or a broker's request for the client.
func (s *Service) fromRelay(t *tunnel, f *wire.Frame) {
	switch {
	case f.Head.Response():
		s.answered(t, f)
	case f.Head.Code == wire.ReqCheckTransaction && t.client != nil:
		s.checkTransaction(t, f)
	case !f.Head.Oneway():
		refusal := wire.NewFailure(&f.Head, wire.CodeRequestCodeNotSupported, "this is a gRPC client, which does not serve the request")
		s.relay.Receive(s.now.Mono, t.session, &refusal)
	}
}

func (s *Service) answered(t *tunnel, f *wire.Frame) {
	q := t.asked[f.Head.Opaque]
	delete(t.asked, f.Head.Opaque)
	q.call.origin().waits--
	if t.client != nil {
		t.client.questions--
	}
	if t.client != nil && !unserved(f) {
		s.healthOf(t.target.Group).heard(s.now.Mono)
		if f.Head.Code != wire.CodeNoPermission {
			s.accept(q.call)
		}
	}
	if denied(f) && t.client != nil {
		s.tokens.noteDenial(q.call.token, t.target.Group, s.now.Mono)
	}
	if q.then != nil && !q.call.gone() {
		q.then(f)
	}
	s.review(q.call.client)
	s.review(q.call.origin().client)
}

// accept notes that a broker has accepted a call's credentials.
func (s *Service) accept(c *call) {
	c.client.token, c.client.authenticated = c.token, true
	if c.conn != nil {
		c.conn.authenticated = true
	}
	origin := c.origin()
	news := !origin.accepted
	origin.accepted = true
	if news && slices.Contains(c.client.streams, origin) {
		s.announce(origin.client)
	}
}

var noGroups = status(pb.Code_HA_NOT_AVAILABLE, "no name server lists a broker group: start a broker, and check namesrvAddr")

// someGroups are the broker groups to ask for a call that names none. A proxy without proxyGroups
// follows none at its start, and has none until a name server lists one.
func (s *Service) someGroups() []*relay.Target {
	if groups := s.relay.Groups(); len(groups) > 0 {
		return groups
	}
	return s.relay.FollowAll()
}

// awaitGroups continues a call with someGroups, or refuses it if there are none by the given time.
func (s *Service) awaitGroups(c *call, end node.Time, then func([]*relay.Target)) {
	switch groups := s.someGroups(); {
	case len(groups) > 0:
		then(groups)
	case s.now.Mono >= end:
		s.refuse(c, noGroups)
	default:
		s.after(c, patience, func() { s.awaitGroups(c, end, then) })
	}
}

// askAny asks groups until one succeeds: the responsive ones first, and the next when one has
// refused or keeps the call waiting. If none succeeds, then gets the first refusal.
func (s *Service) askAny(c *call, groups []*relay.Target, f wire.Frame, then func(*wire.Frame)) {
	var refusal *wire.Frame
	var next func()
	left, open, done := slices.Clone(groups), len(groups), false
	next = func() {
		if done || len(left) == 0 {
			return
		}
		i := max(0, slices.IndexFunc(left, s.responsive))
		group := left[i].Group
		left = slices.Delete(left, i, i+1)
		proceed := s.within(c, patience, func(late bool) {
			s.healthOf(group).silent = s.healthOf(group).silent || late
			next()
		})
		s.ask(c, group, f, func(answer *wire.Frame) {
			open--
			final := answer.Head.Code == wire.CodeSuccess || answer.Head.Code == wire.CodeNoPermission
			if refusal == nil {
				refusal = new(*answer)
			}
			if !done && (final || open == 0) {
				done = true
				if answer.Head.Code != wire.CodeSuccess {
					answer = refusal
				}
				then(answer)
			}
			proceed()
		})
	}
	next()
}

// askEverywhere sends a request to every broker group that may exist, and returns how many answers
// will come. Calls may have gone to other proxies, so nothing here says which groups a client uses.
func (s *Service) askEverywhere(c *call, f wire.Frame, then func(*wire.Frame)) (asked int) {
	for _, target := range s.relay.FollowAll() {
		via := c.background()
		if c.client.tunnel(target.Group) == nil {
			if target.Deserted || target.Addr == "" {
				continue
			}
			if courier := s.courier(c.conn, c.client.user); courier != nil {
				via.client = courier
			}
		}
		s.ask(via, target.Group, f, then)
		asked++
	}
	return asked
}
