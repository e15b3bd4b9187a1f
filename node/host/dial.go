package host

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"slices"
	"time"

	"lockstep/node/wire"
)

// resolveTimeout outlasts two lost DNS queries, which resolvers repeat after 5 s.
const resolveTimeout = 12 * time.Second

// Resolver looks up host names. *net.Resolver is one.
type Resolver interface {
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// Resolve turns host:port into at least one ip:port. IPv4 comes first, because that is
// what a listener on the same name binds.
func Resolve(ctx context.Context, r Resolver, addr string) ([]string, error) {
	name, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, err
	}
	if _, err := netip.ParseAddr(name); err == nil || name == "" {
		return []string{addr}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	ips, err := r.LookupNetIP(ctx, "ip", name)
	if err != nil {
		return nil, err
	}
	if len(ips) == 0 {
		return nil, &net.DNSError{Err: "no address", Name: name, IsNotFound: true}
	}
	slices.SortStableFunc(ips, func(a, b netip.Addr) int { return cmp.Compare(a.Unmap().BitLen(), b.Unmap().BitLen()) })
	var out []string
	for _, ip := range ips {
		out = append(out, net.JoinHostPort(ip.Unmap().String(), port))
	}
	return out, nil
}

// tcpDialer times the lookup and the connection separately: a slow lookup must succeed,
// and a dead address must be given up soon.
type tcpDialer struct {
	resolver Resolver
	connect  func(ctx context.Context, network, addr string) (net.Conn, error)
}

func (d tcpDialer) dial(ctx context.Context, _ wire.Link, addr string) (net.Conn, error) {
	addrs, first := Resolve(ctx, d.resolver, addr)
	for _, a := range addrs {
		attempt, cancel := context.WithTimeout(ctx, DialTimeout)
		conn, err := d.connect(attempt, "tcp", a)
		cancel()
		if err == nil {
			return conn, nil
		}
		first = cmp.Or(first, err)
	}
	return nil, first
}
