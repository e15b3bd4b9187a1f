package survey

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/health"
	"lockstep/node/wire"
)

// Proxy is a proxy and what it does with each group's requests.
type Proxy struct {
	Node
	Routes   map[string]string `json:"routes"`             // by group: the address that it gives to clients
	Problems []string          `json:"problems,omitempty"` // groups that it does not serve
	table    wire.ClusterInfo
	grpcOnly bool
}

// Describe summarises a proxy.
func (p *Proxy) Describe() string {
	if !p.Up() {
		return "no answer"
	}
	if len(p.Problems) > 0 {
		return fmt.Sprintf("groups not served: %d", len(p.Problems))
	}
	return fmt.Sprintf("groups listed: %d", len(p.Routes))
}

// lookup is the answer of a name server or proxy.
type lookup struct {
	Node
	proxy     bool
	grpcOnly  bool // a proxy without proxyGroups
	hasRoster bool
	partial   bool // the roster may lack a stopped group
	table     wire.ClusterInfo
}

// askLookup asks a name server or a proxy for the groups. It first finds out which of the two it is, by a watch with an
// outdated version: a name server answers that at once, and every release of the proxy refuses it.
func askLookup(client *remoting.Client, addr string, knownProxy bool) (lookup, error) {
	l := lookup{Node: Node{Addr: addr}, proxy: knownProxy}
	watch := request(wire.ReqGetClusterInfo)
	watch.Head.Ext.Set(wire.WatchField, outdatedVersion)
	_, err := client.Call(addr, watch)
	if err == nil || remoting.Unsupported(err) {
		l.proxy = err != nil
		list := remoting.KnownGroupsRequest()
		if !l.proxy {
			list.Head.Ext.Set(wire.SeekersField, "true")
		}
		var f wire.Frame
		f, err = client.Call(addr, list)
		_, l.hasRoster = f.Head.Ext.Get(wire.RosterField)
		l.partial = remoting.PartialRoster(f)
		_, l.grpcOnly = f.Head.Ext.Get(wire.NoGroupsField)
		l.table, err = remoting.Body[wire.ClusterInfo](f, err)
		l.proxy = l.proxy && !remoting.Unsupported(err) // a broker or controller refuses both requests
	}
	return l, err
}

// namesNoBroker reports that a survey cannot go on with this answer alone. A proxy lists its own addresses.
func (l lookup) namesNoBroker() bool { return l.proxy || len(l.table.BrokerAddrTable) == 0 }

// outdatedVersion is one that no name server reaches.
const outdatedVersion = "18446744073709551615"

func (c *Cluster) addProxy(l lookup) {
	p := &Proxy{Node: l.Node, Routes: map[string]string{}, table: l.table, grpcOnly: l.grpcOnly}
	for name, data := range l.table.BrokerAddrTable {
		p.Routes[name] = data.BrokerAddrs[0]
	}
	c.Proxies = append(c.Proxies, p)
}

// namesrvsBehindProxies reads namesrvAddr from the first master that a proxy reaches.
func (c *Cluster) namesrvsBehindProxies(client *remoting.Client) []string {
	for _, p := range c.Proxies {
		for _, group := range slices.Sorted(maps.Keys(p.Routes)) {
			if config, err := askConfig(client, p.Routes[group]); err == nil {
				return remoting.SplitAddrs(config["namesrvAddr"])
			}
		}
	}
	return nil
}

// lookBehindProxies finds the name servers if only proxies were given. If none of them
// answers, the masters are asked through a proxy, and the rest stays unknown.
func (c *Cluster) lookBehindProxies(client *remoting.Client, earlier *Cluster) {
	if len(c.Namesrvs) > 0 {
		return
	}
	var addrs []string
	if earlier != nil {
		for _, n := range earlier.Namesrvs {
			addrs = append(addrs, n.Addr)
		}
	}
	addrs = slices.DeleteFunc(addrs, c.isProxy)
	if len(addrs) == 0 {
		addrs = c.namesrvsBehindProxies(client)
	}
	c.askLookups(client, addrs, nil)
	i := slices.IndexFunc(c.Proxies, (*Proxy).Up)
	if i < 0 || slices.ContainsFunc(c.Namesrvs, (*Namesrv).Up) {
		return
	}
	c.Namesrvs, c.onlyProxy = []*Namesrv{}, c.Proxies[i]
	for name, data := range c.onlyProxy.table.BrokerAddrTable {
		c.group(data.Cluster, name).add(c.onlyProxy.Routes[name], 0)
	}
}

