package cluster

import (
	"slices"
	"strings"
	"time"

	"lockstep/sim"
	"lockstep/sim/testbed/script"
)

// A drill whose faults depend on each other is written as stages: the plan holds
// one action a stage, with its time, length and argument, and the stage, when it
// fires, waits for events and injects the rest. A replayed plan so meets the same
// code with the same numbers.

// Stage registers what the plan's stage does.
func (c *Cluster) Stage(name string, do func(f *sim.Fault)) {
	c.World.Handle(script.StagePrefix+name, do)
}

// Inject makes a fault happen now. A drill's stage counts on it: one that the world
// does not know or refuses makes the plan stale.
func (c *Cluster) Inject(f *sim.Fault) *sim.Fault {
	f.When = sim.Trigger{At: c.World.Now()}
	switch err := c.World.Inject(f); {
	case err != nil:
		c.Fail("plan", "stale", "%s: %v", f.Kind, err)
	case f.Refused != "":
		c.Fail("plan", "stale", "%s %s: %s", f.Kind, f.Target(), f.Refused)
	}
	return f
}

// End takes back a fault that a stage injected, if it happened.
func (c *Cluster) End(f *sim.Fault) {
	if f.Fired > 0 {
		c.World.EndFault(f)
	}
}

// Strike injects a fault of processes, disks or clocks now.
func (c *Cluster) Strike(kind sim.FaultKind, lasts time.Duration, nodes ...string) *sim.Fault {
	return c.Inject(&sim.Fault{Kind: kind, Nodes: nodes, For: int64(lasts)})
}

// SwapDisk wipes the disks of nodes now, for a caller that then fills them. Reports call the fault by its label.
func (c *Cluster) SwapDisk(label string, lasts time.Duration, nodes ...string) *sim.Fault {
	return c.Inject(&sim.Fault{Kind: sim.WipeDisk, Label: label, Nodes: nodes, For: int64(lasts)})
}

// Sever cuts both ways between two sides now.
func (c *Cluster) Sever(kind sim.FaultKind, lasts time.Duration, left, right []string) *sim.Fault {
	return c.Inject(&sim.Fault{Kind: kind, Shape: sim.Split, Sides: [][]string{left, right}, For: int64(lasts)})
}

// handleActions registers what the plan's role entries do: each injects the plain
// fault with the nodes that play the roles when it fires.
func (c *Cluster) handleActions(plan *sim.Plan) {
	for _, f := range plan.Faults {
		if f.Kind == sim.Action && strings.HasPrefix(f.Text, script.ActPrefix) {
			c.World.Handle(f.Text, c.Act)
		}
	}
}

// Act carries out an entry made by Strike or Sever now.
func (c *Cluster) Act(f *sim.Fault) { c.Faults.Act(f, f) }

// Act carries out f now, which was made by Strike or Sever, on behalf of an entry of the plan.
func (l *FaultLog) Act(entry, f *sim.Fault) {
	c := l.cluster
	kind, targets, _ := strings.Cut(strings.TrimPrefix(f.Text, script.ActPrefix), " ")
	act := &sim.Fault{Kind: sim.FaultKind(kind), When: sim.Trigger{At: c.World.Now()}, For: f.For, Arg: f.Arg}
	if c.Setup.NumbersKeepNodes {
		c.assignNumbers(targets, l.Entry(entry).Open)
	}
	cast := l.cast(entry, act, targets)
	if act.Kind.Network() {
		act.Shape = sim.Split
		sep := "|"
		if strings.Contains(targets, ">") {
			act.Shape, sep = sim.Away, ">"
		}
		var sides [][]string
		for _, side := range strings.Split(targets, sep) {
			sides = append(sides, strings.Split(side, ","))
		}
		for i := range sides {
			act.Sides = append(act.Sides, c.side(sides, i))
		}
	} else {
		for _, t := range strings.Split(targets, ",") {
			for _, n := range c.Resolve(t) { // who plays two of the roles is struck once
				if !slices.Contains(act.Nodes, n) {
					act.Nodes = append(act.Nodes, n)
				}
			}
		}
		if len(act.Nodes) == 0 && c.Vacant {
			return
		}
	}
	if err := c.World.Inject(act); err != nil {
		act.Refused = err.Error()
		if l.Required && cast.vacancy() != "" {
			return // the drill says that better
		}
		c.Fail("plan", "stale", "%s: %v", f.Text, err)
	}
}

// side resolves one side of a network fault; @rest is what no other side names.
func (c *Cluster) side(sides [][]string, i int) []string {
	var out []string
	for _, t := range sides[i] {
		if t != "@rest" {
			out = append(out, c.Resolve(t)...)
		}
	}
	if !slices.Contains(sides[i], "@rest") {
		return out
	}
	named := slices.Clone(out)
	for k := range sides {
		if k != i {
			named = append(named, c.side(sides, k)...)
		}
	}
	for _, n := range c.Nodes {
		if !slices.Contains(named, n) {
			out = append(out, n)
		}
	}
	return out
}
