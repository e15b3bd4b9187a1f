package survey

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/health"
)

// stopping is a set of addresses.
type stopping map[string]bool

// Objections lists the reasons against stopping the named nodes together. A name is an
// address, a controller's id or GROUP/ID. A node that is not found is an objection.
func (c *Cluster) Objections(names []string) []string {
	list, stop, addrs := []string{}, stopping{}, c.addresses()
	for _, name := range names {
		if len(addrs[name]) == 0 {
			const problem = "%q is not a node of this cluster: give an address, a controller's id or GROUP/ID as doctor shows them%s"
			list = append(list, fmt.Sprintf(problem, name, c.unanswered()))
		}
		for _, addr := range addrs[name] {
			stop[addr] = true
		}
	}
	list = append(list, c.controllerObjection(stop))
	for _, g := range c.Groups {
		if why := c.groupObjection(g, stop); why != "" {
			list = append(list, "group "+g.Name+" "+why)
		}
	}
	list = append(list, c.namesrvObjection(stop), c.proxyObjection(stop))
	return slices.DeleteFunc(list, func(why string) bool { return why == "" })
}

func (c *Cluster) unanswered() string {
	var text strings.Builder
	for _, n := range c.Namesrvs {
		if !n.Up() {
			text.WriteString("; name server " + n.Addr + ": " + n.Error)
		}
	}
	return text.String()
}

// addresses maps each name that Objections accepts to the addresses of its nodes.
func (c *Cluster) addresses() map[string][]string {
	addrs := map[string][]string{}
	add := func(addr, alias string) {
		addrs[addr] = []string{addr}
		if alias != "" {
			addrs[alias] = append(addrs[alias], addr)
		}
	}
	for _, n := range c.Namesrvs {
		add(n.Addr, "")
	}
	for _, p := range c.Proxies {
		add(p.Addr, "")
	}
	for _, x := range c.Controllers {
		add(x.Addr, x.ID)
	}
	for _, g := range c.Groups {
		for _, b := range g.Brokers {
			add(b.Addr, g.NameOf(b))
		}
	}
	return addrs
}

// named returns a test for the brokers among some names.
func (c *Cluster) named(names []string) func(*Broker) bool {
	addrs := c.addresses()
	return func(b *Broker) bool {
		return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(addrs[name], b.Addr) })
	}
}

func (c *Cluster) votersLeft(stop stopping) (n int) {
	for _, x := range c.Controllers {
		if !stop[x.Addr] && c.Votes(x) {
			n++
		}
	}
	return n
}

func (c *Cluster) controllerObjection(stop stopping) string {
	left := c.votersLeft(stop)
	if left < c.Majority() && slices.ContainsFunc(c.Controllers, func(x *Controller) bool { return stop[x.Addr] }) {
		return fmt.Sprintf("the controllers need %d up-to-date voters for a quorum and would have %d", c.Majority(), left)
	}
	return ""
}

func (c *Cluster) groupObjection(g *Group, stop stopping) string {
	switch {
	case !slices.ContainsFunc(g.Brokers, func(b *Broker) bool { return stop[b.Addr] && !b.Learner }):
		return ""
	case g.Mode() == modeRocketMQ:
		return "runs RocketMQ, whose replication is not checked; lockstep admin migrate drain says when the whole group may go"
	case g.State == health.Unwritable:
		return "is unwritable: " + g.Reason
	case g.controllersWait(): // the election that follows may need every replica
		return "waits for the controllers: " + g.record.Blocked
	case g.Mode() == health.ModeController && (g.Master.Master.ControllersLost || c.votersLeft(stop) < c.Majority()):
		return "needs a controller quorum to change its master or SyncStateSet"
	}
	m, left := g.Master.Master, 0
	for _, b := range g.Brokers {
		r := g.Replica(b.ID)
		works := b.Up() && b.Unready == "" && b.DiskProblem == ""
		inSync := works && r != nil && m.Electable(*r) && !r.Impaired
		if !stop[b.Addr] && (b == g.Master || inSync) {
			left++
		}
	}
	master := stop[g.Master.Addr]
	switch {
	case master && g.Mode() == health.ModeClassic:
		return "is in classic mode and takes no sends without its master"
	case left < m.Needed():
		return fmt.Sprintf("needs %d in-sync replicas for sends and would have %d (now %s: %s)", m.Needed(), left, g.State, g.Reason)
	case master && left < g.Master.ElectionQuorum():
		return fmt.Sprintf("needs %d in-sync replicas for an election and would have %d", g.Master.ElectionQuorum(), left)
	}
	return ""
}

func (c *Cluster) namesrvObjection(stop stopping) string {
	if !slices.ContainsFunc(c.Namesrvs, func(n *Namesrv) bool { return stop[n.Addr] }) {
		return ""
	}
	for _, n := range c.Namesrvs {
		if n.Up() && !stop[n.Addr] && !slices.ContainsFunc(c.Groups, func(g *Group) bool { return !n.routes(g) && c.Route(g) != "" }) {
			return ""
		}
	}
	return "no other name server of --namesrv lists every master"
}

func (c *Cluster) proxyObjection(stop stopping) string {
	stopped := func(p *Proxy) bool { return stop[p.Addr] }
	serves := func(p *Proxy) bool { return !stopped(p) && p.Up() && len(p.Problems) == 0 }
	switch {
	case c.onlyProxy != nil:
		return "only a proxy answers, so the other nodes are unknown: give --namesrv the name servers"
	case slices.ContainsFunc(c.Proxies, stopped) && !slices.ContainsFunc(c.Proxies, serves):
		return "no other proxy of --proxy serves every group"
	}
	return ""
}
