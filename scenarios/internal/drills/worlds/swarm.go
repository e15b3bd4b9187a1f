package worlds

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

// swarm draws the chain of a dense world from a random subset of the generator's features.
// With all features in every world, they would mask each other.
type swarm struct {
	*harness.Cast
	stops, partitions []sim.FaultKind
	moves             []func() // single faults and operator actions
	steps             []step
	next              step // cue and delay of the step to come
}

// subset keeps each value with probability 1/2, and at least one.
func subset[T any](c *harness.Cast, all ...T) []T {
	return append([]T{harness.Pick(c.Rnd, all...)}, slices.DeleteFunc(all, func(T) bool { return c.Rnd.Chance(1, 2) })...)
}

// denseFaults draws a few episodes. Each disturbs the group and then strikes into its recovery.
func denseFaults(c *harness.Cast) (plan []*sim.Fault) {
	g := &swarm{Cast: c}
	g.stops = subset(c, sim.CrashExit, sim.CrashExit, sim.CrashSilent, sim.PowerLoss, sim.PowerLoss, sim.Stop, sim.Pause, sim.Suspend)
	g.partitions = subset(c, sim.Cut, sim.Cut, sim.Stall)
	g.moves = subset(c, g.process, g.process, g.process, g.network, g.network, g.disk, g.damage, g.clock, g.operator)
	openings := subset(c, g.loseMaster, g.loseMaster, g.loseSlave, g.bounce, g.loseBytes, g.loseSynced, g.lateProposal, g.lateBallot, g.loseLeader, g.loseAll)
	if c.Setup.Unclean {
		openings = append(openings, g.loseHolders, g.loseHolders)
	}
	if c.Setup.Replicas >= 5 {
		openings = append(openings, g.splitOff, g.splitOff)
	}
	if c.Setup.Strict && c.Rnd.Chance(1, 4) {
		openings = append(openings, g.loseControllers)
	}
	if c.Setup.Strict && (c.Setup.Mode == broker.ModeDLedger || c.Rnd.Chance(1, 3)) {
		openings = append(openings, g.pastOpenings()...)
	}
	if c.Setup.Strict && c.Rnd.Chance(1, 3) && findsDamage(c.Setup) {
		openings = append(openings, g.damageOneDisk, g.damageOneDisk)
	}
	if c.Setup.Strict && c.Setup.Mode == broker.ModeDLedger && c.Rnd.Chance(1, 8) && c.Setup.LoadPercent == 0 {
		g.foundLate()
	}
	episodes := c.Rnd.Between(2, 4)
	if c.Setup.LoadPercent > 0 { // its long log makes each recovery costly to judge
		episodes = 1
	}
	for range episodes {
		g.next = step{cue: cue{acked, int(c.Rnd.Between(1, 4)), g.failover()}, after: g.between(0, 300*time.Millisecond)}
		g.failControllerDisk()
		g.prelude()
		harness.Pick(c.Rnd, openings...)()
		for range c.Rnd.Between(0, 3) {
			harness.Pick(c.Rnd, g.moves...)()
			g.next = step{cue: cue{anyEvent, int(c.Rnd.Between(1, 8)), time.Second}, after: g.moment()}
		}
	}
	if c.Rnd.Chance(1, 2) {
		g.lasting()
		g.add(step{verb: mend, target: servers})
	}
	switch {
	case c.Setup.Strict && setup.ModelOf(c.Setup).MayLoseEntries() && c.Rnd.Chance(1, 2):
		g.forgetRecord()
	case c.Setup.Strict:
		g.lastBlow()
	case g.drawsMajorityRollback():
		g.rollBackMajority()
	}
	if !slices.ContainsFunc(g.steps, g.strikes) { // a world in which nothing fails shows nothing
		g.bounce()
	}
	if c.Rnd.Chance(1, 4) && servesFilters(c.Setup) {
		plan = append(plan, step{verb: filter, target: "@clients"}.entry())
	}
	if promotes(c.Setup) {
		g.promoteSlave()
	}
	if c.Setup.LoadPercent > 0 {
		g.addOverload()
	}
	for _, s := range g.steps {
		plan = append(plan, s.entry())
	}
	return plan
}

