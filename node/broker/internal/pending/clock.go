package pending

import (
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/metadata"
)

// Millis is a time on the group clock, or a duration.
type Millis = metadata.Millis

const (
	// stampInterval is how often a master logs the clock while messages are pending.
	// It exceeds the default tailIdleMillis, so an idle broker still frees its memory.
	stampInterval Millis = 10_000
	// wallStep is the jump of the wall clock that is logged at once.
	wallStep Millis = 20
	// rounding is what two readings in whole milliseconds can overstate.
	rounding Millis = 2
)

// clock is the group clock, on which messages fall due. It advances with the master's
// monotonic clock. Other replicas continue from the newest stamp as of its arrival, so
// a failover can set the clock back by the replication delay, but never forward.
type clock struct {
	stamp   metadata.Stamp
	base    Millis
	since   node.Time
	started bool
}

func (c *clock) read(now node.Time) Millis { return c.base + Millis(now.Sub(c.since).Milliseconds()) }

// when is the local time at which the clock reads t.
func (c *clock) when(t Millis) node.Time {
	return c.since.Add(time.Duration(t-c.base) * time.Millisecond)
}

// follow continues from a stamp in the log. Only the wall clock can tell the age of the
// stamp that a starting broker finds on its disk.
func (c *clock) follow(now node.Now, stamp metadata.Stamp, countDowntime bool) {
	c.stamp, c.base, c.since = stamp, stamp.Clock, now.Mono
	if !c.started && countDowntime && stamp != (metadata.Stamp{}) {
		c.base += min(max(wallOf(now)-stamp.Wall-rounding, 0), Millis(config.MaxDelay.Milliseconds()))
	}
	c.started = true
}

// take returns a stamp for the log.
func (c *clock) take(now node.Now) metadata.Stamp {
	c.stamp = metadata.Stamp{Clock: c.read(now.Mono), Wall: wallOf(now)}
	return c.stamp
}

// stale reports whether the last stamp is old, or the wall clock has jumped since.
func (c *clock) stale(now node.Now) bool {
	age := c.read(now.Mono) - c.stamp.Clock
	jump := wallOf(now) - c.stamp.Wall - age
	return age >= stampInterval || max(jump, -jump) > wallStep
}

func wallOf(now node.Now) Millis { return Millis(max(now.Wall, 1)) }
