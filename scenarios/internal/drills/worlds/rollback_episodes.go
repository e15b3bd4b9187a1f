package worlds

import (
	"slices"
	"time"

	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// pastOpenings are the episodes of a strict world in which a disk goes back in time.
func (g *swarm) pastOpenings() []func() {
	all := []func(){g.loseMount, g.restoreOldImage}
	if g.Setup.Mode == broker.ModeDLedger {
		return append(all, g.loseMount, g.forgetCommit)
	}
	if g.Setup.Controllers >= 3 {
		all = append(all, g.restoreOldTail)
	}
	return subset(g.Cast, all...)
}

// server draws a broker, or one of three controllers.
func (g *swarm) server() string {
	if g.Setup.Controllers >= 3 && g.Rnd.Chance(1, 3) {
		return harness.Pick(g.Rnd, leader, harness.ControllerNode(g.Rnd.Intn(g.Setup.Controllers)))
	}
	return harness.Pick(g.Rnd, master, successor, successor)
}

// loseMount lets a node heal on an empty mount point. Its disk returns when only the master has the newest messages too.
func (g *swarm) loseMount() {
	g.add(step{verb: unmountDisk, target: g.server(), lasts: g.brief()})
	g.next.after = g.failover() + g.between(0, 3*time.Second)
	away := g.failover()
	g.add(step{verb: sim.Cut, target: master + ">" + bystanders, lasts: away})
	g.add(step{verb: burst, target: "@clients"})
	g.next.after = g.between(100*time.Millisecond, 900*time.Millisecond)
	g.add(step{verb: remountDisk, target: imaged, lasts: g.brief()})
	if g.Rnd.Chance(3, 4) {
		g.stop(master, away+g.between(0, 4*time.Second))
	}
	g.intoRejoin(away)
}

// restoreOldImage rolls a node back to any moment of the world so far.
func (g *swarm) restoreOldImage() {
	taken := step{verb: snapshotDisk, target: servers}
	if len(g.steps) > 0 && g.Rnd.Chance(1, 2) {
		at := g.Rnd.Intn(len(g.steps))
		taken.cue, taken.after = g.steps[at].cue, g.steps[at].after
		g.steps[at].cue, g.steps[at].after = cue{}, 0
		g.steps = slices.Insert(g.steps, at, taken)
	} else {
		taken.arg = g.Rnd.Between(1, 4000)
		g.steps = append(g.steps, taken)
	}
	away := g.brief()
	g.add(step{verb: restoreDisk, target: g.server(), lasts: away})
	if g.Rnd.Chance(1, 2) {
		g.stop(harness.Pick(g.Rnd, others, master), g.duration())
	}
	g.intoRejoin(away)
}

// forgetCommit rolls a DLedger member back to before a commit that a lagging member has missed.
func (g *swarm) forgetCommit() {
	lag := g.between(300*time.Millisecond, 2*time.Second)
	g.add(step{verb: snapshotDisk, target: harness.Pick(g.Rnd, master, master, successor)})
	g.add(step{verb: sim.Cut, target: master + ">" + laggard, lasts: lag})
	g.add(step{verb: burst, target: "@clients"})
	g.next.after = lag
	g.add(step{verb: restoreDisk, target: imaged, lasts: g.brief()})
}

// restoreOldTail rolls a controller back to a log that ends in entries which were never committed.
func (g *swarm) restoreOldTail() {
	away := g.between(3*time.Second, 5*time.Second)
	g.add(step{verb: sim.Cut, target: leader + "|" + controllers, lasts: away})
	g.add(step{verb: propose, target: lastStruck})
	g.next.after = g.between(200*time.Millisecond, 800*time.Millisecond)
	g.add(step{verb: snapshotDisk, target: lastStruck})
	g.bounce()
	g.next = step{after: away + g.between(time.Second, 5*time.Second)}
	g.add(step{verb: restoreDisk, target: imaged, lasts: g.brief()})
}

// foundLate keeps one member of a new DLedger group from asking the others, and then takes the first leader away.
func (g *swarm) foundLate() {
	g.add(step{verb: lateFounder, target: harness.BrokerNode(0, g.Rnd.Intn(g.Setup.Replicas)), lasts: g.between(4*time.Second, 9*time.Second)})
	g.add(step{verb: gone, target: master})
}

// loseSynced makes one replica lose synced writes without a trace, with writes under way. What happens
// to the others meanwhile is left to the moves that follow.
func (g *swarm) loseSynced() {
	if s := g.Setup; !s.Strict || s.Mode != broker.ModeController {
		g.loseBytes()
		return
	}
	victim, written := g.broker(), g.between(100*time.Millisecond, 1500*time.Millisecond)
	loss := step{verb: restoreDisk, target: lastStruck, lasts: g.brief()}
	if g.Rnd.Chance(1, 2) {
		g.add(step{verb: snapshotDisk, target: victim})
	} else {
		g.add(step{verb: sim.DiskLies, target: victim, lasts: written + 50*time.Millisecond})
		loss.verb, loss.arg = sim.PowerLoss, -1
	}
	g.next.after = written
	g.add(step{verb: burst, target: "@clients"})
	g.next.after = g.between(0, 40*time.Millisecond)
	g.add(loss)
	if g.Rnd.Chance(1, 2) {
		g.stop(harness.Pick(g.Rnd, others, others, master, others+","+controllers), g.duration())
	}
	g.intoRejoin(loss.lasts)
}