func (c *Cluster) isProxy(addr string) bool {
	return slices.ContainsFunc(c.Proxies, func(p *Proxy) bool { return p.Addr == addr })
}

// checkProxies sends a request through each proxy to each master.
func (c *Cluster) checkProxies(client *remoting.Client) {
	if c.onlyProxy != nil {
		return
	}
	problems := make([]string, len(c.Proxies)*len(c.Groups))
	parallel(len(problems), func(i int) { problems[i] = c.Proxies[i/len(c.Groups)].problem(client, c.Groups[i%len(c.Groups)]) })
	for i, problem := range problems {
		if problem != "" {
			p := c.Proxies[i/len(c.Groups)]
			p.Problems = append(p.Problems, problem)
		}
	}
}

// problem is why the proxy does not serve a group, or "". A group without a master has a finding of its own.
func (p *Proxy) problem(client *remoting.Client, g *Group) string {
	addr := p.Routes[g.Name]
	switch {
	case !p.Up() || g.Master == nil:
		return ""
	case addr == "":
		return "it has no route to " + g.Name
	case p.grpcOnly || g.Mode() == modeRocketMQ: // remoting clients are meant to bypass it
		return ""
	case slices.ContainsFunc(g.Brokers, func(b *Broker) bool { return b.Addr == addr }):
		return "its proxyGroups lacks " + g.Name + ", so remoting clients bypass it"
	}
	reached := Broker{Node: Node{Addr: addr}, Broker: health.Broker{Group: g.Name}}
	if err := reached.ask(client); err != nil {
		return fmt.Sprintf("a request for %s at %s fails: %v", g.Name, addr, err)
	}
	if reached.ID != g.Master.ID {
		return fmt.Sprintf("it relays to %s, but the master is %s", g.NameOf(&reached), g.NameOf(g.Master))
	}
	return ""
}

var (
	startProxy = remedy{"Start the proxy, or read its /readyz. It needs a name server that answers.", "a-proxy-dies"}
	checkProxy = remedy{"Check the proxy's proxyGroups, proxyHost and namesrvAddr, and the network between it and the master.", "a-proxy-dies"}
	askInside  = remedy{"Give --namesrv the name servers, on a host that reaches them.", "first-steps"}
)

func (c *Cluster) diagnoseProxies() (list []Finding) {
	for _, p := range c.Proxies {
		if !p.Up() {
			list = append(list, startProxy.finding("proxy "+p.Addr, p.Error))
		}
		for _, problem := range p.Problems {
			list = append(list, checkProxy.finding("proxy "+p.Addr, problem))
		}
	}
	if c.onlyProxy != nil {
		list = append(list, askInside.finding("proxy "+c.onlyProxy.Addr, "no name server behind it was reached, so only the masters were asked"))
	}
	return list
}

// Unanswered returns an error unless a name server or proxy has listed the groups.
func (c *Cluster) Unanswered() error {
	if c.onlyProxy != nil || slices.ContainsFunc(c.Namesrvs, (*Namesrv).Up) {
		return nil
	}
	var errs []error
	for _, n := range c.Namesrvs {
		errs = append(errs, fmt.Errorf("name server %s: %s", n.Addr, n.Error))
	}
	for _, p := range c.Proxies {
		errs = append(errs, fmt.Errorf("proxy %s: %s", p.Addr, p.Error))
	}
	return cmp.Or(errors.Join(errs...), error(remoting.ErrNoNamesrv))
}
