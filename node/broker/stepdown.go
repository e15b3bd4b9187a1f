package broker

import (
	"fmt"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/storage"
)

// stepDown is the hand-over of a master whose disk is full or damaged. The controller
// leader knows every member's health and advises it in heartbeat answers. On the first
// such answer the master stops admitting writes. On a later one, when the set has its
// whole log, it gives up its authority as in a graceful stop (P20) and keeps running.
//
// The times need no deadline of their own: heartbeats wake the broker.
type stepDown struct {
	advice   wire.HealthAdvice
	epoch    ha.MasterEpoch // the authority that the times below belong to
	drainEnd node.Time      // writes are refused until then
	retry    node.Time      // no new attempt before
	asideEnd node.Time      // until then the old master is no candidate; later it may succeed itself
}

// stepDownBackoff is the time from one attempt to the next, in time-outs of an attempt.
const stepDownBackoff = 4

func (s *stepDown) draining(epoch ha.MasterEpoch, now node.Time) bool {
	return s.epoch == epoch && now < s.drainEnd
}

func (s *stepDown) standsAside(epoch ha.MasterEpoch, now node.Time) bool {
	return s.epoch == epoch && now < s.asideEnd
}

// health rates the store. A nearly full disk counts as full: no write may have failed
// yet, but the next segment will not fit.
func (b *Broker) health() wire.Health {
	full := b.outOfSpace() || b.space.lacks(2*storage.ReserveBytes(b.o.MappedFileSizeCommitLog))
	switch damaged := b.damage.found != ""; {
	case full && damaged:
		return wire.HealthFullAndDamaged
	case full:
		return wire.HealthFull
	case damaged:
		return wire.HealthDamaged
	}
	return wire.HealthGood
}

func (b *Broker) healthReport() wire.HealthReport {
	return wire.HealthReport{Health: b.health(), Damage: string(b.damage.found), Verified: string(b.damage.verified)}
}

// handsOver reports whether heartbeats ask for a successor other than this broker.
func (b *Broker) handsOver() bool {
	return b.stop.stage == stopHandover || b.stepDown.standsAside(b.role.epoch, b.now.Mono)
}

// takeAdvice acts on the controller leader's answer to a heartbeat.
func (b *Broker) takeAdvice(a wire.HealthAdvice) {
	s, now := &b.stepDown, b.now.Mono
	if s.epoch != b.role.epoch {
		*s = stepDown{epoch: b.role.epoch}
	}
	s.advice = a
	b.damage.ask(storage.Probe(a.Verify))
	timeout := max(b.o.HandoverTimeout, 3*b.o.BrokerHeartbeatInterval)
	switch {
	case !a.StepDown || !b.mayStepDownFor(a.Successor):
		s.drainEnd = 0
	case now >= s.retry:
		if b.admit(b.now) == nil {
			b.flushCommits(b.now)
		}
		s.drainEnd, s.retry = now.Add(timeout), now.Add(stepDownBackoff*timeout)
	case now < s.drainEnd && b.waiters.queue.len() == 0 && b.setHasAll():
		s.drainEnd, s.asideEnd = 0, now.Add(timeout)
		cause := "the disk is full"
		if b.health() == wire.HealthDamaged {
			cause = "the store is damaged"
		}
		b.loseRole(fmt.Sprintf("%s: handing over, broker %d is healthier", cause, a.Successor))
	}
}

// mayStepDownFor reports whether a hand-over is needed and loses nothing. A retained
// member is sure to hold all acknowledged records only under all-in-sync (P6).
func (b *Broker) mayStepDownFor(successor ha.BrokerID) bool {
	return b.role.master() && b.stop.stage == stopNot && b.health() != wire.HealthGood &&
		(b.set.committed.Has(successor) || b.policy.Kind == AllInSyncSet)
}
