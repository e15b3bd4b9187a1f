package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"syscall"
	"time"

	"lockstep/node/broker"
	"lockstep/node/host"
)

// rebindPause is the time between two attempts to listen on a host name.
const rebindPause = 500 * time.Millisecond

// binder opens a daemon's listeners. A new pod's own name may not resolve yet, or may
// still resolve to the pod it replaces. Neither is a reason to exit.
type binder struct {
	listen   func(network, addr string) (net.Listener, error)
	fallback string // IP address to bind in place of one that is not local; "" for none
	log      *slog.Logger
	waiting  func(reason string) // tells /readyz
}

// bind listens on addr. It waits for a host name to become local until ctx ends.
func (b binder) bind(ctx context.Context, addr string) (net.Listener, error) {
	name, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, err
	}
	for warned := (time.Time{}); ; {
		ln, err := b.listen("tcp", addr)
		if !errors.As(err, new(*net.DNSError)) && !errors.Is(err, syscall.EADDRNOTAVAIL) {
			return ln, err
		}
		if b.fallback != "" {
			b.log.Warn("own address is not local; listening on bindAddress", "address", addr, "bindAddress", b.fallback, "error", err)
			return b.listen("tcp", net.JoinHostPort(b.fallback, port))
		}
		if _, notIP := netip.ParseAddr(name); notIP == nil {
			return nil, err
		}
		reason := fmt.Sprintf("waiting for %s to resolve to this machine (%v); if it never will, correct the name or set bindAddress", name, err)
		b.waiting(reason)
		if time.Since(warned) >= reminder {
			warned = time.Now()
			b.log.Warn(reason)
		}
		select {
		case <-time.After(rebindPause):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// storeHost is the ip:port that a broker writes into records and message ids, which have
// no room for a name. Only clients may be able to resolve the name, so a failed lookup
// falls back to the address that the broker listens on.
func storeHost(ctx context.Context, r host.Resolver, o *broker.Options, log *slog.Logger) string {
	addr := cmp.Or(o.StoreHost, o.Address)
	resolved, err := host.Resolve(ctx, r, addr)
	if err == nil {
		return resolved[0]
	}
	ip, port, _ := net.SplitHostPort(cmp.Or(o.Listen, o.Address)) // a bad address is refused when it is bound
	if bound := net.ParseIP(ip); bound == nil || bound.IsUnspecified() {
		ip = firstIP()
	}
	local := net.JoinHostPort(ip, port)
	log.Warn("own address does not resolve; message ids name a local address (set storeHost=IP:PORT to choose it)", "address", addr, "storeHost", local, "error", err)
	return local
}
