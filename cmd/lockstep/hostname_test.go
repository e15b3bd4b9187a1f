package main

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"lockstep/node/broker"
)

func TestBindWaitsForOwnName(t *testing.T) {
	var unknown, foreign, taken error = &net.OpError{Err: &net.DNSError{IsNotFound: true}}, syscall.EADDRNOTAVAIL, syscall.EADDRINUSE
	for _, c := range []struct {
		name, addr, fallback string
		failures             []error
		bound                string
		waits                int
		err                  error
	}{
		{"unknown, then stale, then local", "pod:1", "", []error{unknown, foreign}, "pod:1", 2, nil},
		{"stopped while waiting", "pod:1", "", []error{unknown, unknown, unknown}, "", 3, context.DeadlineExceeded},
		{"bindAddress", "pod:1", "127.0.0.1", []error{unknown}, "127.0.0.1:1", 0, nil},
		{"foreign IP address", "127.0.0.9:1", "", []error{foreign}, "", 0, foreign},
		{"port taken", "pod:1", "127.0.0.1", []error{taken}, "", 0, taken},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 2*rebindPause+time.Millisecond)
			defer cancel()
			bound, waits, calls := "", 0, 0
			b := binder{fallback: c.fallback, log: slog.New(slog.DiscardHandler), waiting: func(string) { waits++ }}
			b.listen = func(_, addr string) (net.Listener, error) {
				if calls++; calls <= len(c.failures) {
					return nil, c.failures[calls-1]
				}
				bound = addr
				return &net.TCPListener{}, nil
			}
			if _, err := b.bind(ctx, c.addr); !errors.Is(err, c.err) || bound != c.bound || waits != c.waits {
				t.Errorf("%s: bound %q after %d waits, error %v", c.name, bound, waits, err)
			}
		})
	}
}

type hostsFile map[string][]netip.Addr

func (h hostsFile) LookupNetIP(_ context.Context, _, name string) ([]netip.Addr, error) {
	return h[name], nil
}

func TestStoreHost(t *testing.T) {
	hosts := hostsFile{"dual": {netip.IPv6Loopback(), netip.MustParseAddr("127.0.0.2")}, "six": {netip.IPv6Loopback()}}
	for _, c := range []struct{ address, configured, listen, want string }{
		{"127.0.0.5:7", "", "0.0.0.0:7", "127.0.0.5:7"},
		{"dual:7", "", "0.0.0.0:7", "127.0.0.2:7"},
		{"six:7", "", "0.0.0.0:7", "[::1]:7"},
		{"six:7", "dual:8", "0.0.0.0:7", "127.0.0.2:8"},
		{"unknown:7", "", "127.0.0.3:9", "127.0.0.3:9"},
		{"unknown:7", "", "0.0.0.0:7", firstIP() + ":7"},
	} {
		o := &broker.Options{Address: c.address, StoreHost: c.configured, Listen: c.listen}
		if got := storeHost(t.Context(), hosts, o, slog.New(slog.DiscardHandler)); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
