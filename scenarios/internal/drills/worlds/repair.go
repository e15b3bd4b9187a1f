package worlds

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/sim"
)

// A repair world is a dense world in which no disk is lost and any replica may be damaged, as
// long as each record keeps one good copy. It must end with equal logs and no operator.

// The verbs of repair worlds. Their argument draws the record and the byte.
const (
	rotRecord                   = faultmodel.RotRecord
	badSector                   = faultmodel.BadSector
	rotTail       sim.FaultKind = "rot-tail"        // every record that a newer epoch has replaced, on a broker that is down
	rotEntry      sim.FaultKind = "rot-entry"       // one bit of a consume queue entry
	loseQueueFile sim.FaultKind = "lose-queue-file" // a consume queue file, its second half or its directory, on a broker that is down
	rotEpochFile  sim.FaultKind = "rot-epoch-file"  // one bit of lockstep/epoch
	rotController               = faultmodel.RotController
	rotEverywhere sim.FaultKind = "rot-everywhere" // one message on all replicas, which an operator then skips
	forkRecord    sim.FaultKind = "fork-record"    // a slave gets another valid record, and then a new disk
)

var repairActions = map[sim.FaultKind]func(*chain, step){
	rotRecord: (*chain).rotRecord, badSector: (*chain).rotRecord, rotTail: (*chain).rotTail, rotEntry: (*chain).rotEntry,
	rotEpochFile: (*chain).rotEpochFile, rotController: (*chain).rotController, rotEverywhere: (*chain).rotEverywhere, forkRecord: (*chain).forkRecord,
	loseQueueFile: (*chain).loseQueueFile,
}

func init() {
	for verb, act := range repairActions { // tidy:unordered each is added alone
		actions[verb] = act
	}
}

// repairWorld reports whether the plan has damage that the brokers must repair.
func repairWorld(r *harness.Run) bool {
	return slices.ContainsFunc(r.Plan.Faults, func(f *sim.Fault) bool {
		verb, _, _ := strings.Cut(strings.TrimPrefix(f.Text, harness.ChainPrefix), " ")
		return repairActions[sim.FaultKind(verb)] != nil || r.Setup.Strict && sim.FaultKind(verb) == damageFile
	})
}

// twoScrubs is how long two scrubs take under repairOptions.
const twoScrubs = 10 * time.Second

// repairOptions make a repair world's brokers read from their disks, and scrub them often.
func repairOptions(r *harness.Run, o *broker.Options) {
	if repairWorld(r) {
		o.TailIdle = 100 * time.Millisecond
		o.ScrubInterval = min(o.ScrubInterval, time.Duration(2+r.Seed%3)*time.Second)
		o.ScrubBytesPerSecond = max(o.ScrubBytesPerSecond, 64<<10) // a pass takes seconds
	}
}

// drawsRepairWorld chooses two open worlds in five, from a copy of the source.
func drawsRepairWorld(c *harness.Cast) bool {
	rnd := *c.Rnd
	return !c.Setup.Strict && c.Setup.Replicas > 1 && rnd.Uint64()%5 < 2 && findsDamage(c.Setup)
}

// findsDamage reports whether the brokers promise to find every damaged record. That takes checksums and the scrub.
func findsDamage(s *harness.Setup) bool {
	v := s.View()
	noScrub := v.BrokerWith("scrubBytesPerSecond", func(o *broker.Options) bool { return o.ScrubBytesPerSecond == 0 })
	return !s.LeavesOut("damage that the brokers must find and repair", cmp.Or(v.WithoutChecksums(), noScrub))
}

// repairFaults mixes damage with the episodes that destroy nothing.
func repairFaults(c *harness.Cast) (plan []*sim.Fault) {
	g := &swarm{Cast: c}
	g.stops = subset(c, sim.CrashExit, sim.CrashExit, sim.CrashSilent, sim.PowerLoss, sim.Stop, sim.Pause)
	g.partitions = subset(c, sim.Cut, sim.Cut, sim.Stall)
	g.moves = subset(c, g.process, g.process, g.network, g.disk, g.operator)
	damages := subset(c, g.rotRunning, g.rotRunning, g.rotThenCrash, g.rotThenCrash, g.rotDeposed, g.rotDerived, g.rotSmallFile)
	if c.Setup.ExpiresSoon() {
		damages = append(damages, g.rotWhileOthersExpire, g.rotWhileOthersExpire)
	}
	openings := subset(c, g.loseMaster, g.loseSlave, g.bounce, g.loseLeader)
	for range c.Rnd.Between(2, 4) {
		g.next = step{cue: cue{acked, int(c.Rnd.Between(1, 8)), g.failover()}, after: g.between(0, 1500*time.Millisecond)}
		if c.Rnd.Chance(1, 3) {
			g.prelude()
			harness.Pick(c.Rnd, openings...)()
		}
		harness.Pick(c.Rnd, damages...)()
		for range c.Rnd.Between(0, 2) {
			g.next = step{cue: cue{anyEvent, int(c.Rnd.Between(1, 4)), 300 * time.Millisecond}, after: g.moment()}
			harness.Pick(c.Rnd, g.moves...)()
		}
	}
	if c.Rnd.Chance(1, 3) { // these wait until all is whole, and call the operator
		g.damageAt(harness.Pick(c.Rnd, rotEverywhere, forkRecord), laggard)
	}
	for _, s := range g.steps {
		plan = append(plan, s.entry())
	}
	return plan
}

