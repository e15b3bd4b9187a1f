package host

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"lockstep/node/host/grpclink"
	"lockstep/node/wire"
)

// slowResolver answers after so much virtual time.
type slowResolver time.Duration

func (r slowResolver) LookupNetIP(ctx context.Context, _, _ string) ([]netip.Addr, error) {
	select {
	case <-time.After(time.Duration(r)):
		return []netip.Addr{netip.IPv6Loopback(), netip.MustParseAddr("::ffff:127.0.0.1")}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// pipeListener accepts connections in memory.
type pipeListener struct {
	conns  chan net.Conn
	closed <-chan struct{}
	close  context.CancelFunc
}

func (l pipeListener) Addr() net.Addr { return &net.TCPAddr{} }
func (l pipeListener) Close() error   { l.close(); return nil }
func (l pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// A raft stream opens although the lookup is slow and the first address is dead.
func TestSlowDial(t *testing.T) {
	for _, lookup := range []time.Duration{0, 1500 * time.Millisecond, 5 * time.Second, 10 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			socket := pipeListener{make(chan net.Conn, 1), ctx.Done(), cancel}
			var tried []string
			d := tcpDialer{slowResolver(lookup), func(ctx context.Context, _, addr string) (net.Conn, error) {
				if tried = append(tried, addr); len(tried) == 1 || ctx.Err() != nil {
					<-ctx.Done()
					return nil, ctx.Err()
				}
				near, far := net.Pipe()
				socket.conns <- far
				return near, nil
			}}
			link := grpclink.New(func(ctx context.Context, addr string) (net.Conn, error) { return d.dial(ctx, wire.Raft, addr) })
			link.Listen(socket)
			if _, err := link.Dial(ctx, "controller-1:9879"); err != nil {
				t.Errorf("lookup of %v: %v", lookup, err)
			}
			if err := link.Close(); err != nil {
				t.Error(err)
			}
			if want := []string{"127.0.0.1:9879", "[::1]:9879"}; !slices.Equal(tried, want) {
				t.Errorf("tried %v, want %v", tried, want)
			}
		})
	}
}
