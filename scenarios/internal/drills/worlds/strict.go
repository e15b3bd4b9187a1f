package worlds

import (
	"slices"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

// A strict world draws its steps like any other. The fault model decides whether each may strike.

// Verbs of strict worlds.
const (
	wipeControllers               = faultmodel.WipeControllers
	mend            sim.FaultKind = "mend" // liveness is judged, and the lasting faults end
	gone                          = faultmodel.Gone
	repeat          sim.FaultKind = "repeat" // clients repeat their unanswered requests
)

// Rare states of strict worlds.
const (
	goneMark     = "broker gone for good"
	amnesiaMark  = "controllers wiped"
	untracedMark = "synced writes lost without a trace"
)

func init() {
	actions[wipeControllers], actions[gone] = (*chain).wipeControllers, (*chain).gone
	actions[mend] = func(c *chain, _ step) { c.mend() }
	actions[repeat] = func(c *chain, _ step) { c.run.RepeatRequests() }
}

// drawStrictProtocol gives half of the strict worlds the default durability settings, and the others
// any that the fault model covers.
func drawStrictProtocol(rnd *prng.Source, s *harness.Setup) {
	s.Count = max(s.Count, 2)
	if rnd.Chance(1, 2) {
		s.Mode, s.Replicas = broker.ModeController, harness.Pick(rnd, 3, 3, 3, 3, 3, 5)
		s.All, s.Min, s.Lease, s.Flush, s.Class = true, 2, broker.LeaseRequired, broker.SyncFlush, ha.ClassDurable
		return
	}
	if s.Mode == broker.ModeDLedger {
		s.Replicas = harness.Pick(rnd, 3, 3, 5)
	}
}

// lastBlow turns wrong state that has done no harm yet into harm: the master is gone for good, or all
// restart. Requests are under way, and clients repeat them.
func (g *swarm) lastBlow() {
	s := g.Setup
	g.next = step{cue: cue{acked, int(g.Rnd.Between(1, 3)), g.failover()}}
	if g.Rnd.Chance(1, 3) { // before the group has healed
		g.next = step{cue: cue{anyEvent, int(g.Rnd.Between(1, 6)), time.Second}}
	}
	g.add(step{verb: burst, target: "@clients"})
	g.next.after = g.between(300*time.Microsecond, 2*time.Millisecond+2*time.Duration(s.World.DiskSync.Hi))
	if spare := s.Mode != broker.ModeClassic && s.Tolerates() > 0 && s.Replicas > s.Copies(); spare && g.Rnd.Chance(1, 2) {
		g.add(step{verb: gone, target: master})
	} else {
		g.add(step{verb: harness.Pick(g.Rnd, sim.CrashExit, sim.PowerLoss), target: harness.Pick(g.Rnd, brokers, brokers, servers), lasts: g.brief()})
	}
	g.next = step{cue: cue{cueName(event.Serving.String()), 1, g.failover()}, after: g.moment()}
	g.add(step{verb: repeat, target: "@clients"})
}

// loseControllers wipes them all.
func (g *swarm) loseControllers() {
	if !setup.ModelOf(g.Setup).MayForget() {
		g.loseLeader()
		return
	}
	g.add(step{verb: wipeControllers, target: controllers, lasts: g.brief()})
	g.intoFailover()
}

// countable reports whether a plan's entry is a step that the fault model knows. The chain reports one that does not parse.
func countable(f *sim.Fault) bool {
	if f.Text == harness.StagePrefix+raiseStage { // it takes nothing from the cluster
		return true
	}
	s, _ := parseStep(f)
	known := repairActions[s.verb] == nil || slices.Contains(oneDiskVerbs, s.verb)
	return strings.HasPrefix(f.Text, harness.ChainPrefix) && (!faultmodel.Unaimed(s.verb) || s.failsControllerDisk()) && known
}

func (c *chain) gone(s step) {
	r := c.run
	targets := func() []string { return c.resolve(s.target) }
	if c.admitAimed(faultOf(gone, 0), targets) == nil || len(targets()) == 0 {
		return
	}
	r.Mark(goneMark)
	r.Gone = append(r.Gone, c.resolve(s.target)...)
	r.Strike(harness.Pick(prng.New(r.Seed), sim.CrashExit, sim.CrashSilent), 0, c.resolve(s.target)...)
}

func (c *chain) wipeControllers(s step) {
	r := c.run
	if r.Setup.Controllers == 0 || !c.admits(s.verb, s.lasts, r.Resolve(controllers)...) {
		return
	}
	c.forget()
	r.Mark(amnesiaMark)
	r.Operate(func() { r.Strike(sim.WipeDisk, max(s.lasts, time.Millisecond), r.Resolve(controllers)...) })
	r.Judge.ControllersWiped()
	for _, name := range r.Resolve(controllers) { // an earlier disk is now another cluster's, and rightly refused
		delete(c.past.snapshots, name)
		delete(c.past.unmounted, name)
	}
	c.extend(s.lasts)
}