func servesFilters(s *harness.Setup) bool {
	v := s.View()
	refused := v.MasterWith("enablePropertyFilter", func(o *broker.Options) bool { return !o.EnablePropertyFilter })
	return !s.LeavesOut("the consumer with an SQL92 filter", cmp.Or(refused, v.SmallTables()))
}

// strikes reports whether a step is a fault that has a target. Episodes aim at controllers and slaves also where there are none.
func (g *swarm) strikes(s step) bool {
	if slices.Contains([]sim.FaultKind{burst, idle, mend, elect, updateTopic, deleteTopic}, s.verb) {
		return false
	}
	sides := strings.FieldsFunc(s.target, func(r rune) bool { return r == '|' || r == '>' })
	partsALoneBroker := g.Setup.Replicas == 1 && len(sides) == 2 && !slices.ContainsFunc(sides, g.reachesBeyondGroup)
	return !partsALoneBroker && !slices.ContainsFunc(sides, func(side string) bool {
		return g.Setup.Controllers == 0 && (side == controllers || side == leader) || g.Setup.Replicas == 1 && side == slaves
	})
}

// reachesBeyondGroup reports whether a target surely has a node that is no broker.
func (g *swarm) reachesBeyondGroup(target string) bool {
	namesControllers := target == controllers || target == leader || target == servers
	return target == everyNode || (namesControllers && g.Setup.Controllers > 0)
}

// add appends a step at the pending cue.
func (g *swarm) add(s step) {
	s.cue, s.after, g.next = g.next.cue, g.next.after, step{}
	if actions[s.verb] == nil && !s.verb.Lasts() {
		s.lasts = 0
	}
	g.steps = append(g.steps, s)
}

// on makes the next step wait for one of the events.
func (g *swarm) on(within time.Duration, kinds ...event.Kind) {
	g.next = step{cue: cue{cueName(harness.Pick(g.Rnd, kinds...).String()), 1, within}, after: g.moment()}
	if g.Setup.Mode != broker.ModeController { // most of the events belong to that mode
		g.next.cue = cue{anyEvent, int(g.Rnd.Between(1, 6)), within}
	}
}

func (g *swarm) between(lo, hi time.Duration) time.Duration {
	return g.Drawn(lo, hi).Truncate(100 * time.Microsecond)
}

// moment is no time, or about as long as a frame or a sync takes.
func (g *swarm) moment() time.Duration {
	return g.between(0, harness.Pick(g.Rnd, 0, 0, 2*time.Millisecond, 20*time.Millisecond))
}

// brief is too short for a time-out.
func (g *swarm) brief() time.Duration { return g.between(10*time.Millisecond, 600*time.Millisecond) }

// failover is long enough for a master to be replaced.
func (g *swarm) failover() time.Duration {
	return g.Setup.Outlast(g.Setup.Replaced()) + g.between(500*time.Millisecond, 2*time.Second)
}

func (g *swarm) duration() time.Duration {
	return harness.Pick(g.Rnd, g.brief(), g.brief(), g.between(time.Second, 3*time.Second), g.failover())
}

func (g *swarm) broker() string {
	return harness.Pick(g.Rnd, master, master, subject, subject, successor, laggard)
}

func (g *swarm) stop(target string, lasts time.Duration) {
	g.add(step{verb: harness.Pick(g.Rnd, g.stops...), target: target, lasts: lasts})
}

func (g *swarm) partition(sides string, lasts time.Duration) {
	g.add(step{verb: harness.Pick(g.Rnd, g.partitions...), target: sides, lasts: lasts})
}

func (g *swarm) process() {
	switch g.Rnd.Intn(5) {
	case 4:
		g.stop(g.bystander(), g.duration())
	case 0:
		g.add(step{verb: harness.Pick(g.Rnd, sim.CrashExit, sim.PowerLoss), target: subject, lasts: g.brief(), diskStep: int(g.Rnd.Between(1, 12))})
	case 1:
		g.stop(harness.Pick(g.Rnd, others, others, slaves, master+","+successor, lastStruck, leader, "@namesrvs"), g.duration())
	default:
		g.stop(g.broker(), g.duration())
	}
}

