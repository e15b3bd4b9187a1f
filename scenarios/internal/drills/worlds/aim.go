package worlds

import (
	"cmp"
	"slices"
	"strings"

	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

// Targets of steps, resolved when the step acts.
const (
	master      = "@master/a"
	slaves      = "@slaves/a"
	brokers     = "@brokers/a"
	leader      = "@leader"
	controllers = "@controllers"
	successor   = "@successor" // the running slave with the longest log: the next master, or the only other copy
	laggard     = "@laggard"   // the running slave with the shortest log
	subject     = "@event"     // the broker that the last cue was about
	lastStruck  = "@last"
	follower    = "@follower"   // a controller that does not lead
	imaged      = "@imaged"     // the node whose disk was copied or unmounted last
	bystanders  = "@bystanders" // the slaves except @imaged
	others      = "@others"     // the brokers except @last
	servers     = "@servers"    // brokers and controllers
	everyNode   = "@rest"
)

// resolve lists the nodes of comma-separated targets, each once.
func (c *chain) resolve(targets string) (out []string) {
	for target := range strings.SplitSeq(targets, ",") {
		out = append(out, steps.Others(c.role(target), out...)...)
	}
	return steps.Others(out, "")
}

func (c *chain) role(target string) []string {
	r := c.run
	switch target {
	case successor:
		return []string{c.extremeSlave(slices.MaxFunc)}
	case laggard:
		return []string{c.extremeSlave(slices.MinFunc)}
	case subject:
		return []string{cmp.Or(c.subject, r.One(master))}
	case lastStruck:
		return []string{cmp.Or(c.last, r.One(master))}
	case follower:
		rest := steps.Others(r.Resolve(controllers), r.Resolve(leader)...)
		return rest[:min(1, len(rest))]
	case imaged:
		return []string{cmp.Or(c.past.newest, r.One(master))}
	case bystanders:
		return steps.Others(r.Resolve(slaves), c.past.newest)
	case others:
		return steps.Others(r.Resolve(brokers), c.last)
	case servers:
		return append(r.Resolve(brokers), r.Resolve(controllers)...)
	case everyNode:
		return steps.Others(r.Nodes, harness.PostmanNode)
	case master, slaves, brokers, leader, controllers, "@namesrvs", "@clients", "@proxies", "@zone/" + master:
		return r.Resolve(target)
	}
	if !slices.Contains(r.Nodes, target) {
		r.Fail("plan", "stale", "%q is neither a node of this world nor a role; docs/reference/plans.md lists the roles", target)
		return nil
	}
	return []string{target}
}

// extremeSlave picks among the running slaves by the end of their logs. Without one it returns the master.
func (c *chain) extremeSlave(pick func([]string, func(a, b string) int) string) string {
	running := slices.DeleteFunc(c.run.Resolve(slaves), func(n string) bool { return c.run.BrokerAt(n) == nil })
	if len(running) == 0 {
		return c.run.One(master)
	}
	end := func(n string) ha.LogOffset { return c.run.BrokerAt(n).Status().End }
	return pick(running, func(a, b string) int { return cmp.Compare(end(a), end(b)) })
}

// sides reads "A|B" or "A>B". A node that both sides name stays on the smaller one.
func (c *chain) sides(target string) (sim.Shape, [][]string) {
	shape := sim.Split
	a, b, both := strings.Cut(target, "|")
	if !both {
		shape = sim.Away
		a, b, _ = strings.Cut(target, ">")
	}
	left, right := c.resolve(a), c.resolve(b)
	if len(left) > len(right) {
		return shape, [][]string{steps.Others(left, right...), right}
	}
	return shape, [][]string{left, steps.Others(right, left...)}
}
