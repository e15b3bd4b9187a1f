package network

import (
	"fmt"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, steps.Fixed(steps.Scripted(20*time.Second, cutOneWay, harness.Drill{
	ID: "A16", Name: "asymmetric", Brief: "Packets are lost in one direction",
	Economy:  harness.Frugal,
	Story:    "Packets are lost in one direction between two roles, for each pair of roles that talk. No promise is broken, and the master's role does not bounce.",
	Variants: oneWayCuts(),
	Assertions: []harness.Assertion{
		steps.Assert("at most one election", "the cut and its repair cause one election at most, and none unless the master's link to a controller is cut", func(r *harness.Run) string {
			allowed := 0
			if r.Setup.Is("master-to-leader", "leader-to-master", "master-to-controllers", "controllers-to-master") {
				allowed = 1
			}
			n := r.Judge.Count(event.Elected, func(e event.Event) bool { return e.At > r.Stamp(steps.FaultBegan) })
			return steps.Unless(n <= allowed, fmt.Sprintf("%d elections", n))
		}),
		steps.AllRejoin, steps.NoLoss,
	},
}), func(s *harness.Setup) {
	s.Controllers = 3
}))

func oneWayCuts() (out []harness.Variant) {
	for _, p := range [][2]harness.Variant{
		{"master", "leader"}, {"master", "controllers"}, {"master", "slave"}, {"master", "namesrvs"}, {"master", "clients"},
		{"slave", "controllers"}, {"slave", "namesrvs"}, {"slave", "clients"}, {"leader", "follower"}, {"leader", "followers"}, {"clients", "namesrvs"},
	} {
		out = append(out, p[0]+"-to-"+p[1], p[1]+"-to-"+p[0])
	}
	return out
}

func cutOneWay(r *harness.Run, lasts time.Duration) {
	nodes := func(role string) []string {
		return r.Resolve("@" + role + map[string]string{"master": "/a", "slave": "/a/0", "follower": "/0"}[role])
	}
	from, to, _ := strings.Cut(string(r.Setup.Variant), "-to-")
	r.Inject(&sim.Fault{Kind: sim.Cut, Shape: sim.Away, Sides: [][]string{nodes(from), nodes(to)}, For: int64(lasts)})
}
