package authority

import (
	"fmt"
	"time"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/ack"
	"lockstep/node/broker/internal/role"
	"lockstep/node/wire"
	"lockstep/storage"
)

// stepDown is the hand-over of a master whose disk is full or damaged. The controller
// leader knows every member's health and advises it in heartbeat answers. On the first
// such answer the master stops admitting writes. On a later one, when the set has its
// whole log, it gives up its authority as in a graceful stop (P20) and keeps running.
// A master that lacks slaves, or whose disk is slow, cannot drain and gives up on the first answer. It only lets
// slaves that still make progress copy the records whose senders would not learn of a loss.
//
// The times need no deadline of their own: heartbeats wake the broker.
type stepDown struct {
	advice   wire.HealthAdvice
	epoch    ha.MasterEpoch // the authority that the times below belong to
	drainEnd node.Time      // writes are refused until then
	retry    node.Time      // no new attempt before
	leaving  string         // why it gives up once the slaves have those records, until drainEnd
	asideEnd node.Time      // until then the old master is no candidate; later it may succeed itself

	advisedAt node.Time // when a leader last answered
	advised   bool      // one has answered with advice since this broker started
}

// stepDownBackoff is the time from one attempt to the next, in time-outs of an attempt.
const stepDownBackoff = 4

func (s *stepDown) draining(epoch ha.MasterEpoch, now node.Time) bool {
	return s.epoch == epoch && now < s.drainEnd
}

func (s *stepDown) standsAside(epoch ha.MasterEpoch, now node.Time) bool {
	return s.epoch == epoch && now < s.asideEnd
}

// HandsOver reports whether heartbeats ask for a successor other than this broker.
func (au *Authority) HandsOver() bool {
	return au.role.Stop() == role.StopHandover || au.stepDown.standsAside(au.role.Epoch(), au.env.Now.Mono)
}

// TakeAdvice acts on the controller leader's answer to a heartbeat.
func (au *Authority) TakeAdvice(a wire.HealthAdvice) {
	s, now := &au.stepDown, au.env.Now.Mono
	if s.epoch != au.role.Epoch() {
		*s = stepDown{epoch: au.role.Epoch(), advised: s.advised}
	}
	s.advice, s.advised = a, s.advised || a.Advised
	if a.Advised || au.view.Level == feature.Base { // Java's controllers never advise
		s.advisedAt = now
	}
	au.store.Verify(storage.Probe(a.Verify))
	au.slave.OrderRebuild(a.Rebuild)
	timeout := max(au.o.HandoverTimeout, 3*au.o.BrokerHeartbeatInterval)
	if now >= s.drainEnd || !au.role.Serving() || au.role.Stop() != role.StopNot {
		s.leaving = ""
	}
	switch {
	case s.leaving != "":
		au.leave(s.leaving, timeout)
	case a.SwitchTo > 0:
		au.switchTo(a.SwitchTo, timeout)
	case a.Isolated && au.mayStepDownIsolated():
		au.leave("too few slaves reach this master: handing over", timeout)
	case !a.StepDown || !au.mayStepDownFor(a.Successor):
		s.drainEnd = 0
	case now >= s.retry:
		if au.Admit(au.env.Now) == nil {
			au.metadata.FlushCommits(au.env.Now)
			au.sendQueue.BeforeHandOver()
		}
		s.drainEnd, s.retry = now.Add(timeout), now.Add(stepDownBackoff*timeout)
	case now < s.drainEnd && au.quorum.Waiting() == 0 && au.quorum.SetHasAll():
		s.drainEnd, s.asideEnd = 0, now.Add(timeout)
		cause := "the disk is full"
		if au.store.Health() == wire.HealthDamaged {
			cause = "the store is damaged"
		}
		au.LoseRole(fmt.Sprintf("%s: handing over, broker %d is healthier", cause, a.Successor))
	}
}

// leave gives up the authority, unless that would cut records unnoticed. It then stops writes for one attempt, and is called again.
func (au *Authority) leave(why string, timeout time.Duration) {
	s, now := &au.stepDown, au.env.Now.Mono
	switch {
	case !au.sendQueue.CopiesUnheard() || au.quorum.SetHasAll():
		s.leaving, s.drainEnd, s.asideEnd = "", 0, now.Add(timeout)
		au.LoseRole(why)
	case s.leaving == "" && now >= s.retry:
		s.leaving, s.drainEnd, s.retry = why, now.Add(timeout), now.Add(stepDownBackoff*timeout)
	}
}

// mayStepDownFor reports whether a hand-over is needed and loses nothing. A retained
// member is sure to hold all acknowledged records only under all-in-sync (P6).
func (au *Authority) mayStepDownFor(successor ha.BrokerID) bool {
	sickMaster := au.role.Master() && au.role.Stop() == role.StopNot && au.store.Health() != wire.HealthGood
	losesNothing := au.quorum.Members().Has(successor) || au.env.Policy.Kind == ack.AllInSyncSet
	return sickMaster && losesNothing
}

// mayStepDownIsolated reports whether this master lacks the slaves to write, and need not drain.
func (au *Authority) mayStepDownIsolated() bool {
	return au.role.Serving() && au.role.Stop() == role.StopNot && au.slavesHoldAll() && 1+len(au.master.Reached()) < au.quorum.Needed()
}

// slavesHoldAll reports whether the policy has put every acknowledged record on a slave.
func (au *Authority) slavesHoldAll() bool {
	policy := au.env.Policy.Stated()
	return policy == ha.AckAll || policy >= 2
}

// stepDownSlow gives up the authority of a master whose disk is slow. One that acknowledges
// alone waits until the set has its whole log, which it sends without waiting for the disk.
func (au *Authority) stepDownSlow() {
	s, now := &au.stepDown, au.env.Now.Mono
	if !au.role.Master() || au.role.Stop() != role.StopNot {
		return
	}
	timeout := max(au.o.HandoverTimeout, 3*au.o.BrokerHeartbeatInterval)
	if !au.slavesHoldAll() && au.role.Serving() && !au.quorum.SetHasAll() {
		s.drainEnd = now.Add(timeout)
		return
	}
	au.leave(fmt.Sprintf("the disk takes %v, far longer than the other replicas' disks: handing over", au.stalled(now).Round(time.Millisecond)), timeout)
}
