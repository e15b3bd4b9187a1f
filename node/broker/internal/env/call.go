package env

import (
	"time"

	"lockstep/node"
	"lockstep/node/wire"
)

// Call is an outstanding request: a field, at most one of a kind. Its answer is
// matched by session and opaque; anything else is late and ignored.
type Call struct {
	Open    bool
	Session node.SessionID
	Opaque  int32
	Sent    node.Time
}

// Begin records a request that was just sent.
func (c *Call) Begin(opaque int32, s node.SessionID, now node.Time) {
	*c = Call{Open: true, Session: s, Opaque: opaque, Sent: now}
}

// Answers reports whether f is the answer.
func (c *Call) Answers(s node.SessionID, f *wire.Frame) bool {
	return c.Open && c.Session == s && c.Opaque == f.Head.Opaque && f.Head.Response()
}

// Expired reports that no answer came in time: the outcome is unknown.
func (c *Call) Expired(now node.Time, timeout time.Duration) bool {
	return c.Open && now >= c.Sent.Add(timeout)
}

// Deadline is when the call expires.
func (c *Call) Deadline(timeout time.Duration) node.Time {
	if !c.Open {
		return node.Never
	}
	return c.Sent.Add(timeout)
}

// NextOpaque numbers the requests of this life.
func (en *Env) NextOpaque() int32 {
	en.lastOpaque = en.lastOpaque%(1<<31-1) + 1
	return en.lastOpaque
}

// Request sends a request to a controller, a name server or another broker. They
// are sealed: a damaged frame between Lockstep nodes is dropped, not believed.
func (en *Env) Request(s node.SessionID, opaque, code int32, header any, body []byte) {
	if en.Audit != nil {
		en.Audit.requested(opaque, header)
	}
	f := &en.Fx.Begin(s).Frame
	*f = wire.NewRequest(code, opaque, header, body)
	f.Head.Sealed = true
}

// Dial opens an outgoing stream and returns its id.
func (en *Env) Dial(link wire.Link, addr string, kind sessionKind) node.SessionID {
	s := en.NewSession(kind)
	en.Fx.Dials = append(en.Fx.Dials, node.Dial{Session: s, Link: link, Addr: addr})
	return s
}

// NewSession numbers an outgoing stream.
func (en *Env) NewSession(kind sessionKind) node.SessionID {
	en.lastDial++
	s := node.Dialled | node.SessionID(en.lastDial)
	en.sessions[s] = kind
	return s
}