func (g *swarm) network() {
	one, far := g.broker(), harness.Pick(g.Rnd, controllers, brokers, servers, everyNode)
	sides := harness.Pick(g.Rnd, one+"|"+far, one+">"+far, far+">"+one)
	if g.Rnd.Chance(1, 2) {
		g.partition(sides, g.duration())
		return
	}
	s := harness.Pick(g.Rnd, step{verb: sim.Reset}, step{verb: sim.Reset}, step{verb: sim.Refuse}, step{verb: sim.HalfOpen},
		step{verb: sim.Delay, arg: int64(g.brief())}, step{verb: sim.Loss, arg: g.Rnd.Between(5, 300)},
		step{verb: sim.Corrupt, arg: g.Rnd.Between(1, 30)}, step{verb: sim.Bandwidth, arg: g.Rnd.Between(5_000, 100_000)})
	s.target, s.lasts = sides, g.duration()
	g.add(s)
}

func (g *swarm) disk() {
	server := harness.Pick(g.Rnd, g.broker(), g.broker(), controllers, slaves, master+","+successor, master+","+leader)
	s := harness.Pick(g.Rnd, step{verb: sim.DiskStall, target: server}, step{verb: sim.DiskSlow, target: server, arg: g.Rnd.Between(2, 50)},
		step{verb: sim.DiskFull, target: g.broker(), arg: g.Rnd.Between(0, g.Setup.SegmentBytes)})
	if own := g.aside(sim.DiskBandwidth); s.verb == sim.DiskSlow && own.Chance(1, 3) {
		s.verb, s.arg = sim.DiskBandwidth, own.Between(500, 20_000)
	}
	s.lasts = g.duration()
	g.add(s)
}

// aside returns a source for the draws about one verb, which shift no others.
func (g *swarm) aside(verb sim.FaultKind) *prng.Source {
	rnd := *g.Rnd
	return prng.New(prng.Hash(rnd.Uint64(), prng.HashString(string(verb))))
}

// damage strikes the store of a broker that the fault budget allows to lose bytes.
func (g *swarm) damage() {
	if g.Setup.Strict {
		g.loseBytes()
		return
	}
	if len(g.Setup.Victims()) == 0 {
		g.process()
		return
	}
	if g.drawsFileDamage() && noticesRot(g.Setup) {
		g.damageFiles(harness.Pick(g.Rnd, g.Setup.Victims()...))
		return
	}
	long := troubles{Cast: g.Cast}
	long.damage()
	f := long.out[0]
	g.add(step{verb: f.Kind, target: f.Nodes[0], files: f.Text, arg: f.Arg, lasts: g.duration()})
	if g.Rnd.Chance(1, 2) { // recovery has to read the damage
		g.next.after = g.brief()
		g.stop(lastStruck, g.brief())
	}
}

func (g *swarm) clock() {
	s := harness.Pick(g.Rnd, step{verb: sim.ClockDrift, arg: g.Rnd.Between(-20_000, 20_000)}, step{verb: sim.SlowCPU, arg: g.Rnd.Between(10, 3000)})
	if stepsClocks(g.Setup) && g.Rnd.Chance(2, 3) {
		s = step{verb: sim.WallStep, arg: g.Rnd.Between(-7_200_000, 7_200_000)}
	}
	s.target, s.lasts = harness.Pick(g.Rnd, master, lastStruck, leader), g.duration()
	g.add(s)
}

func (g *swarm) operator() {
	g.add(harness.Pick(g.Rnd, step{verb: elect, target: harness.Pick(g.Rnd, successor, laggard)}, step{verb: sim.Stop, target: g.broker(), lasts: g.duration()},
		step{verb: harness.Pick(g.Rnd, updateTopic, updateTopic, deleteTopic), target: master, arg: g.Rnd.Between(0, 7)}))
}

// bystander draws nodes that the episodes do not aim at.
func (g *swarm) bystander() string {
	s := g.Setup
	targets := []string{harness.ProducerNode(g.Rnd.Intn(s.Clients)), harness.WatcherNode(g.Rnd.Intn(harness.Watchers)), controllers}
	if s.Proxies > 0 {
		targets = append(targets, "@proxies", harness.ProxyNode(0))
	}
	if s.Zones > 0 {
		targets = append(targets, "@zone/"+master, "@zone/"+master)
	}
	if s.Learners > 0 || s.Groups > 1 {
		targets = append(targets, harness.BrokerNode(s.Groups-1, s.Brokers()-1), harness.BrokerNode(s.Groups-1, 0))
	}
	return harness.Pick(g.Rnd, targets...)
}