func (g *swarm) damageAt(verb sim.FaultKind, target string) {
	g.add(step{verb: verb, target: target, arg: g.Rnd.Between(1, 1<<40)})
}

func (g *swarm) anyReplicas() string {
	return harness.Pick(g.Rnd, master, master, successor, slaves, master+","+laggard, brokers, brokers)
}

func (g *swarm) rotRunning() {
	g.damageAt(harness.Pick(g.Rnd, rotRecord, rotRecord, badSector), g.anyReplicas())
}

// rotThenCrash makes recovery find the damage, often with no master, and sometimes crashes the repair.
func (g *swarm) rotThenCrash() {
	targets := harness.Pick(g.Rnd, brokers, brokers, master, master+","+successor)
	g.add(step{verb: harness.Pick(g.Rnd, sim.CrashExit, sim.CrashExit, sim.PowerLoss, sim.Stop), target: targets, lasts: time.Second + g.brief()})
	g.next.after = 500 * time.Millisecond
	for range g.Rnd.Between(1, 2) {
		g.damageAt(harness.Pick(g.Rnd, rotRecord, rotRecord, rotRecord, badSector), harness.Pick(g.Rnd, brokers, lastStruck))
	}
	if g.Rnd.Chance(1, 2) {
		g.next.after = time.Second
		g.add(step{verb: harness.Pick(g.Rnd, sim.CrashExit, sim.PowerLoss), target: lastStruck, lasts: g.brief(), diskStep: int(g.Rnd.Between(1, 120))})
	}
}

// rotWhileOthersExpire keeps a damaged broker down until retention has removed the good copies.
func (g *swarm) rotWhileOthersExpire() {
	for range 4 { // segments to expire
		g.add(step{verb: burst, target: "@clients"})
		g.next.after = 200 * time.Millisecond
	}
	g.add(step{verb: sim.PowerLoss, target: harness.Pick(g.Rnd, master, master, laggard), lasts: time.Duration(g.Setup.Reserved) + 3*time.Second})
	for range 4 {
		g.damageAt(rotRecord, lastStruck)
	}
}

// rotDeposed damages records at whose offsets the other replicas hold valid ones of a newer epoch.
func (g *swarm) rotDeposed() {
	away := g.failover()
	g.add(step{verb: sim.Cut, target: master + "|" + servers, lasts: away})
	g.add(step{verb: burst, target: "@clients"})
	g.next.after = 100*time.Millisecond + g.brief()
	g.add(step{verb: sim.CrashExit, target: lastStruck, lasts: away + 2*time.Second})
	g.next.after = away + time.Second
	if g.Rnd.Chance(2, 3) && !g.Setup.Unclean { // an unclean winner would hold the only copies
		g.damageAt(rotTail, lastStruck)
	} else {
		g.damageAt(rotRecord, brokers)
	}
}

func (g *swarm) rotDerived() {
	if g.Rnd.Chance(1, 2) {
		g.loseQueueFiles()
		return
	}
	if g.Rnd.Chance(1, 2) { // so that pulls come from the disk
		g.add(step{verb: sim.Stop, target: brokers, lasts: g.brief()})
		g.next = step{cue: cue{acked, 2, g.failover()}}
	}
	g.damageAt(rotEntry, g.anyReplicas())
}

func (g *swarm) rotSmallFile() {
	if g.Setup.Controllers >= 3 && g.Rnd.Chance(2, 3) {
		g.damageAt(rotController, harness.Pick(g.Rnd, leader, harness.ControllerNode(g.Rnd.Intn(3))))
		return
	}
	targets := g.anyReplicas()
	g.add(step{verb: sim.CrashExit, target: targets, lasts: g.brief()})
	g.damageAt(rotEpochFile, harness.Pick(g.Rnd, brokers, lastStruck))
}
