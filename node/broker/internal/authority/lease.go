package authority

import (
	"fmt"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/wire"
)

// lease is the right to write until a local, monotonic deadline (HA contracts 6.7).
// It buys exclusive authority in time; durability never depends on it (P12). A
// missing grant does nothing, the deadline does; no delayed grant re-opens it.
type lease struct {
	mode       config.WriteLease
	authority  ha.Authority
	generation uint64
	deadline   node.Time     // 0: none
	granted    node.Time     // when the heartbeat of the newest grant was sent
	confirmed  node.Time     // the same of the newest grant that was not doubted
	length     time.Duration // of that grant, without its margin
	open       bool          // the last LeaseInstalled was not yet followed by LeaseExpired
}

// held reports whether writing is allowed as far as leases go.
func (l *lease) held(now node.Time) bool {
	return l.mode == config.LeaseOff || l.deadline != 0 && now < l.deadline
}

// end is the instant from which nothing may be acknowledged any more, 0 when no lease is
// needed. The host holds answers against it once more as they leave.
func (l *lease) end() node.Time {
	if l.mode == config.LeaseOff {
		return 0
	}
	return l.deadline
}

// remaining is what a grant is worth to the receiver: its duration, less the
// margin for the time from this check to the acknowledgement leaving, less all
// the time since the request was sent. It holds no wall clock and no foreign one.
func remaining(g wire.LeaseGrant, elapsed time.Duration) time.Duration {
	return time.Duration(g.DurationMillis-g.MarginMillis)*time.Millisecond - elapsed
}

// install takes a grant for authority a that answers a heartbeat sent at sent, and
// reports whether it was taken. Only the exact authority and a newer grant
// count; an extension never shortens.
func (l *lease) install(g wire.LeaseGrant, a ha.Authority, sent, now node.Time) bool {
	invariant.That(now >= sent, "a grant answers a heartbeat of the future: %d after %d", sent, now)
	if g.Broker != a.Broker || g.Epoch != a.Epoch || !a.Valid() {
		return false
	}
	left := remaining(g, now.Sub(sent))
	// Controllers that were rolled back count from a lower generation. A grant that was asked for after the
	// lease had run out is no delayed one.
	afterEnd := l.deadline != 0 && sent >= l.deadline
	if left <= 0 || l.authority == a && g.Generation <= l.generation && !afterEnd {
		return false
	}
	l.authority, l.generation = a, g.Generation
	l.granted, l.length = max(l.granted, sent), remaining(g, 0)
	if !g.Doubted {
		l.confirmed = max(l.confirmed, sent)
	}
	l.deadline = max(l.deadline, now.Add(left))
	return true
}

// fence ends the lease; the generation stays, so that a delayed grant of the same
// authority cannot bring it back.
func (l *lease) fence() { l.deadline = 0 }

// grant handles a lease in the answer to a heartbeat sent at sent.
func (au *Authority) grant(g wire.LeaseGrant, sent node.Time) {
	if !g.Granted() || au.lease.mode == config.LeaseOff {
		return
	}
	if g.DurationMillis > config.MaxLease.Milliseconds() || g.MarginMillis > g.DurationMillis || g.MarginMillis < 0 ||
		time.Duration(g.MarginMillis)*time.Millisecond < au.o.LeaseMargin || g.Boot != au.store.ID().Boot {
		au.env.Emit(event.Event{Kind: event.RequestRefused, Epoch: g.Epoch, Count: int64(g.Generation), Text: fmt.Sprintf(
			"lease of %d ms with a margin of %d ms for boot %d refused: at most %v, a margin from %v (writeLeaseMarginMillis) to the whole, and for boot %d",
			g.DurationMillis, g.MarginMillis, g.Boot, config.MaxLease, au.o.LeaseMargin, au.store.ID().Boot)})
		return
	}
	if au.lease.install(g, au.role.AuthorityOf(au.store.BrokerID()), sent, au.env.Now.Mono) {
		au.leaseOpened()
	}
}

// leaseOpened says once that a lease is held.
func (au *Authority) leaseOpened() {
	if l := &au.lease; !l.open {
		l.open = true
		au.env.Emit(event.Event{Kind: event.LeaseInstalled, Broker: au.store.BrokerID(), Epoch: l.authority.Epoch, Count: int64(l.generation)})
	}
}

// settleLease says once when the lease is over. Waiting producers are rejected by
// DecideReplication in the same Settle.
func (au *Authority) settleLease() {
	l := &au.lease
	if l.open && !l.held(au.env.Now.Mono) {
		l.open = false
		au.env.Emit(event.Event{Kind: event.LeaseExpired, Broker: au.store.BrokerID(), Epoch: l.authority.Epoch, Count: int64(l.generation)})
	}
}

// leaseDeadline is when the lease ends.
func (au *Authority) leaseDeadline() node.Time {
	if !au.lease.open || au.lease.deadline == 0 {
		return node.Never
	}
	return au.lease.deadline
}
