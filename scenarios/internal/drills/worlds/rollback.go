package worlds

import (
	"time"

	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
	"lockstep/storage/vfs"
)

// Verbs for a disk that goes back in time.
const (
	snapshotDisk sim.FaultKind = "snapshot-disk" // an image of the target's disk is taken
	restoreDisk  sim.FaultKind = "restore-disk"  // the target dies, and returns with that image
)

func init() {
	actions[snapshotDisk], actions[restoreDisk] = (*chain).snapshotDisk, (*chain).restoreDisk
}

// images are the last snapshots, by node.
type images struct {
	of      map[string]*vfs.Image
	damaged bool // a fault had damaged the disk
}

func (c *chain) snapshotDisk(s step) {
	for _, n := range c.resolve(s.target) {
		*harness.State[images](c.run) = images{map[string]*vfs.Image{n: c.run.Disk(n).Snapshot()}, c.run.Judge.Damaged(n)}
	}
}

func (c *chain) restoreDisk(s step) {
	r := c.run
	for _, c.last = range c.resolve(s.target) {
		if image := harness.State[images](r).of[c.last]; image != nil && r.Strike(sim.WipeDisk, max(s.lasts, time.Millisecond), c.last).Fired > 0 {
			r.Restore(c.last, image)
			if r.Judge.Restored(c.last); harness.State[images](r).damaged {
				r.Judge.DamageRestored(c.last)
			}
			c.extend(s.lasts)
		}
	}
}

// loseSynced makes one replica lose synced writes without a trace, while the others are away.
// It returns first. Sometimes the controllers forget what they had heard, too.
func (g *swarm) loseSynced() {
	victims := g.Setup.Victims()
	if len(victims) == 0 || g.Setup.Mode != broker.ModeController {
		g.loseBytes()
		return
	}
	victim, written := harness.Pick(g.Rnd, victims...), g.between(100*time.Millisecond, 1500*time.Millisecond)
	loss := step{verb: restoreDisk, target: victim, lasts: g.brief()}
	if g.Rnd.Chance(1, 2) {
		g.add(step{verb: snapshotDisk, target: victim})
	} else {
		g.add(step{verb: sim.DiskLies, target: victim, lasts: written + time.Millisecond})
		loss.verb, loss.arg = sim.PowerLoss, -1
	}
	g.next.after = written
	g.add(loss)
	g.add(step{verb: sim.CrashSilent, target: others, lasts: g.failover() + time.Second})
	if g.Rnd.Chance(1, 2) {
		g.add(step{verb: sim.CrashExit, target: controllers, lasts: g.brief()})
	}
	g.intoRejoin(loss.lasts)
}
