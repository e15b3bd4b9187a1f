package worlds

import (
	"slices"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/controller"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/sim"
)

// A strict world draws its steps like any other. The budget decides whether each may strike.

// Verbs of strict worlds.
const (
	wipeControllers sim.FaultKind = "wipe-controllers" // all lose their disks, and initialise again
	mend            sim.FaultKind = "mend"             // liveness is judged, and the lasting faults end
	gone            sim.FaultKind = "gone"             // the target dies, and never returns
	repeat          sim.FaultKind = "repeat"           // clients repeat their unanswered requests
)

// Rare states of strict worlds.
const (
	goneMark     = "broker gone for good"
	amnesiaMark  = "controllers wiped"
	untracedMark = "synced writes lost without a trace"

	// What the budget does with a step that the model does not cover.
	sparedMark    = "fault beyond the model left out"
	milderMark    = "fault beyond the model made milder"
	delayedMark   = "fault beyond the model delayed"
	shortenedMark = "fault beyond the model shortened"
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

// loseControllers wipes them all. Registers and a changed membership would go with them.
func (g *swarm) loseControllers() {
	if s := g.Setup; !s.Leased() || s.Pebble || s.Spares() > 0 || slices.Contains(s.Workloads, "registers") {
		g.loseLeader()
		return
	}
	g.add(step{verb: wipeControllers, target: controllers, lasts: g.brief()})
	g.intoFailover()
}

// awaitRoom runs the world until the model covers some losses, for a time at most. It reports whether it does.
func (c *chain) awaitRoom(most time.Duration, more func() losses) bool {
	w := c.run.World
	began := w.Now()
	for limit := began + int64(most); c.run.Setup.Strict && !c.budget.admits(more()); {
		if w.Now() >= limit || !w.Run(w.Now()+int64(10*time.Millisecond)) {
			c.run.Mark(sparedMark)
			return false
		}
	}
	if w.Now() > began {
		c.run.Mark(delayedMark)
	}
	return true
}

// makeRoom reports whether the model covers a loss that an action is about to cause, now or soon.
func (c *chain) makeRoom(node string, l judge.Loss) bool {
	if c.run.Setup.Strict && c.run.Truth.NeedsWitnesses(node, l) && !c.witnessesReturn() {
		c.run.Mark(sparedMark)
		return false
	}
	return c.awaitRoom(c.run.Setup.Replaced(), func() losses { return losses{node: l} })
}

// witnessesReturn reports whether all faults so far end in time for an untraced loss.
func (c *chain) witnessesReturn() bool {
	return len(c.lasting().faults) == 0 && c.until <= c.run.World.Now()+int64(returnWithin)
}

// unaimed are the disk faults that may strike a record's only copy, or end a broker for good. The fault model has none of them.
var unaimed = []sim.FaultKind{sim.DiskEIO, sim.DiskReadOnly, sim.DiskSyncDrop, sim.DiskRot, sim.DiskBad, sim.DiskDamage}

// countable reports whether a plan's entry is a step that the budget knows. The chain reports one that does not parse.
func countable(f *sim.Fault) bool {
	s, _ := parseStep(f)
	known := repairActions[s.verb] == nil || slices.Contains(oneDiskVerbs, s.verb)
	return strings.HasPrefix(f.Text, harness.ChainPrefix) && !slices.Contains(unaimed, s.verb) && known
}

// exceedsMargin reports whether a fault puts a clock off by more than writeLeaseMarginMillis within one lease.
func exceedsMargin(s *harness.Setup, f *sim.Fault) bool {
	const million = 1e6
	drift := s.LeaseDuration / million * time.Duration(min(max(f.Arg, -f.Arg), million))
	return s.Leased() && (f.Kind == sim.ClockFreeze || f.Kind == sim.ClockDrift && drift > s.ControllerOptions(0).LeaseMargin)
}

// milder is what strikes in place of a fault that the model does not cover.
var milder = map[sim.FaultKind]sim.FaultKind{sim.PowerLoss: sim.CrashSilent, sim.CrashSilent: sim.Stop, sim.CrashExit: sim.Stop}

// fit keeps a fault of a strict world inside the model. It reports false if nothing is left of it.
func (c *chain) fit(f *sim.Fault) bool {
	for !c.budget.admits(c.budget.lossesOf(f)) {
		switch {
		case judge.Tears(f):
			f.Arg = -1 // it loses all unsynced writes
		case milder[f.Kind] == "":
			return false
		default:
			f.Kind, f.Arg, f.When.DiskStep = milder[f.Kind], 0, 0
		}
		c.run.Mark(milderMark)
	}
	if f.Kind == sim.DiskLies && !c.witnessesReturn() || exceedsMargin(&c.run.Setup, f) {
		return false
	}
	return f.For > 0 || !f.Kind.Lasts() || c.lasting().with(f).leavesQuorum(c)
}

// keepTime shortens a step, or holds it back, so that the witnesses of an untraced loss return in time.
func (c *chain) keepTime(s *step) bool {
	instant := s.lasts == 0 && (actions[s.verb] != nil || !s.verb.Lasts())
	by := c.budget.returnBy()
	if !c.run.Setup.Strict || by == 0 || instant {
		return true
	}
	if left := time.Duration(by - c.run.World.Now()); left > 0 && s.lasts > 0 {
		if s.lasts > left {
			s.lasts = left
			c.run.Mark(shortenedMark)
		}
		return true
	}
	w := c.run.World
	w.RunWhile(w.Now()+int64(operatorPatience), func() bool { return c.budget.returnBy() > 0 })
	if c.budget.returnBy() > 0 {
		c.run.Mark(sparedMark)
		return false
	}
	c.run.Mark(delayedMark)
	return true
}

func (c *chain) gone(s step) {
	r := c.run
	more := func() losses {
		all := losses{}
		for _, n := range c.resolve(s.target) {
			all[n] = judge.ForGood
		}
		return all
	}
	if nodes := c.resolve(s.target); len(nodes) == 0 || !c.awaitRoom(operatorPatience, more) {
		return
	}
	r.Mark(goneMark)
	r.Gone = append(r.Gone, c.resolve(s.target)...)
	r.Strike(harness.Pick(prng.New(r.Seed), sim.CrashExit, sim.CrashSilent), 0, c.resolve(s.target)...)
}

func (c *chain) wipeControllers(s step) {
	r := c.run
	if r.Setup.Controllers == 0 || !c.budget.unused() {
		r.Mark(sparedMark)
		return
	}
	for g := range r.Setup.Groups {
		c.budget.forgot[harness.GroupName(g)] = r.Truth.Refresh(harness.GroupName(g)).Epoch
	}
	r.Mark(amnesiaMark)
	r.Operate(func() { r.Strike(sim.WipeDisk, max(s.lasts, time.Millisecond), r.Resolve(controllers)...) })
	r.Judge.ControllersWiped()
	for _, name := range r.Resolve(controllers) { // an earlier disk is now another cluster's, and rightly refused
		delete(c.past.snapshots, name)
		delete(c.past.unmounted, name)
	}
	c.extend(s.lasts)
}

// checkSuccessor asks the election rule whether somebody could win if the master were gone now. Somebody
// must, whenever the model covers that.
func (c *chain) checkSuccessor(e event.Event) {
	r, rec := c.run, c.run.Truth.Refresh(e.Group)
	lead := r.Truth.Node(e.Group, rec.Master)
	if r.Judge.FirstFault == 0 || lead == "" || !c.budget.admits(losses{lead: judge.ForGood}) {
		return
	}
	counted := c.budget.counted()
	standing := slices.DeleteFunc(slices.Clone(r.Truth.Brokers(e.Group)), func(id ha.BrokerID) bool {
		return id == rec.Master || counted[r.Truth.Node(e.Group, id)] > judge.NoLoss
	})
	if len(controller.Successors(rec, standing)) == 0 {
		r.Fail("members", "no-successor", "if %s were gone now, none of the brokers %v could win: the set is %v, and %v are retained", lead, standing, rec.Set, rec.Retained)
	}
}
