package promise

import (
	"slices"
	"strconv"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

var _ = observe(func(w *Watch) sim.Observer {
	return &leases{w: w, brokers: map[string]*leaseHolder{}, granted: map[string][]*lease{}}
})

// leases checks both sides of a write lease (P12) from the heartbeats and their answers. The master must
// stop within the time that it was granted, counted from its heartbeat. The controllers must grant no
// later epoch within that time.
type leases struct {
	sim.Deaf
	w       *Watch
	brokers map[string]*leaseHolder
	granted map[string][]*lease // by group
}

// leaseHolder is what one incarnation of a broker has been granted.
type leaseHolder struct {
	beats []heartbeat // the heartbeats that have no answer yet
	until node.Time   // when its grants end, by its own clock

	demoted     ha.MasterEpoch // the last epoch that it has given up; a grant for it may still arrive
	grantLength time.Duration  // how long its last grant lasts, without the margin
	// confirmed holds the master's time stamp that each slave has last confirmed. Under writeLease=replicas,
	// those confirmations prolong the lease (P27).
	confirmed map[node.SessionID]node.Time
}

type heartbeat struct {
	session node.SessionID
	opaque  int32
	sent    node.Time // by the broker's clock
	at      int64     // by the world's clock
}

// lease sums up all grants to one epoch.
type lease struct {
	node     string
	epoch    ha.MasterEpoch
	until    int64 // by the world's clock
	resigned bool
}

// maxBeats bounds the unanswered heartbeats that are remembered.
const maxBeats = 1024

func (l *leases) leaseHolder(name string) *leaseHolder {
	if l.brokers[name] == nil {
		l.brokers[name] = &leaseHolder{confirmed: map[node.SessionID]node.Time{}}
	}
	return l.brokers[name]
}

// OnSendAt notes heartbeats, and checks the deadline of each answer.
func (l *leases) OnSendAt(from string, s *node.Send, now node.Time) {
	if !l.w.setup.Leased() || s.Frame.Link != wire.Remoting || !setup.IsBroker(from) {
		return
	}
	b, head := l.leaseHolder(from), &s.Frame.Head
	switch {
	case head.Response() && s.Before > b.until && !l.prolonged(b, s.Before):
		l.w.fail("lease-stretched", "%s would answer for %v longer than its grants allow", from, s.Before.Sub(b.until))
	case !head.Response() && head.Code == wire.ReqBrokerHeartbeat:
		b.beats = append(b.beats[max(0, len(b.beats)+1-maxBeats):], heartbeat{s.To, head.Opaque, now, l.w.world.Now()})
		if fenced, _ := head.Ext.Get("lsFenced"); fenced != "" && fenced != "0" {
			l.resign(from, func(epoch ha.MasterEpoch) bool { return fenced == strconv.Itoa(int(epoch)) })
		}
	}
}

// OnEvent notes a master that gives up its role.
func (l *leases) OnEvent(e event.Event) {
	if e.Kind == event.Demoted {
		l.leaseHolder(e.Node).demoted = e.Epoch
		l.resign(e.Node, func(ha.MasterEpoch) bool { return true })
	}
}

// resign ends a broker's leases before their time. It must then acknowledge nothing more, which the invariants check.
func (l *leases) resign(name string, ends func(epoch ha.MasterEpoch) bool) {
	for _, old := range l.granted[setup.GroupOf(name)] {
		old.resigned = old.resigned || (old.node == name && ends(old.epoch))
	}
}

// OnDeliver takes the answer to a heartbeat.
func (l *leases) OnDeliver(to string, s node.SessionID, f *wire.Frame) {
	if h := f.Replica; h != nil && h.Confirms {
		l.leaseHolder(to).confirmed[s] = node.Time(h.Stamp)
	}
	if f.Link != wire.Remoting || !f.Head.Response() || l.brokers[to] == nil {
		return
	}
	b := l.brokers[to]
	i := slices.IndexFunc(b.beats, func(h heartbeat) bool { return h.session == s && h.opaque == f.Head.Opaque })
	if i < 0 {
		return
	}
	beat := b.beats[i]
	b.beats = slices.Delete(b.beats, i, i+1)
	var g wire.LeaseGrant
	_, offersLease := f.Head.Ext.Get("lsLeaseMillis")
	if !offersLease || wire.DecodeExt(f.Head.Ext, &g) != nil || !g.Granted() {
		return
	}
	grantLength := time.Duration(g.DurationMillis-g.MarginMillis) * time.Millisecond
	b.until, b.grantLength = max(b.until, beat.sent.Add(grantLength)), grantLength
	l.grant(to, g.Epoch, beat.at+int64(grantLength))
}

// prolonged reports whether enough slaves for the smallest set have confirmed a lease up to end.
func (l *leases) prolonged(b *leaseHolder, end node.Time) bool {
	members := 1
	for _, at := range b.confirmed {
		if at.Add(b.grantLength) >= end {
			members++
		}
	}
	return l.w.setup.Lease == broker.LeaseReplicas && members >= max(2, l.w.setup.Min)
}

// grant records a lease. The first grant to an epoch must not overlap the lease of an earlier one.
func (l *leases) grant(to string, epoch ha.MasterEpoch, until int64) {
	group, s := setup.GroupOf(to), l.w.setup
	if i := slices.IndexFunc(l.granted[group], func(x *lease) bool { return x.epoch == epoch }); i >= 0 {
		l.granted[group][i].until = max(l.granted[group][i].until, until)
		return
	}
	for _, old := range l.granted[group] {
		left := time.Duration(old.until - l.w.world.Now())
		overlaps := left > 0 && !old.resigned && old.epoch <= epoch
		// An early election is safe here: the successor fences the old master, and must hold all that it acknowledges (P22).
		early := s.MayElectEarly() && (s.AwaitsAll(old.node) || len(l.w.truth.Set(group, old.epoch)) < s.Min)
		if !l.w.skips(checker.LeaseOverlap, overlaps && (s.Wild || early)) && overlaps {
			l.w.fail("lease-granted-twice", "%s gets a lease for epoch %d, and that of %s for epoch %d lasts %v more", to, epoch, old.node, old.epoch, left)
		}
	}
	l.granted[group] = append(l.granted[group], &lease{node: to, epoch: epoch, until: until, resigned: epoch == l.leaseHolder(to).demoted})
}

// OnLife forgets an incarnation's heartbeats.
func (l *leases) OnLife(c sim.LifeChange) {
	if c.Phase == sim.Booting {
		delete(l.brokers, c.Node)
	}
}
