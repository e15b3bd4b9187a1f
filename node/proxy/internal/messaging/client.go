package messaging

import (
	"fmt"
	"slices"
	"time"

	"lockstep/node"
	"lockstep/node/internal/relay"
	"lockstep/node/wire"
)

const (
	maxClientID             = 256
	maxClientsPerConnection = 256
	// maxStrangers takes its place until a broker has accepted a request from the connection.
	maxStrangers = 16
	// clientExpiry is RocketMQ's. A silent client gives way to a new one of its connection.
	clientExpiry = 120 * time.Second
	// tunnelBit marks the sessions under which the relay knows tunnels. No host uses it.
	tunnelBit node.SessionID = 1 << 62
)

// connection is a session of the proxy. The Python and Node clients of one process share it.
type connection struct {
	session       node.SessionID
	from          string
	clients       []*client
	calls         map[int32]*call
	bytes         int64
	authenticated bool
}

// client is one producer or consumer on one connection.
type client struct {
	conn     *connection
	id       string
	language string
	token    wire.Token // of its latest call
	seen     node.Time
	calls    int
	tunnels  []*tunnel // one for each broker group that it has used
	dropped  bool
	left     bool // its latest call was its termination
	registration
}

// tunnel is a client's place in the relay, and so its connection to one master.
type tunnel struct {
	session node.SessionID
	client  *client // nil for lookups
	target  *relay.Target
	opaque  int32
	asked   map[int32]question
	owner   string // under which this group renews the client's messages; "" before such a receive
}

// question is a request that the relay has yet to answer.
type question struct {
	call *call // nil if no call waits
	then func(*wire.Frame)
}

// join finds or adds the client of a call, unless there are too many.
func (s *Service) join(c *call) bool {
	conn, id := c.conn, c.head.ClientID
	if c.client = conn.client(id); c.client == nil {
		conn.clients = slices.DeleteFunc(conn.clients, func(old *client) bool {
			expired := old.calls == 0 && (old.left || s.now.Mono.Sub(old.seen) >= clientExpiry)
			if expired {
				s.dropClient(old)
			}
			return expired
		})
		full := len(conn.clients) >= maxClientsPerConnection || len(conn.clients) >= maxStrangers && !conn.authenticated
		if full || max(s.clients, s.relay.Clients()) >= s.config.MaxClients {
			return false
		}
		s.clients++
		c.client = &client{conn: conn, id: id, language: languageOf(c.head.Language)}
		conn.clients = append(conn.clients, c.client)
	}
	c.client.token, c.client.seen, c.client.left = c.token, s.now.Mono, false
	c.client.calls++
	return true
}

func (s *Service) dropClient(c *client) {
	s.clients--
	for _, t := range c.tunnels {
		delete(s.tunnels, t.session)
		s.relay.SessionDown(s.now.Mono, t.session)
	}
	c.tunnels, c.dropped = nil, true
}

// languageOf gives remoting's name for the metadata x-mq-language.
func languageOf(name string) string {
	switch name {
	case "GOLANG", "GO":
		return wire.LanguageGo
	case "DOT_NET", "DOTNET":
		return "DOTNET"
	case wire.LanguageJava, "CPP", "PYTHON", "PHP", "RUBY", "RUST", "NODE_JS":
		return name
	}
	return wire.LanguageOther
}

// ownerOf names the holder of a client's auto-renewed messages. The name ends with the connection,
// so that a message whose delivery died with it is not renewed for a client that never got it.
func (s *Service) ownerOf(t *tunnel) string {
	if c := t.client; t.owner == "" {
		s.owners++
		t.owner = fmt.Sprintf("%s %d %d %d", c.id, s.now.Wall, s.now.Mono, s.owners)
	}
	return t.owner
}

// disown ends the renewal of a client's messages in all broker groups.
func (c *client) disown() {
	for _, t := range c.tunnels {
		t.owner = ""
	}
}

// client finds a client by its id, or returns nil.
func (conn *connection) client(id string) *client {
	if i := slices.IndexFunc(conn.clients, func(known *client) bool { return known.id == id }); i >= 0 {
		return conn.clients[i]
	}
	return nil
}

// tunnelTo returns a client's tunnel to a broker group.
func (s *Service) tunnelTo(c *client, group string) *tunnel {
	for _, t := range c.tunnels {
		if t.target.Group == group {
			return t
		}
	}
	t := s.openTunnel(c.conn.from, s.relay.Follow(group))
	t.client, c.tunnels = c, append(c.tunnels, t)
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

// tell sends a request whose answer does not matter.
func (s *Service) tell(t *tunnel, f wire.Frame) {
	t.client.token.Attach(&f)
	s.submit(t, &f, question{})
}

func (s *Service) submit(t *tunnel, f *wire.Frame, q question) {
	wire.Seal(f)
	t.opaque++
	f.Head.Opaque, t.asked[t.opaque] = t.opaque, q
	if q.call != nil {
		q.call.waits++
	}
	s.relay.Receive(s.now.Mono, t.session, f)
}

// fromRelay takes an answer, or a broker's request for the client.
func (s *Service) fromRelay(t *tunnel, f *wire.Frame) {
	switch {
	case f.Head.Response():
		q := t.asked[f.Head.Opaque]
		delete(t.asked, f.Head.Opaque)
		if t.client != nil && !t.client.conn.authenticated {
			t.client.conn.authenticated = s.relay.Authenticated(t.session)
		}
		if q.call != nil {
			q.call.waits--
		}
		if q.then != nil && (q.call == nil || !q.call.gone()) {
			q.then(f)
		}
	case f.Head.Code == wire.ReqCheckTransaction && t.client != nil:
		s.checkTransaction(t, f)
	case !f.Head.Oneway():
		refusal := wire.NewFailure(&f.Head, wire.CodeRequestCodeNotSupported, "this is a gRPC client, which does not serve the request")
		s.relay.Receive(s.now.Mono, t.session, &refusal)
	}
}

// askAny asks groups in turn, those with a master first, until one succeeds. Otherwise then gets
// the first group's refusal.
func (s *Service) askAny(c *call, groups []*relay.Target, f wire.Frame, then func(*wire.Frame)) {
	i := max(0, slices.IndexFunc(groups, func(t *relay.Target) bool { return t.Listed }))
	s.ask(c, groups[i].Group, f, func(answer *wire.Frame) {
		if answer.Head.Code == wire.CodeSuccess || answer.Head.Code == wire.CodeNoPermission || len(groups) == 1 || c.cancelled {
			then(answer)
			return
		}
		first := *answer
		s.askAny(c, slices.Delete(slices.Clone(groups), i, i+1), f, func(next *wire.Frame) {
			if next.Head.Code != wire.CodeSuccess {
				next = &first
			}
			then(next)
		})
	})
}
