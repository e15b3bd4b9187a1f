package narrate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/scenarios/internal/steps"
)

// role is what a node is now, such as "master".
func (n *narrator) role(node string) string {
	s := &n.run.Setup
	switch {
	case node == n.leader:
		return "leading controller"
	case setup.IsController(node):
		return "controller"
	case slices.Contains(harness.Names(s.Namesrvs, harness.NamesrvNode), node):
		return "name server"
	case slices.Contains(s.ProxyNodes(), node):
		return "proxy"
	case !harness.IsBroker(node):
		return "client"
	case n.masters[harness.GroupOf(node)] == node:
		return "master"
	case s.View().Broker(node).AsyncLearner:
		return "learner"
	}
	return "slave"
}

// roles are in the order in which they are listed.
var roles = []string{"master", "slave", "learner", "leading controller", "controller", "name server", "proxy", "client"}

// named lists nodes by role, such as "master a1 and slaves a2 a3".
func (n *narrator) named(nodes ...string) string {
	var parts []string
	for _, role := range roles {
		with := slices.DeleteFunc(slices.Sorted(slices.Values(nodes)), func(node string) bool { return n.role(node) != role })
		if len(with) > 1 {
			role = strings.Replace(role+"s", "proxys", "proxies", 1)
		}
		if len(with) > 0 {
			parts = append(parts, role+" "+strings.Join(with, " "))
		}
	}
	if len(parts) < 2 {
		return cmp.Or(strings.Join(parts, ""), "nobody")
	}
	return strings.Join(parts[:len(parts)-1], ", ") + " and " + parts[len(parts)-1]
}

// Hosts names the brokers of a finished run by their nodes. A node that has had several ids stands once.
func Hosts(run *harness.Run, group string, ids ...ha.BrokerID) (nodes []string) {
	for _, id := range ids {
		nodes = append(nodes, cmp.Or(judge.HostOf(run.Truth, group, id), ha.BrokerName(group, id)))
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

func (n *narrator) cluster() string {
	s := &n.run.Setup
	var parts []string
	for g := range s.Groups {
		brokers := harness.Names(s.Brokers(), func(b int) string { return harness.BrokerNode(g, b) })
		parts = append(parts, "group "+harness.GroupName(g)+" with "+n.named(brokers...))
	}
	if s.Controllers > 0 {
		controllers := strings.Join(harness.Names(s.Controllers, harness.ControllerNode), " ")
		parts = append(parts, fmt.Sprintf("controllers %s (%s leads)", controllers, cmp.Or(n.leader, "none")))
	}
	parts = append(parts, n.named(slices.Concat(harness.Names(s.Namesrvs, harness.NamesrvNode), s.ProxyNodes())...))
	var zones []string
	for z := range s.Zones {
		zones = append(zones, fmt.Sprint(slices.Sorted(slices.Values(n.run.InZone(z+1)))))
	}
	if len(zones) > 1 {
		parts = append(parts, "zones "+strings.Join(zones, " "))
	}
	if extra := steps.ExtraRoundTrip(s); extra > 0 {
		parts = append(parts, fmt.Sprintf("round trips take up to %v longer than usual, which built-in bounds on time allow for", extra))
	}
	return strings.Join(parts, "; ")
}

func load(s *harness.Setup) string {
	rate := fmt.Sprint(s.Rate)
	if s.Paced {
		rate = "up to " + rate
	}
	text := fmt.Sprintf("%d producers send %s messages a second in all, and consumers read them (%v client)", s.Clients, rate, s.Profile)
	if s.OneWayClients > 0 {
		text += fmt.Sprintf(". Sends are one-way at %d of the producers, and so have an unknown outcome", s.OneWayClients)
	}
	return text
}

func promise(s *harness.Setup) string {
	weakest := s.Weakest()
	text := weakest.Promise()
	if s.Mode == broker.ModeController && s.Lease == broker.LeaseRequired {
		text += fmt.Sprintf(" The controllers elect the master, which writes only under their lease of %v.", s.LeaseDuration)
	}
	return text
}
