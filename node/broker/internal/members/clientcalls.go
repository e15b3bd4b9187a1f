package members

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/env"
	"lockstep/node/wire"
)

const (
	clientCallTimeout = 10 * time.Second
	maxClientCalls    = 8192
	maxCallsPerClient = 1024 // so that a stuck client cannot take every place
)

// clientCall is a request to a client, made on behalf of a caller that waits for the result.
type clientCall struct {
	env.Call
	clientID string
	caller   node.SessionID
	request  wire.Frame // the caller's, without header fields and body
	success  wire.Ext   // header of a successful answer
}

// clientCalls are the unanswered calls, oldest first.
type clientCalls []*clientCall

func (calls clientCalls) deadline() node.Time {
	if len(calls) == 0 {
		return node.Never
	}
	return calls[0].Deadline(clientCallTimeout)
}

func (calls clientCalls) full(s node.SessionID) bool {
	own := 0
	for _, c := range calls {
		if c.Session == s {
			own++
		}
	}
	return own >= maxCallsPerClient || len(calls) >= maxClientCalls
}

// CallClient sends out to a client, and answers the caller's request f when the client has answered.
func (t *Table) CallClient(caller node.SessionID, f *wire.Frame, to *Member, out wire.Frame, success wire.Ext) {
	if t.calls.full(to.Session) || t.env.Budget.Clogged(to.Session) {
		t.env.Reject(caller, f, wire.CodeSystemBusy, "[OVERLOAD]system busy: too many requests wait for client "+to.clientID)
		return
	}
	c := &clientCall{clientID: strings.Clone(to.clientID), caller: caller, success: success}
	c.request.Head = wire.Head{Code: f.Head.Code, Opaque: f.Head.Opaque, Flag: f.Head.Flag, Sealed: f.Head.Sealed}
	c.Begin(t.env.NextOpaque(), to.Session, t.env.Now.Mono)
	t.calls = append(t.calls, c)
	out.Head.Opaque, out.Head.Version = c.Opaque, env.BrokerVersion
	t.env.Fx.Send(to.Session, out)
	t.env.Budget.Sent(to.Session, len(out.Body)+out.HeaderBytes())
}

// ClientAnswered passes a client's response to the caller that waits for it, and reports whether one does.
func (t *Table) ClientAnswered(s node.SessionID, f *wire.Frame) bool {
	i := slices.IndexFunc(t.calls, func(c *clientCall) bool { return c.Answers(s, f) })
	if i < 0 {
		return false
	}
	c := t.calls[i]
	t.calls = slices.Delete(t.calls, i, i+1)
	if f.Head.Code != wire.CodeSuccess {
		t.failCall(c, "refused the request: "+f.Head.Remark)
	} else {
		t.env.Reply(c.caller, &c.request, wire.CodeSuccess, "", c.success, f.Body)
	}
	return true
}

func (t *Table) failCall(c *clientCall, why string) {
	t.env.Reject(c.caller, &c.request, wire.CodeSystemError, "client "+c.clientID+" "+why)
}

// failCalls ends the calls that have timed out, and those on the closed session unless that is 0.
func (t *Table) failCalls(closed node.SessionID) {
	t.calls = slices.DeleteFunc(t.calls, func(c *clientCall) bool {
		switch {
		case c.Session == closed:
			t.failCall(c, "disconnected before it answered")
		case c.Expired(t.env.Now.Mono, clientCallTimeout):
			t.failCall(c, "did not answer within "+clientCallTimeout.String())
		default:
			return false
		}
		return true
	})
}

// Consumer finds a connected consumer, or refuses the request and returns nil.
func (t *Table) Consumer(s node.SessionID, f *wire.Frame, group, clientID string) *Member {
	if g := t.consumers[group]; g != nil {
		if i, ok := g.members.find(clientID); ok {
			return &g.members[i]
		}
	}
	t.env.Reject(s, f, wire.CodeSystemError, fmt.Sprintf("The Consumer <%.255s> <%.255s> not online", group, clientID))
	return nil
}
