package worlds

import (
	"time"

	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// lasting ends the chain with faults that stay while liveness is judged.
func (g *swarm) lasting() {
	target := harness.Pick(g.Rnd, master, master, successor, leader)
	if target == master && g.Rnd.Chance(1, 2) {
		g.loseMaster()
	}
	switch g.Rnd.Intn(6) {
	case 0:
		far := harness.Pick(g.Rnd, servers, controllers, everyNode, map[string]string{successor: master, master: slaves, leader: brokers}[target])
		g.cut(target, far)
	case 1, 2:
		g.cutLinks()
	case 3:
		g.slowDown(target)
	case 4:
		g.add(step{verb: sim.DiskFull, target: harness.Pick(g.Rnd, master, successor)})
	default:
		g.stop(target, 0)
	}
}

func (g *swarm) cut(one, other string) {
	g.add(step{verb: sim.Cut, target: harness.Pick(g.Rnd, one+"|"+other, one+"|"+other, one+">"+other, other+">"+one)})
}

// cutLinks cuts a few links between any servers, mostly those of the master or the leader.
func (g *swarm) cutLinks() {
	var all []string
	for i := range g.Setup.Replicas {
		all = append(all, harness.BrokerNode(0, i))
	}
	for i := range g.Setup.Controllers {
		all = append(all, harness.ControllerNode(i))
	}
	for range g.Rnd.Between(1, 5) {
		g.cut(harness.Pick(g.Rnd, master, leader, harness.Pick(g.Rnd, all...)), harness.Pick(g.Rnd, all...))
	}
}

// slowDown hangs a disk, or slows a disk or a slave's link where the settings do not ask to wait for them.
func (g *swarm) slowDown(target string) {
	if target == leader && g.Rnd.Chance(1, 2) { // it has something to commit
		defer g.stop(harness.Pick(g.Rnd, master, successor), g.brief())
	}
	slowSync := g.between(2*time.Second, 6*time.Second)
	switch s := g.Setup; {
	case s.Mode != broker.ModeController || s.SuspectAfter() == 0 || g.Rnd.Chance(1, 3):
		g.add(step{verb: sim.DiskStall, target: target})
	case target == successor && g.Rnd.Chance(1, 2):
		g.add(step{verb: sim.Delay, target: successor + "|" + servers, arg: int64(g.between(300*time.Millisecond, 2*time.Second))})
	default:
		g.add(step{verb: sim.DiskSlow, target: target, arg: int64(slowSync) / s.World.DiskSync.Hi})
	}
}
