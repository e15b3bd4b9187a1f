package controller

import (
	"time"

	"lockstep/node"
)

// Raft counts ticks. Most of them only count: a follower stands for election after
// ElectionTicks of silence at the earliest, and a leader speaks at every HeartbeatTicks-th
// and asks itself whether it still has a quorum at every ElectionTicks-th. Nobody is
// woken for those in between; they are counted before whatever comes next.

// idleTicks is how many of the next ticks raft will only count.
func (c *Controller) idleTicks() int {
	beat, election := c.o.HeartbeatTicks, c.o.ElectionTicks
	switch {
	case c.lead != nil:
		return min(beat-c.lead.ticks%beat, election-c.lead.ticks%election) - 1
	case c.leader != 0:
		// Until after the leader's next heartbeat, and never up to an election: while it
		// slept this controller may as well have stood still, which is no evidence of
		// silence (P15).
		return max(min(beat+1, election-2-c.silence), 0)
	}
	return 0
}

// tickIdle gives raft the idle ticks that were slept through: what comes next has to find
// them counted. Those beyond are gone but for the last: a controller that did not run has
// no evidence of silence.
func (c *Controller) tickIdle(now node.Time) {
	for left := c.idleTicks(); left > 0 && now >= c.nextTick; left-- {
		c.tickOnce()
	}
	if now >= c.nextTick.Add(c.o.Tick) {
		c.nextTick = now
	}
}

// tick gives raft what is due, a tick that may have an effect among it.
func (c *Controller) tick(now node.Time) {
	c.tickIdle(now)
	if now >= c.nextTick {
		c.tickOnce()
	}
}

func (c *Controller) tickOnce() {
	c.nextTick = c.nextTick.Add(c.o.Tick)
	c.silence++
	if c.rn != nil {
		c.rn.Tick()
	}
	if c.lead != nil {
		c.lead.ticks++
	}
}

// Deadline is the next tick that can have an effect. While this controller waits for
// anybody every wait is checked at each tick.
func (c *Controller) Deadline() node.Time {
	switch {
	case c.exited:
		return node.Never
	case !c.first:
		return 0
	case c.lead != nil && c.lead.pace.deferred > c.settled:
		return min(c.nextTick, c.lead.pace.deferred)
	case c.rn == nil || c.stopping || !c.met || c.lead != nil && !c.lead.calm:
		return c.nextTick
	}
	d := c.nextTick.Add(time.Duration(c.idleTicks()) * c.o.Tick)
	if len(c.pending) > 0 {
		d = min(d, c.pending[0].deadline)
	}
	if len(c.reads) > 0 {
		d = min(d, c.reads[0].at.Add(c.o.RequestTimeout))
	}
	if c.lead != nil {
		d = min(d, c.lead.nextScan)
	}
	return d
}
