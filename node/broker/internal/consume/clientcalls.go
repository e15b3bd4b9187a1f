package consume

import (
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

// callClient sends out to a client, and answers the caller's request f when the client has answered.
func (cs *Service) callClient(caller node.SessionID, f *wire.Frame, to *member, out wire.Frame, success wire.Ext) {
	if cs.calls.full(to.session) || cs.env.Budget.Clogged(to.session) {
		cs.env.Reject(caller, f, wire.CodeSystemBusy, "[OVERLOAD]system busy: too many requests wait for client "+to.clientID)
		return
	}
	c := &clientCall{clientID: strings.Clone(to.clientID), caller: caller, success: success}
	c.request.Head = wire.Head{Code: f.Head.Code, Opaque: f.Head.Opaque, Flag: f.Head.Flag, Sealed: f.Head.Sealed}
	c.Begin(cs.env.NextOpaque(), to.session, cs.env.Now.Mono)
	cs.calls = append(cs.calls, c)
	out.Head.Opaque, out.Head.Version = c.Opaque, env.BrokerVersion
	cs.env.Fx.Send(to.session, out)
	cs.env.Budget.Sent(to.session, len(out.Body)+out.HeaderBytes())
}

// ClientAnswered passes a client's response to the caller that waits for it, if any.
func (cs *Service) ClientAnswered(s node.SessionID, f *wire.Frame) {
	i := slices.IndexFunc(cs.calls, func(c *clientCall) bool { return c.Answers(s, f) })
	if i < 0 {
		return
	}
	c := cs.calls[i]
	cs.calls = slices.Delete(cs.calls, i, i+1)
	if f.Head.Code != wire.CodeSuccess {
		cs.failCall(c, "refused the request: "+f.Head.Remark)
		return
	}
	cs.env.Reply(c.caller, &c.request, wire.CodeSuccess, "", c.success, f.Body)
}

func (cs *Service) failCall(c *clientCall, why string) {
	cs.env.Reject(c.caller, &c.request, wire.CodeSystemError, "client "+c.clientID+" "+why)
}

// failCalls ends the calls that have timed out, and those on the closed session unless that is 0.
func (cs *Service) failCalls(closed node.SessionID) {
	cs.calls = slices.DeleteFunc(cs.calls, func(c *clientCall) bool {
		switch {
		case c.Session == closed:
			cs.failCall(c, "disconnected before it answered")
		case c.Expired(cs.env.Now.Mono, clientCallTimeout):
			cs.failCall(c, "did not answer within "+clientCallTimeout.String())
		default:
			return false
		}
		return true
	})
}
