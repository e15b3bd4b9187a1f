package worlds

import (
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

// loseEntries takes committed entries from the controllers, while the target brokers are away.
const loseEntries sim.FaultKind = "lose-entries"

const entriesLostMark = "controllers lost committed entries"

func init() { actions[loseEntries] = (*chain).loseEntries }

// mayLoseEntries reports whether the fault model and the judges cover that. Registers would go with the entries.
func mayLoseEntries(s *harness.Setup) bool {
	return s.Controllers == 3 && s.Leased() && !s.Pebble && s.Spares() == 0 && !slices.Contains(s.Workloads, "registers")
}

// forgetRecord is a last blow: the controllers forget a change of the set or an election.
func (g *swarm) forgetRecord() {
	g.next = step{cue: cue{acked, 1, g.failover()}, after: g.failover()}
	g.add(step{verb: snapshotDisk, target: controllers})
	away := g.brief()
	if g.Rnd.Chance(1, 2) {
		g.add(step{verb: sim.CrashExit, target: follower}) // until the entries are lost
		away = g.between(0, returnWithin)
	}
	due := g.failover()
	if g.Rnd.Chance(2, 3) {
		due = g.Setup.NotCatchup + g.Setup.CheckSet + time.Second
		g.partition(harness.Pick(g.Rnd, successor, laggard)+"|"+servers, due+time.Second)
		g.on(due, event.SetAdopted)
	} else {
		g.stop(master, due+time.Second)
		g.on(due, event.Serving)
	}
	g.add(step{verb: burst, target: "@clients"})
	g.next.after = g.between(100*time.Millisecond, 900*time.Millisecond)
	g.add(step{verb: loseEntries, target: harness.Pick(g.Rnd, others, others, master, brokers), lasts: away})
}

// loseEntries ends all faults, and rolls the controllers back to their images. If one of them is down, the leader
// is gone for good and the third is rolled back. Otherwise all are, and nobody doubts: they start after the brokers.
func (c *chain) loseEntries(s step) {
	r, targets := c.run, c.resolve(s.target)
	all, holder := r.Resolve(controllers), r.Resolve(leader)
	restored := slices.DeleteFunc(slices.Clone(all), func(n string) bool { return r.World.Machine(n) == nil })
	down := s.lasts + time.Second
	if len(restored) < len(all) {
		restored, down = steps.Others(restored, holder...), time.Second
	}
	crash := &sim.Fault{Kind: sim.CrashExit, Nodes: targets, For: int64(max(s.lasts, time.Millisecond))}
	if len(holder) == 0 || !c.coversLostEntries(restored, crash) {
		r.Mark(sparedMark)
		return
	}
	r.Mark(entriesLostMark)
	if len(restored) < len(all) {
		r.Gone = append(r.Gone, holder...)
		r.Strike(sim.CrashExit, 0, holder...)
	}
	r.Operate(func() { r.Strike(sim.WipeDisk, down, restored...) })
	for _, n := range restored {
		r.Disk(n).Restore(c.past.snapshots[n].disk)
	}
	r.Judge.ControllersRolledBack()
	for _, f := range c.faults {
		if f.Kind.Lasts() {
			r.End(f)
		}
	}
	c.strike(crash)
	for g := range r.Setup.Groups {
		c.budget.forgot[harness.GroupName(g)] = r.Truth.Refresh(harness.GroupName(g)).Epoch
	}
	c.until = r.World.Now() + int64(max(down, s.lasts))
}

// coversLostEntries reports whether this would be the only fault of the model, and the images are of the present stores.
func (c *chain) coversLostEntries(restored []string, crash *sim.Fault) bool {
	if c.budget.forgive(); !mayLoseEntries(&c.run.Setup) || len(c.budget.counted)+len(c.budget.forgot)+len(c.run.Gone) > 0 {
		return false
	}
	for g := range c.run.Setup.Groups { // the id of a replaced store would be awaited, until an operator removes it
		if len(c.run.Truth.Refresh(harness.GroupName(g)).Members) > c.run.Setup.Brokers() {
			return false
		}
	}
	usable := func(n string) bool { return c.past.snapshots[n].taken > c.past.controllerReplaced }
	return len(restored) > 0 && crash.For <= int64(returnWithin) && !slices.ContainsFunc(restored, func(n string) bool { return !usable(n) })
}
