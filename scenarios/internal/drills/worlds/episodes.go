package worlds

import (
	"time"

	"lockstep/internal/event"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// prelude makes the replicas differ before an episode: one lags, or writes are in flight.
// Sometimes the load then pauses, so that no later write repairs what the fault leaves.
func (g *swarm) prelude() {
	if g.Rnd.Chance(1, 3) {
		harness.Pick(g.Rnd, g.moves...)()
	}
	if g.Rnd.Chance(1, 3) {
		g.add(step{verb: sim.Cut, target: master + ">" + harness.Pick(g.Rnd, laggard, laggard, slaves), lasts: g.failover()})
		g.next.after = g.brief()
	}
	if g.Rnd.Chance(3, 4) {
		g.add(step{verb: burst, target: "@clients"})
		g.next.after = g.between(300*time.Microsecond, time.Millisecond+time.Duration(g.Setup.World.DiskSync.Hi))
	}
	if g.Rnd.Chance(1, 4) {
		g.add(step{verb: idle, target: "@clients", lasts: g.failover()})
	}
}

// intoFailover aims the next step at the election or the promotion.
func (g *swarm) intoFailover() {
	g.on(g.failover(), event.Elected, event.PromotionBegun, event.BarrierAppended, event.Serving, event.SlaveJoined, event.AlterProposed, event.SetAltered)
}

// intoRejoin aims the next step at the return of a replica.
func (g *swarm) intoRejoin(away time.Duration) {
	g.on(away+2*time.Second, event.Started, event.BrokerRegistered, event.RoleApplied, event.SlaveJoined, event.Following)
}

func (g *swarm) loseMaster() {
	away := g.failover()
	if g.Rnd.Chance(1, 2) {
		g.stop(harness.Pick(g.Rnd, master, master, master+","+successor, master+","+leader), away)
	} else {
		g.partition(master+harness.Pick(g.Rnd, "|", ">")+harness.Pick(g.Rnd, servers, servers, controllers), away)
	}
	g.intoFailover()
	if g.Rnd.Chance(1, 4) {
		g.on(away+2*time.Second, event.Truncated)
	}
}

// splitOff leaves the master with one slave, under load. Both then hold a tail that a majority lacks.
func (g *swarm) splitOff() {
	away := g.failover()
	g.partition(master+","+successor+"|"+servers, away)
	g.add(step{verb: burst, target: "@clients"})
	g.intoFailover()
}

// loseSlave removes slaves until the set has shrunk, or their logs have expired.
func (g *swarm) loseSlave() {
	away := g.Setup.Outlast(g.Setup.NotCatchup+g.Setup.CheckSet) + g.brief()
	if g.Setup.ExpiresSoon() {
		away += g.Setup.Reserved
	}
	if target := harness.Pick(g.Rnd, successor, laggard, slaves); g.Rnd.Chance(1, 2) {
		g.stop(target, away)
	} else {
		g.partition(target+"|"+master, away)
	}
	g.on(away, event.AlterProposed, event.SetAltered, event.SetAdopted)
	if g.Rnd.Chance(1, 2) { // everybody who is ahead fails
		g.next.after = g.brief()
		g.stop(harness.Pick(g.Rnd, others, master), g.failover())
		g.intoFailover()
	}
}

// bounce restarts a broker before anybody times out.
func (g *swarm) bounce() {
	away := g.brief()
	g.add(step{verb: harness.Pick(g.Rnd, sim.CrashExit, sim.CrashExit, sim.PowerLoss), target: harness.Pick(g.Rnd, master, successor), lasts: away})
	g.intoRejoin(away)
}

// loseBytes restarts a broker with less than it had. Sometimes nobody is left to drop it from the set.
func (g *swarm) loseBytes() {
	victims := g.Setup.Victims()
	if g.Setup.Strict {
		victims = []string{g.broker()}
	}
	if len(victims) == 0 {
		g.bounce()
		return
	}
	s := harness.Pick(g.Rnd, step{verb: reinstall}, step{verb: sim.PowerLoss, arg: -1})
	s.target, s.lasts = harness.Pick(g.Rnd, victims...), g.brief()
	g.add(s)
	if g.Rnd.Chance(1, 2) {
		g.stop(others, g.failover())
	}
	g.intoRejoin(s.lasts)
}

// lateProposal holds a set change back, so that it arrives in a changed world.
func (g *swarm) lateProposal() {
	g.add(step{verb: sim.CrashExit, target: successor, lasts: g.brief()})
	g.on(3*time.Second, event.SlaveJoined, event.Started)
	g.add(step{verb: sim.Stall, target: harness.Pick(g.Rnd, master+">"+controllers, master+">"+controllers, controllers+">"+master), lasts: g.between(time.Second, g.Setup.Outlast(g.Setup.Replaced())+time.Second)})
	g.on(time.Second, event.AlterProposed)
	if g.Rnd.Chance(1, 2) { // the answer is lost, and the master asks again
		g.next.after = g.brief()
		g.add(step{verb: sim.Reset, target: master + "|" + controllers})
	}
	if g.Rnd.Chance(1, 2) {
		g.partition(master+"|"+harness.Pick(g.Rnd, slaves, laggard), g.failover())
	}
	if g.Rnd.Chance(1, 2) {
		g.add(step{verb: sim.CrashExit, target: slaves, lasts: g.brief()})
	}
}

// lateBallot holds an election back, so that the silent master returns while it commits.
func (g *swarm) lateBallot() {
	due := g.Setup.Outlast(g.Setup.Replaced())
	if g.Setup.All {
		due = g.Setup.Outlast(g.Setup.HeartbeatTimeout + g.Setup.ScanInterval)
	}
	g.partition(master+"|"+harness.Pick(g.Rnd, controllers, servers), due+g.brief())
	g.next.after = max(due-g.between(time.Second, 2*time.Second), 0)
	held := g.between(2*time.Second, 4*time.Second)
	g.add(step{verb: sim.DiskStall, target: controllers, lasts: held})
	if g.Rnd.Chance(1, 2) { // whatever the master then acknowledges, the winner may lack
		g.next.after = held / 2
		g.partition(master+"|"+harness.Pick(g.Rnd, successor, laggard), held)
	}
	g.intoFailover()
}

// loseLeader removes the controllers' leader, and gives its successor something to commit.
func (g *swarm) loseLeader() {
	away := g.between(3*time.Second, 7*time.Second)
	switch {
	case g.Setup.Controllers == 0:
	case g.Setup.Controllers == 1 || g.Rnd.Chance(1, 3):
		g.stop(leader, g.duration())
	default:
		g.partition(leader+"|"+servers, away)
		if g.Setup.Lease == broker.LeaseOff { // only leases depend on clocks
			g.add(step{verb: sim.ClockFreeze, target: lastStruck, lasts: away})
		} else {
			g.add(step{verb: sim.Pause, target: lastStruck, lasts: away - g.brief()})
		}
	}
	g.bounce()
}

// loseAll cuts the power of the whole group.
func (g *swarm) loseAll() {
	away := g.failover()
	g.add(step{verb: blackout, target: brokers, lasts: away, arg: g.Rnd.Between(-1, 0)})
	g.intoRejoin(away)
}
