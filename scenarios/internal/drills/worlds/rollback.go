package worlds

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/sim"
	"lockstep/storage/vfs"
)

// Verbs for a disk that goes back in time.
const (
	snapshotDisk sim.FaultKind = "snapshot-disk" // an image of the target's disk is taken; with arg, that many milliseconds into the world
	restoreDisk                = faultmodel.RestoreDisk
	unmountDisk                = faultmodel.UnmountDisk
	remountDisk                = faultmodel.RemountDisk
	propose      sim.FaultKind = "propose"      // the target gets requests that make log entries and change nothing
	lateFounder  sim.FaultKind = "late-founder" // from the world's start on, the target's dials to the other brokers are refused
)

// Rare states of disks that go back in time.
const (
	remountedMark       = "missing disk returned"
	voterRolledBackMark = "voter rolled back"
)

func init() {
	actions[snapshotDisk], actions[restoreDisk] = (*chain).snapshotDisk, (*chain).restoreDisk
	actions[unmountDisk], actions[remountDisk] = (*chain).unmountDisk, (*chain).remountDisk
	actions[propose] = (*chain).propose
	actions[lateFounder] = func(*chain, step) {} // see beginEarly
}

// image is a disk as it was.
type image struct {
	disk  *vfs.Image
	taken int64
}

// pastDisks are the disks that may return, by node.
type pastDisks struct {
	snapshots, unmounted map[string]image
	newest               string // the node whose image a step took last
	controllerReplaced   int64  // when a controller's store last had healed from a loss
}

func (c *chain) imageOf(n string) image {
	return image{c.run.Disk(n).Snapshot(), c.run.World.Now()}
}

// beginEarly arranges the part of a step that lies before the chain.
func (c *chain) beginEarly(s step) {
	switch r := c.run; {
	case s.verb == snapshotDisk && s.arg > 0:
		r.After(time.Duration(s.arg)*time.Millisecond, func() {
			for _, n := range c.resolve(s.target) {
				c.past.snapshots[n] = c.imageOf(n)
			}
		})
	case s.verb == lateFounder:
		r.After(0, func() {
			c.inject(step{verb: sim.Refuse, target: s.target + ">" + brokers, lasts: max(s.lasts, time.Millisecond)})
		})
	}
}

func (c *chain) snapshotDisk(s step) {
	if s.arg > 0 {
		return
	}
	for _, n := range c.resolve(s.target) {
		c.last, c.past.newest, c.past.snapshots[n] = n, n, c.imageOf(n)
	}
}

func (c *chain) restoreDisk(s step) {
	r := c.run
	for _, c.last = range c.resolve(s.target) {
		old, taken := c.past.snapshots[c.last]
		voter := !harness.IsBroker(c.last) || r.Setup.Mode == broker.ModeDLedger
		switch {
		case !taken, !c.admits(s.verb, s.lasts, c.last):
		case voter:
			c.replaceDisk(s, old, voterRolledBackMark)
			c.awaitHealing(c.last)
		case c.replaceDisk(s, old, untracedMark) && r.Setup.Mode == broker.ModeController:
			r.Judge.Restored(c.last)
		}
	}
}

// replaceDisk kills the last target, and lets it return with an older disk. It reports whether it did.
func (c *chain) replaceDisk(s step, old image, mark string) bool {
	r := c.run
	if r.SwapDisk(string(s.verb), max(s.lasts, time.Millisecond), c.last).Fired == 0 {
		return false
	}
	r.Mark(mark)
	if harness.IsBroker(c.last) {
		r.Restore(c.last, old.disk)
	} else {
		r.Disk(c.last).Restore(old.disk)
	}
	c.extend(s.lasts)
	return true
}

// awaitHealing runs the world until a voter that has just died is a full member again. It must become one.
func (c *chain) awaitHealing(name string) {
	r, w := c.run, c.run.World
	if c.state().Unaccounted { // the operator of an open world replaces that disk first
		return
	}
	healed := func() bool {
		return unhealed(r, name) == "" && (!harness.IsBroker(name) || r.BrokerAt(name).Status().Durable >= c.confirmed())
	}
	r.Mark(delayedMark)
	for limit := w.Now() + r.Setup.StuckAfter(); w.Run(w.Now()+int64(50*time.Millisecond)) && !healed(); {
		if w.Now() > limit {
			r.Overdue("liveness", "voter-stuck", "stuck: %s has not become a full member again, although all others run", name)
			return
		}
	}
	if !harness.IsBroker(name) {
		if why := harness.State[repairJudge](r).unnoticed(r); why != "" && healed() {
			r.Fail("repair", "unnoticed-damage", "%s", why)
		}
		c.past.controllerReplaced, harness.State[repairJudge](r).controller = w.Now(), ""
		r.Truth.Forgive(name)
	}
}

// confirmed is the highest confirm offset of a running broker.
func (c *chain) confirmed() (offset ha.LogOffset) {
	for _, n := range c.run.Resolve(brokers) {
		if b := c.run.BrokerAt(n); b != nil {
			offset = max(offset, b.Status().Confirm)
		}
	}
	return offset
}

func (c *chain) unmountDisk(s step) {
	for _, c.last = range c.resolve(s.target) {
		if !c.admits(s.verb, s.lasts, c.last) {
			continue
		}
		old := c.imageOf(c.last)
		if c.run.SwapDisk(string(s.verb), max(s.lasts, time.Millisecond), c.last).Fired == 0 {
			continue
		}
		c.past.newest, c.past.unmounted[c.last] = c.last, old
		c.extend(s.lasts)
		if !harness.IsBroker(c.last) {
			c.awaitHealing(c.last)
		}
	}
}

func (c *chain) remountDisk(s step) {
	for _, c.last = range c.resolve(s.target) {
		old, missing := c.past.unmounted[c.last]
		if !missing || !c.admits(s.verb, s.lasts, c.last) {
			continue
		}
		delete(c.past.unmounted, c.last)
		c.replaceDisk(s, old, remountedMark)
		if !harness.IsBroker(c.last) {
			c.awaitHealing(c.last)
		}
	}
}

// proposals is how many entries the verb propose makes: more than a failover does.
const proposals = 32

func (c *chain) propose(s step) {
	for _, n := range c.resolve(s.target) {
		c.last = n
		for range proposals { // no broker has id 0
			h := &wire.ApplyBrokerIDRequest{ClusterName: harness.ClusterName, BrokerName: harness.GroupName(0), RegisterCheckCode: "none"}
			c.run.Post.Post(harness.Addr(n, harness.ControllerPort), wire.NewRequest(wire.ReqApplyBrokerID, 0, h, nil), nil)
		}
	}
}
