package controllers

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/controller"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, initialise)

// initialise starts every node in a drawn order.
var initialise = &harness.Drill{
	ID: "C4", Name: "initialise", Brief: "A new cluster starts in every order",
	Economy: harness.Paced | harness.ShortPhases, // its nodes start late by themselves
	Story:   "Controllers, brokers and name servers start in every order. A cluster of several controllers begins only with the opt-in, only once, by the lowest configured id, and not while one of them cannot be asked; two sides of a partition do not make two clusters. Restarts of all controllers, with the opt-in still there, initialise nothing again.",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.Controllers = harness.Pick(rnd, 1, 3, 3, 5)
		s.Throttle = 0
		s.HeartbeatTimeout = min(s.HeartbeatTimeout, 5*time.Second)
	},
	Node: func(r *harness.Run, n *sim.NodeSpec) {
		if _, late := startOf(r, n.Name); late {
			n.Late = true
		}
	},
	Controller: func(r *harness.Run, l sim.Life, o *controller.Options) {
		if f := steps.StageOf(r, "opt-in"); f != nil && !harness.State[formation](r).optedIn.Load() && (f.Arg == 0 || l.Node == harness.ControllerNode(0)) {
			o.Initialise = false
		}
	},
	Begin: func(r *harness.Run) {
		r.Stage("opt-in", func(*sim.Fault) {
			r.Note("opt-in")
			harness.State[formation](r).optedIn.Store(true)
			r.Operator("opts in to a new cluster")
			r.Strike(sim.CrashExit, 200*time.Millisecond, harness.ControllerNode(0))
		})
		r.Stage("lose-leader", func(f *sim.Fault) {
			r.Note("leader lost")
			r.Strike(sim.Pause, time.Duration(f.For), r.One("@leader"))
		})
		r.Stage("restart-all", func(f *sim.Fault) {
			harness.State[formation](r).cluster = clusters(r)
			r.Mark("restarted")
			r.Strike(steps.PickKind(f.Arg), time.Duration(f.For), r.Resolve("@controllers")...)
		})
	},
	Faults: startOrder,
	Chaos:  int64(45 * time.Second),
	Least:  checker.Activity{After: 20, Marks: []string{"restarted"}},
	Assertions: []harness.Assertion{
		{Name: "any order serves", Text: "whatever the order, every group is writable soon after the last node has started", Check: func(r *harness.Run) string {
			if r.Healed == 0 {
				return "the cluster never acknowledged a send in every group"
			}
			return ""
		}},
		{Name: "nothing without the opt-in", Text: "several controllers without the opt-in, or with all but the lowest id having it, elect no leader and take no broker", Check: func(r *harness.Run) string {
			if r.Setup.Controllers == 1 || !steps.Planned(r, "opt-in") {
				return harness.Moot
			}
			if e, ok := r.Judge.First(event.LeaderChanged, func(e event.Event) bool { return !harness.IsBroker(e.Node) && e.Broker > 0 }); ok && e.At < r.Stamp("opt-in") {
				return fmt.Sprintf("%s had a leader at %s, the opt-in came at %s", e.Node, harness.Instant(e.At), harness.Instant(r.Stamp("opt-in")))
			}
			if e, ok := r.Judge.First(event.BrokerRegistered, nil); ok && e.At < r.Stamp("opt-in") {
				return fmt.Sprintf("broker %d of %s was taken at %s, the opt-in came at %s", e.Broker, e.Group, harness.Instant(e.At), harness.Instant(r.Stamp("opt-in")))
			}
			return ""
		}},
		{Name: "not while one cannot be asked", Text: "no leader before every configured controller has started and is in reach", Check: func(r *harness.Run) string {
			if r.Setup.Controllers == 1 {
				return harness.Moot
			}
			last := int64(0)
			for i := range r.Setup.Controllers {
				t, _ := startOf(r, harness.ControllerNode(i))
				last = max(last, t)
			}
			last = max(last, plannedCut(r))
			e, ok := r.Judge.First(event.LeaderChanged, func(e event.Event) bool { return !harness.IsBroker(e.Node) && e.Broker > 0 })
			if ok && e.At < last {
				return fmt.Sprintf("%s had a leader at %s, the last controller was in reach at %s", e.Node, harness.Instant(e.At), harness.Instant(last))
			}
			return ""
		}},
		{Name: "one cluster", Text: "all controllers are in one and the same cluster", Check: func(r *harness.Run) string {
			if c := clusters(r); strings.Contains(c, ",") || c == "" {
				return "the controllers are in clusters " + c
			}
			return ""
		}},
		{Name: "every controller counts", Text: "whatever order they came in, the others elect a leader when the first one stops", Check: func(r *harness.Run) string {
			lost := r.Stamp("leader lost")
			if lost == 0 {
				return harness.Moot
			}
			if _, ok := r.Judge.First(event.LeaderChanged, func(e event.Event) bool {
				return !harness.IsBroker(e.Node) && e.Broker > 0 && e.At > lost && e.At < lost+int64(5*time.Second)
			}); !ok {
				return fmt.Sprintf("no leader within 5s of %s, when the leader stopped", harness.Instant(lost))
			}
			return ""
		}},
		{Name: "restart never re-initialises", Text: "after all controllers restarted with the opt-in they are in the cluster they were in", Check: func(r *harness.Run) string {
			if c := clusters(r); c != harness.State[formation](r).cluster {
				return fmt.Sprintf("clusters %s before the restart, %s after", harness.State[formation](r).cluster, c)
			}
			return ""
		}},
	},
}

