package survey

import (
	"fmt"
	"maps"
	"slices"

	"lockstep/internal/health"
)

func (c *Cluster) noteRoster(l lookup) {
	if !l.hasRoster {
		return
	}
	if c.roster == nil {
		c.roster = map[string]string{}
	}
	maps.Copy(c.roster, l.table.Roster)
	c.wholeRoster = c.wholeRoster || !l.partial
}

// addRemembered adds the groups that only a roster has. They have no brokers.
func (c *Cluster) addRemembered() {
	for name, cluster := range c.roster {
		if !slices.ContainsFunc(c.Groups, func(g *Group) bool { return g.Name == name }) {
			c.group(cluster, name)
		}
	}
}

// KnowsStoppedGroups reports whether the survey would list a group whose brokers are all stopped.
func (c *Cluster) KnowsStoppedGroups() bool {
	unrecorded := func(g *Group) bool { return !g.HasRecord() }
	silent := func(n *Namesrv) bool { return !n.Up() }
	remembered := c.wholeRoster && !slices.ContainsFunc(c.Namesrvs, silent)
	return remembered || !slices.ContainsFunc(c.Groups, unrecorded)
}

// MissedGroups is the warning of a command that changes all known groups, for when KnowsStoppedGroups is false.
const MissedGroups = "A stopped group would be missed: the name servers do not remember one, have lost their files, or not all answer."

// rosterNotices says so if the name servers remember groups, but perhaps not all.
func (c *Cluster) rosterNotices() []Finding {
	if c.roster == nil || c.wholeRoster || c.KnowsStoppedGroups() {
		return nil
	}
	return []Finding{{
		Subject: "name servers",
		Problem: "they began to remember broker groups after some had run, so a stopped group may be missing here",
		Next:    "Check that all your broker groups are listed.",
		Runbook: "docs/operate/groups.md#while-a-group-is-down",
	}}
}

// OnlyThroughProxy reports whether the name servers and controllers are out of reach.
func (c *Cluster) OnlyThroughProxy() bool { return c.onlyProxy != nil }

// HasRecord reports whether the controllers list the group.
func (g *Group) HasRecord() bool { return g.record.Name != "" }

// RunsRocketMQ reports whether Java brokers answer for the group.
func (g *Group) RunsRocketMQ() bool { return g.Mode() == modeRocketMQ }

// Stopped reports whether no broker answers for the group.
func (g *Group) Stopped() bool { return !slices.ContainsFunc(g.Brokers, (*Broker).runs) }

func (b *Broker) runs() bool { return b.Up() || b.denied }

// RetirementAdvice says how to make a cluster forget a group.
func RetirementAdvice(group string) string {
	return "If the whole group is retired, run lockstep admin broker-group remove " + group + "."
}

// CheckWritable fails if a group is seen to take no change now.
func (c *Cluster) CheckWritable(g *Group) error {
	i := slices.IndexFunc(g.Brokers, func(b *Broker) bool { return b.Addr == c.Route(g) })
	switch {
	case i < 0:
		return fmt.Errorf("broker group %s has no master", g.Name)
	case !g.Brokers[i].runs():
		return fmt.Errorf("the master of broker group %s does not answer: %s", g.Name, g.Brokers[i].Error)
	case g.Brokers[i].Up() && g.State == health.Unwritable:
		return fmt.Errorf("broker group %s is unwritable: %s", g.Name, g.Reason)
	}
	return nil
}
