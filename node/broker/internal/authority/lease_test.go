package authority

import (
	"math"
	"testing"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/role"
	"lockstep/node/wire"
	"lockstep/storage"
)

// TestLease: the deadline is grant less margin less elapsed since the request left;
// only exact authority and newer generations install (HA contracts 6.7).
func TestLease(t *testing.T) {
	me := ha.Authority{Broker: 1, Epoch: 5}
	grant := func(gen uint64) wire.LeaseGrant {
		return wire.LeaseGrant{Broker: 1, Epoch: 5, Generation: gen, DurationMillis: 10_000, MarginMillis: 2000}
	}
	at := func(ms int64) node.Time { return node.Time(ms) * node.Time(time.Millisecond) }
	l := lease{}
	if l.held(at(0)) {
		t.Fatal("held before any grant")
	}
	if !l.install(grant(3), me, at(1000), at(2500)) || l.deadline != at(9000) {
		t.Fatalf("elapsed 1500 ms of 8000: deadline %d", l.deadline)
	}
	if l.install(grant(3), me, at(2600), at(2700)) || l.install(grant(2), me, at(2600), at(2700)) {
		t.Error("an old generation was installed")
	}
	if l.install(grant(4), ha.Authority{Broker: 1, Epoch: 6}, at(2600), at(2700)) {
		t.Error("another authority was installed")
	}
	if l.install(grant(9), me, at(1000), at(9000)) {
		t.Error("a grant that was over was installed")
	}
	if !l.held(at(8999)) || l.held(at(9000)) {
		t.Error("the deadline is not exact")
	}
	l.fence()
	if l.held(at(2000)) || l.install(grant(3), me, at(3000), at(3001)) {
		t.Error("a delayed grant re-opened a fenced lease")
	}
	if !l.install(grant(4), me, at(3000), at(3001)) {
		t.Error("a newer grant was refused")
	}
	if l.install(grant(1), me, at(10_999), at(11_001)) || !l.install(grant(1), me, at(11_000), at(11_001)) {
		t.Error("a lower generation counts exactly if it was asked for after the lease had run out")
	}
	off := lease{mode: config.LeaseOff}
	if !off.held(at(1 << 40)) {
		t.Error("off needs no lease")
	}
}

// TestAbsurdLeases: no grant is worth more than the longest lease, whatever its numbers
// add up to.
func TestAbsurdLeases(t *testing.T) {
	ln := newLink(storage.Identity{Broker: 1, Store: "aa", Boot: 1})
	ln.role.Take(role.Master, 1)
	margin := ln.o.LeaseMargin.Milliseconds()
	for _, c := range []struct {
		duration, margin int64
		taken            bool
	}{
		{margin + 1000, margin, true},
		{config.MaxLease.Milliseconds(), margin, true},
		{config.MaxLease.Milliseconds() + 1, margin, false},
		{math.MaxInt64, margin, false},
		{math.MaxInt64, math.MaxInt64 - 1000, false},
		{1000, math.MinInt64, false},
		{1000, -1, false},
		{1000, 1001, false},
		{math.MinInt64, margin, false}, // none
		{math.MaxInt64 / 1_000_000, margin, false},
	} {
		ln.authority.lease = lease{mode: config.LeaseRequired}
		ln.authority.grant(wire.LeaseGrant{Broker: ln.store.BrokerID(), Boot: ln.store.ID().Boot, Epoch: ln.role.Epoch(), Generation: 1, DurationMillis: c.duration, MarginMillis: c.margin}, ln.env.Now.Mono)
		if l := ln.authority.lease; (l.deadline != 0) != c.taken || l.deadline > ln.env.Now.Mono.Add(config.MaxLease) {
			t.Errorf("%d ms with a margin of %d: deadline %d at %d", c.duration, c.margin, l.deadline, ln.env.Now.Mono)
		}
	}
}