// clusters lists the clusters that running controllers are members of.
func clusters(r *harness.Run) string {
	var out []string
	for i := range r.Setup.Controllers {
		if c, ok := r.World.Machine(harness.ControllerNode(i)).(*controller.Controller); ok && c != nil {
			if s, _ := c.State(); s.Cluster != "" {
				out = append(out, s.Cluster)
			}
		}
	}
	slices.Sort(out)
	return strings.Join(slices.Compact(out), ",")
}

// startOf is when the plan starts a node; ok is false for one that starts by itself.
func startOf(r *harness.Run, name string) (at int64, ok bool) {
	for _, f := range r.Plan.Faults {
		if f.Kind == sim.Start && slices.Contains(f.Nodes, name) {
			return f.When.At, true
		}
	}
	return 0, false
}

// plannedCut is when the partition between the starting controllers ends, 0 none.
func plannedCut(r *harness.Run) int64 {
	for _, f := range r.Plan.Faults {
		if f.Kind == sim.Cut {
			return f.When.At + f.For
		}
	}
	return 0
}

// startOrder shuffles all servers and starts them one by one in the first seconds;
// sometimes the controllers begin as two sides, or without the opt-in.
func startOrder(c *harness.Cast) []*sim.Fault {
	s := c.Setup
	all := append(harness.Names(s.Controllers, harness.ControllerNode), harness.Names(s.Namesrvs, harness.NamesrvNode)...)
	for g := range s.Groups {
		for b := range s.Replicas {
			all = append(all, harness.BrokerNode(g, b))
		}
	}
	for i := len(all) - 1; i > 0; i-- {
		k := c.Rnd.Intn(i + 1)
		all[i], all[k] = all[k], all[i]
	}
	var out []*sim.Fault
	when, gap := int64(0), int64(6*time.Second)/int64(len(all))
	for _, n := range all {
		when += c.Rnd.Between(1, 2*gap)
		out = append(out, &sim.Fault{Kind: sim.Start, Nodes: []string{n}, When: sim.Trigger{At: min(when, int64(7*time.Second))}})
	}
	if s.Controllers > 1 {
		switch c.Rnd.Intn(3) {
		case 0:
			out = append(out, twoSides(c, out))
		case 1: // by nobody, or by all but the one that has to
			out = append(out, harness.Stage("opt-in", sim.Trigger{At: int64(c.Drawn(7200*time.Millisecond, 8500*time.Millisecond))}, 0, c.Rnd.Between(0, 1)))
		}
	}
	if s.Controllers > 1 {
		out = append(out, harness.Stage("lose-leader", harness.At(time.Second), c.Drawn(6*time.Second, 8*time.Second), 0))
	}
	return append(out, harness.Stage("restart-all", c.Between(12*time.Second, 16*time.Second), c.Drawn(500*time.Millisecond, 4*time.Second), c.Rnd.Between(0, 2)))
}

// twoSides parts the controllers from before the first of the starts until both sides
// have been complete for a while.
func twoSides(c *harness.Cast, starts []*sim.Fault) *sim.Fault {
	list, last := harness.Names(c.Setup.Controllers, harness.ControllerNode), int64(0)
	for _, f := range starts {
		if slices.Contains(list, f.Nodes[0]) {
			last = max(last, f.When.At)
		}
	}
	k := 1 + c.Rnd.Intn(len(list)-1)
	return &sim.Fault{Kind: sim.Cut, Shape: sim.Split, Sides: [][]string{list[:k], list[k:]}, When: sim.Trigger{At: 1}, For: last + int64(c.Drawn(time.Second, 3*time.Second))}
}

// formation is what the drill records about the forming of the controller group.
type formation struct {
	optedIn atomic.Bool // controllers that start in a live world read it concurrently
	cluster string      // the controllers' cluster before their restart
}
