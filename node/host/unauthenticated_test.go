package host

import (
	"bytes"
	"cmp"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"lockstep/node"
	"lockstep/node/wire"
)

// doorman echoes, and authenticates a session whose request starts with "password".
type doorman struct {
	*toy
	known map[node.SessionID]bool
}

func (d doorman) Authenticated(s node.SessionID) bool { return d.known[s] }

func startDoorman(t *testing.T, o Options) (*Node, func() *peer) {
	d := doorman{newToy(remoting()), map[node.SessionID]bool{}}
	d.receive = func(m *toy, s node.SessionID, f *wire.Frame) {
		d.known[s] = bytes.HasPrefix(f.Body, []byte("password"))
		echo(m, s, f)
	}
	o.Machine, o.Authenticate, o.AuthenticateTime = d, true, cmp.Or(o.AuthenticateTime, time.Hour)
	n := start(t, o)
	return n, func() *peer { return connect(t, n.Addrs()[0], wire.Remoting) }
}

func (p *peer) echoes(body string) *peer {
	p.send(request(1, body))
	p.expect(1, body)
	return p
}

func wantClosed(t *testing.T, p *peer) {
	t.Helper()
	if _, err := p.next(); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the connection is open: %v", err)
	}
}

func TestUnauthenticatedSessionExpires(t *testing.T) {
	_, dial := startDoorman(t, Options{AuthenticateTime: time.Millisecond})
	wantClosed(t, dial())
}

func TestUnauthenticatedSessionsGiveWay(t *testing.T) {
	_, dial := startDoorman(t, Options{MaxSessions: 2})
	user, stranger := dial().echoes("password"), dial().echoes("hello")
	dial().echoes("password")
	wantClosed(t, stranger)
	user.echoes("still there")
}

func TestLargeUnauthenticatedRequestsTakeTurns(t *testing.T) {
	n, dial := startDoorman(t, Options{})
	large := strings.Repeat("x", unauthenticatedBytes)
	var holder *peer
	for range largeRequests {
		holder = dial().echoes(large)
	}
	dial().echoes("password").echoes(large)
	before, waiting := n.Stats().BytesIn, dial()
	waiting.send(request(1, "password"+large))
	eventually(t, "reading stops at the limit", func() bool { return n.Stats().BytesIn == before+unauthenticatedBytes })
	holder.echoes("password")
	waiting.expect(1, "password"+large)
}

func TestLookupsNeedNoAuthentication(t *testing.T) {
	_, dial := startDoorman(t, Options{LookupAddr: remoting().Addr, AuthenticateTime: time.Millisecond})
	p, half := dial(), strings.Repeat("x", unauthenticatedBytes/2)
	p.echoes(half).echoes(half).echoes(half)
	p.write(encode(t, request(1, half+half+half))[:unauthenticatedBytes])
	wantClosed(t, p)
}
