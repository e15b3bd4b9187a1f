package core

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/role"
	"lockstep/node/wire"
)

// follower is how far a replica has come with its master.
type follower interface {
	// UpToDate reports that it gets the master's records as they are written.
	UpToDate() bool
	// CatchingUp reports that it is connected, and lacks records that the master had before.
	CatchingUp() bool
	// FarBehind reports that it lacks more than a reconnect explains, or cannot follow at all.
	FarBehind() bool
}

// currency decides whether a replica is current, so that its log may answer for the group (Q2).
//
// A broker is behind from its start, and whenever it leads, is empty or is far behind its master. That ends
// when it has caught up with a master, and has confirmed that much. Losing the master changes nothing.
// A classic slave may have to serve alone, so it starts with what it has saved (Q5).
//
// A short catch-up counts only while it lasts. Otherwise a master that drops a connection just before it
// dies would silence its slave for the whole outage.
type currency struct {
	behind bool
	// goal is where the log ended when it had caught up. It is 0 until then, and while the broker is not behind.
	goal ha.LogOffset
	// since is when this process first led or was not behind, or node.Never. Outdated users may have denied heartbeats before.
	since     node.Time
	metMaster bool // this process has caught up once
	served    bool // it has been a serving master
}

// heartbeatRound is a little more than the 30 s between a stock consumer's heartbeats.
const heartbeatRound = 35 * time.Second

// masterSearch is how long a classic slave looks for its master after a start, before it trusts the users in its own log.
const masterSearch = 2 * time.Second

func (b *broker) settleCurrency() {
	c, f := &b.currency, b.wiring.follower
	c.served = c.served || b.role.Serving()
	switch {
	case b.role.Serving(), b.log.Min() == b.log.End(), f.FarBehind():
		c.behind, c.goal = true, 0
	case f.CatchingUp(), c.goal > b.log.End():
		c.goal = 0
	case c.goal == 0 && f.UpToDate():
		c.metMaster = true
		if c.behind {
			c.goal = b.log.End()
		}
	}
	if c.goal > 0 && b.log.Confirm() >= c.goal {
		c.behind, c.goal = false, 0
	}
	if b.role.Serving() || !c.behind {
		c.since = min(c.since, b.env.Now.Mono)
	}
}

func (b *broker) isCurrent() bool { return !b.currency.behind && !b.wiring.follower.CatchingUp() }

// wasCurrentBefore reports whether this process first led or was current at least so long ago.
func (b *broker) wasCurrentBefore(d time.Duration) bool {
	return b.currency.since != node.Never && b.env.Now.Mono.Sub(b.currency.since) >= d
}

// knowsCaller reports whether a caller's rights are up to date here. A replica that catches up passes through
// the history of the replicated users. Those from files have none.
func (b *broker) knowsCaller(caller wire.Caller) bool {
	if caller == nil || b.role.Serving() || b.guard.Configured()[caller.Name()] != nil {
		return true
	}
	return b.isCurrent() && (b.currency.metMaster || b.wasCurrentBefore(masterSearch))
}

// standingFor describes this broker to the rule of a request's row.
func (b *broker) standingFor(caller wire.Caller) standing {
	s := standing{
		serving:    b.role.Serving(),
		elected:    b.role.Master(),
		slave:      b.role.Kind() == role.Slave,
		stopping:   b.role.Stop() != role.StopNot,
		stopped:    b.forward.lingering(),
		former:     b.forward.isFormerMaster(b.mode.handingOver()),
		slaveReads: b.o.SlaveReadEnable,
	}
	if !s.serving {
		servesAlone := b.o.Mode == config.ModeClassic && !b.slave.Attached()
		s.follows = b.wiring.follower.UpToDate() || b.wiring.follower.CatchingUp()
		s.current = b.isCurrent()
		s.knowsMembers = servesAlone || b.wasCurrentBefore(heartbeatRound)
		s.knowsCaller = b.knowsCaller(caller)
	}
	return s
}

// checkCurrency asserts that no empty log answers for the group, and that a master would not stay current if it were deposed now.
func (b *broker) checkCurrency() {
	c := &b.currency
	invariant.That(c.behind || c.goal == 0, "a current replica still waits for offset %d", c.goal)
	invariant.That(c.behind || b.log.Min() < b.log.End(), "a replica with an empty log is current")
	invariant.That(c.behind || !b.role.Serving(), "a master counts as a current replica")
}
