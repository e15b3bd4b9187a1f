package chaos

import (
	"context"
	"fmt"
	"net"
	"sync"
)

// relay forwards a loopback port. While it is cut it holds bytes and closes alike, so both
// ends see the silence of a partition, not a reset.
type relay struct {
	listener net.Listener
	cancel   context.CancelFunc
	work     sync.WaitGroup

	mu     sync.Mutex
	healed chan struct{} // nil unless the relay is cut
}

func loopback(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }

func newRelay(target string) (*relay, error) {
	listener, err := net.Listen("tcp", loopback(0))
	if err != nil {
		return nil, fmt.Errorf("relay to %s: %w", target, err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	r := &relay{listener: listener, cancel: cancel}
	r.work.Go(func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			r.work.Go(func() { r.serve(ctx, near, target) })
		}
	})
	return r, nil
}

func (r *relay) addr() string { return r.listener.Addr().String() }

func (r *relay) serve(ctx context.Context, near net.Conn, target string) {
	defer func() { _ = near.Close() }()
	if !r.awaitHealed(ctx) {
		return
	}
	far, err := new(net.Dialer).DialContext(ctx, "tcp", target)
	if err != nil {
		return
	}
	defer func() { _ = far.Close() }()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r.work.Go(func() { r.forward(ctx, near, far); cancel() })
	r.work.Go(func() { r.forward(ctx, far, near); cancel() })
	<-ctx.Done()
}

func (r *relay) forward(ctx context.Context, from, to net.Conn) {
	buf := make([]byte, 32<<10)
	for {
		n, readErr := from.Read(buf)
		if !r.awaitHealed(ctx) {
			return
		}
		if _, err := to.Write(buf[:n]); err != nil || readErr != nil {
			return
		}
	}
}

// awaitHealed reports false if ctx ends while the relay is cut.
func (r *relay) awaitHealed(ctx context.Context) bool {
	r.mu.Lock()
	healed := r.healed
	r.mu.Unlock()
	if healed == nil {
		return true
	}
	select {
	case <-healed:
		return true
	case <-ctx.Done():
		return false
	}
}

func (r *relay) setCut(cut bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case cut && r.healed == nil:
		r.healed = make(chan struct{})
	case !cut && r.healed != nil:
		close(r.healed)
		r.healed = nil
	}
}

func (r *relay) close() {
	r.cancel()
	_ = r.listener.Close()
	r.work.Wait()
}

// relayPeerPorts puts a relay in front of the replication or Raft port of each daemon of a kind.
func (c *Cluster) relayPeerPorts(kind string) (err error) {
	for _, d := range c.of(kind) {
		if d.relay, err = newRelay(loopback(d.port + 1)); err != nil {
			return err
		}
	}
	return nil
}

// peerAddr is the daemon's replication or Raft address in the file of another.
func (d *daemon) peerAddr(seenBy *daemon) string {
	if d.relay == nil || d == seenBy {
		return loopback(d.port + 1)
	}
	return d.relay.addr()
}
