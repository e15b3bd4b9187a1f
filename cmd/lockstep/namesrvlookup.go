package main

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"

	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/host"
)

// namesrvLookupPeriod is how often the names are looked up again. A replaced pod has a new address.
const namesrvLookupPeriod = 10 * time.Second

// namesrvNames has the last good answer for each name. One that never had any stands for itself.
type namesrvNames map[string][]string

// resolve returns the addresses of all names, in order. A failed lookup changes nothing, so that an outage
// of the DNS takes no broker out of the routes.
func (known namesrvNames) resolve(ctx context.Context, r host.Resolver, names []string) (addrs []string) {
	for _, name := range names {
		if found, err := host.Resolve(ctx, r, name); err == nil {
			known[name] = oneFamily(found)
		} else if known[name] == nil {
			known[name] = []string{name}
		}
		addrs = append(addrs, known[name]...)
	}
	slices.Sort(addrs)
	return slices.Compact(addrs)
}

// oneFamily keeps the addresses of the first one's IP version. A server with both would be listed twice.
func oneFamily(addrs []string) []string {
	isIPv4 := func(addr string) bool {
		a, err := netip.ParseAddrPort(addr)
		return err == nil && a.Addr().Is4()
	}
	first := isIPv4(addrs[0])
	return slices.DeleteFunc(addrs, func(addr string) bool { return isIPv4(addr) != first })
}

// followNamesrvs tells a broker the addresses of its name servers, until it ends.
func followNamesrvs(ctx context.Context, n *host.Node, names []string) {
	known, tick := namesrvNames{}, time.NewTicker(namesrvLookupPeriod)
	defer tick.Stop()
	for {
		addrs := known.resolve(ctx, net.DefaultResolver, names)
		err := n.Call(ctx, func(now node.Now, m node.Machine) {
			if b, ok := m.(*broker.Broker); ok {
				b.SetNameServers(now, addrs)
			}
		})
		if err != nil {
			return
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}
