package worlds

import (
	"regexp"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/sim"
)

const controllerDiskMark = "controller restarted after a failed write"

// failControllerDisk sometimes makes a controller's disk full or failing for a while. The controller exits at its
// next write, for which the following steps give it a reason.
func (g *swarm) failControllerDisk() {
	own := g.aside(sim.DiskEIO)
	if g.Setup.Controllers == 0 || !own.Chance(1, 8) {
		return
	}
	aside := swarm{Cast: harness.NewCast(g.Setup, own)}
	g.add(step{
		verb:   harness.Pick(own, sim.DiskFull, sim.DiskEIO),
		target: harness.Pick(own, leader, leader, harness.ControllerNode(own.Intn(g.Setup.Controllers)), controllers),
		lasts:  aside.failover(),
	})
}

func (s step) failsControllerDisk() bool {
	atController := s.target == leader || s.target == controllers || controllerName.MatchString(s.target)
	return s.verb == sim.DiskEIO && atController
}

var controllerName = regexp.MustCompile(`^c\d+$`)

// restartController is the operator who starts a controller once its disk works again. No supervisor does that
// after a failed write, so a strict world needs this help too. The help ends with the fault phase: the healing starts
// every node, and a controller that fails after that must stay down for the judges to see.
func (c *chain) restartController(e event.Event) {
	r := c.run
	if !slices.Contains(r.Resolve(controllers), e.Node) {
		return
	}
	var wait time.Duration
	for _, f := range c.faults {
		if faultmodel.EffectOf(f).Has(faultmodel.FillsDisk|faultmodel.FailsIO) && slices.Contains(f.Nodes, e.Node) {
			wait = max(wait, time.Duration(f.When.At+f.For-e.At), 0) + time.Millisecond
		}
	}
	if wait == 0 {
		return // nothing explains the failure
	}
	c.extend(wait)
	r.Cluster.After(wait, func() {
		if r.Healed == 0 && refusesToRun(r, e.Node) {
			r.Mark(controllerDiskMark)
			r.Operator("starts " + e.Node + " again")
			r.Strike(sim.Start, 0, e.Node)
		}
	})
}

func rotsController(plan []*sim.Fault) bool {
	return slices.ContainsFunc(plan, func(f *sim.Fault) bool { return verbOf(f) == Verb(rotController) })
}
