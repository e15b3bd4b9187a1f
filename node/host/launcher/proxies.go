package launcher

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/node/host"
)

// addProxies appends proxies until there are p.Proxies, with ports from base. Each takes
// one for route queries, one for each group and its admin port.
func (p *Plan) addProxies(base int) {
	for i := len(p.Addrs("proxy", false)); i < p.Proxies; i++ {
		p.Nodes = append(p.Nodes, &Node{Name: fmt.Sprintf("proxy-%d", i), Kind: "proxy", Port: base, Admin: base + p.Groups + 1})
		base += p.Groups + 2
	}
}

// growProxies gives an existing cluster more proxies. They have no state, and no other
// node knows them.
func (p *Plan) growProxies(n int) error {
	if n <= p.Proxies {
		return nil
	}
	base := p.Nodes[0].Port + p.Ports()
	for port := base; port < base+(n-p.Proxies)*(p.Groups+2); port++ {
		if port > 65535 {
			return fmt.Errorf("--proxies %d: no free ports above the cluster's; run lockstep proxy yourself", n)
		}
		if host.PortTaken(port) != nil {
			base = port + 1
		}
	}
	p.Proxies = n
	p.addProxies(base)
	return p.write()
}

func (p *Plan) proxyLines() []string {
	var groups []string
	for _, n := range p.Nodes {
		if n.Kind == "broker" {
			groups = append(groups, n.Group)
		}
	}
	return []string{"namesrvAddr=" + strings.Join(p.Addrs("namesrv", false), ";"), "proxyGroups=" + strings.Join(slices.Compact(groups), ";")}
}

// ClientAddrs is what clients use as namesrvAddr: the proxies, if there are any.
func (p *Plan) ClientAddrs() []string {
	if p.Proxies > 0 {
		return p.Addrs("proxy", false)
	}
	return p.Addrs("namesrv", false)
}
