package worlds

import (
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/workload"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

// promote is the verb for a classic master that dies, and an operator who promotes the target in its place.
// As in the manual, the old master returns once the new one serves, after the step's time. It gets an empty disk if it has diverged.
const promote sim.FaultKind = "promote"

const promotedMark = "slave promoted"

func init() { actions[promote] = (*chain).promote }

// promotes reports a world that ends with a promotion.
func promotes(s *harness.Setup) bool {
	return s.Mode == broker.ModeClassic && !s.Strict && s.Replicas > 1
}

// addGroup gives every such world the consumers that a promotion can harm.
func addGroup(_ *prng.Source, s *harness.Setup) {
	if promotes(s) && !slices.Contains(s.Workloads, workload.GroupWorkload) {
		s.Workloads = append(s.Workloads, workload.GroupWorkload)
	}
}

// promoteSlave mostly lets the master write without its slaves first, so that consumers read a tail which is then lost.
// It is the last episode, because the fault model knows a classic master by its name.
func (g *swarm) promoteSlave() {
	g.add(step{verb: mend, target: servers})
	g.next = step{cue: cue{acked, 4, g.failover()}, after: g.between(3*time.Second, 6*time.Second)}
	if g.Rnd.Chance(7, 8) {
		g.add(step{verb: sim.Cut, target: master + "|" + slaves, lasts: time.Second})
		g.add(step{verb: burst, target: "@clients"})
		g.next.after = g.brief()
		g.add(step{verb: sim.Reset, target: master + "|" + slaves})
	}
	g.add(step{verb: promote, target: successor, lasts: g.duration()})
}

func (c *chain) promote(s step) {
	r := c.run
	old, targets := r.One(master), c.resolve(s.target)
	if len(targets) != 1 || !c.mayPromote(targets[0], old) {
		c.leaveOut("an operator promotes only a running slave of an open classic group with sound disks")
		return
	}
	r.Mark(promotedMark)
	r.Each(event.RebuildNeeded, steps.IsDivergence, harness.State[operator](r).replaceDiverged)
	r.SetClassicRole(old, false)
	crash := r.Strike(sim.CrashExit, 0, old)
	steps.Promote(r, targets[0])
	c.await(cue{cueName(event.Serving.String()), 1, operatorPatience})
	r.Burst()
	r.World.Run(r.World.Now() + int64(s.lasts))
	r.End(crash)
	c.last = targets[0]
}

// mayPromote reports whether a slave follows the epoch of a running classic master, and no disk of the group is in doubt.
func (c *chain) mayPromote(slave, old string) bool {
	r := c.run
	if r.Setup.Mode != broker.ModeClassic || r.Setup.Strict || slave == old || !r.Judge.InRole(slave) {
		return false
	}
	epoch, _ := r.Judge.Serving(old)
	return epoch > 0 && r.BrokerAt(slave).Status().Epoch == epoch && !slices.ContainsFunc(r.Resolve(brokers), r.Judge.Damaged)
}

// replaceDiverged gives an empty disk to a slave that exits because it has diverged.
func (o *operator) replaceDiverged(e event.Event) {
	o.After(time.Second, func() {
		if o.BrokerAt(e.Node) == nil {
			o.Operate(func() { o.replaceDisk(e.Node) })
		}
	})
}
