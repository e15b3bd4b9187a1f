package survey

import (
	"fmt"
	"slices"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/health"
)

// Controllers know a group by its cluster and name, and routes by its name alone. After a change of
// brokerClusterName, two groups can therefore list one address. It counts only for the broker's present cluster.

func (c *Cluster) othersWithName(g *Group) []*Group {
	return slices.DeleteFunc(slices.Clone(c.Groups), func(other *Group) bool { return other == g || other.Name != g.Name })
}

// UniqueName returns a group's name, as CLUSTER/GROUP if another cluster has that name too.
func (c *Cluster) UniqueName(g *Group) string {
	if len(c.othersWithName(g)) > 0 {
		return g.Cluster + "/" + g.Name
	}
	return g.Name
}

// Superseded reports whether the routes give a group's name to a group of another cluster.
func (c *Cluster) Superseded(g *Group) bool {
	return c.Route(g) == "" && slices.ContainsFunc(c.othersWithName(g), func(other *Group) bool { return c.Route(other) != "" })
}

// dropForeignReports discards the reports that came from a broker of another cluster.
func (c *Cluster) dropForeignReports(client *remoting.Client) {
	for _, g := range c.Groups {
		if len(c.othersWithName(g)) == 0 {
			continue
		}
		for _, b := range g.Brokers {
			if !b.Up() {
				continue
			}
			config, _ := askConfig(client, b.Addr) // without an answer, the name servers decide the route
			b.cluster = config["brokerClusterName"]
			if b.cluster != "" && b.cluster != g.Cluster {
				b.Broker = health.Broker{Group: g.Name, ID: b.ID}
				b.note(fmt.Errorf("the address belongs to cluster %q", b.cluster))
			}
		}
	}
}

// masterOf returns the master that is listed under a group's name, or "" if it belongs to another cluster.
func (n *Namesrv) masterOf(g *Group) string {
	addr, cluster := n.Masters[g.Name], n.clusters[g.Name]
	for _, b := range g.Brokers {
		if b.Addr == addr && b.cluster != "" {
			cluster = b.cluster
		}
	}
	if cluster != g.Cluster {
		return ""
	}
	return addr
}
