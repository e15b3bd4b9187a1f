package core

import (
	"time"

	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/env"
	"lockstep/node/wire"
)

// CheckInvariants compares the state of each part with what it is derived from.
func (b *broker) CheckInvariants() {
	if b.forward.relay != nil {
		b.forward.relay.Check()
	}
	if b.forward.lingering() {
		return
	}
	b.repair.Check()
	if b.repair.Halted() {
		return
	}
	b.env.Budget.Check()
	b.log.Check()
	b.metadata.Check()
	b.repeats.Check()
	b.pending.CheckInvariants()
	b.sends.Check()
	b.members.Check()
	b.consume.Check()
	b.locks.Check()
	b.pop.Check()
	b.env.Budget.CheckKept(b.consume.KeptBytes() + b.pop.KeptBytes())
	b.mode.check()
	b.checkUplinks()
	b.checkCurrency()
	if b.audit != nil {
		b.auditOwed()
	}
}

// BeginAudit implements node.Auditable.
func (b *broker) BeginAudit() {
	b.audit = &audit{owed: map[requestID]owedAnswer{}}
	b.env.BeginAudit()
	b.repair.BeginAudit()
	if !b.repair.Halted() {
		b.auditParts()
	}
}

// auditParts begins the audit of the parts that run on an open store.
func (b *broker) auditParts() {
	b.log.BeginAudit()
	b.metadata.BeginAudit()
	b.mode.beginAudit()
}

// AuditStep implements node.Auditable. It asks what a step may have changed, and whether it has left work undone.
func (b *broker) AuditStep() {
	if b.forward.lingering() || b.repair.Halted() {
		return
	}
	deadline := b.Deadline()
	b.log.AuditStep(deadline)
	b.metadata.AuditStep(deadline)
	b.pending.AuditStep(deadline)
	b.members.AuditStep(deadline)
	b.pop.AuditStep()
	b.mode.auditStep(deadline)
}

// audit is a second record of the requests that the handlers have taken and not answered.
type audit struct {
	owed map[requestID]owedAnswer
}

type requestID struct {
	session node.SessionID
	opaque  int32
}

type owedAnswer struct {
	code  int32
	since node.Time
}

func (a *audit) asked(now node.Time, s node.SessionID, h *wire.Head) {
	mayGetNone := h.Oneway() || h.Code == wire.ReqSendBack || wire.MisreadsErrors(h) // some clients are told no errors
	if !mayGetNone {
		a.owed[requestID{s, h.Opaque}] = owedAnswer{h.Code, now}
	}
}

func (a *audit) answered(fx *node.Effects) {
	for i := range fx.Sends {
		if s := &fx.Sends[i]; s.Frame.Link == wire.Remoting && s.Frame.Head.Response() {
			delete(a.owed, requestID{s.To, s.Frame.Head.Opaque})
		}
	}
}

// answerTime is longer than a handler waits for anything but the disk, other nodes, or a message.
const answerTime = 3 * time.Second

// auditOwed asserts that no request is forgotten: each one waits for something that is under way.
func (b *broker) auditOwed() {
	waits := b.log.ReadsWaiting() + b.replog.Waiting() + b.env.Budget.Waiting() + b.env.Budget.Lines() + b.keys.Waiting() + b.members.Calls()
	if waits > 0 || b.sends.Bytes() > 0 || b.metadata.CommitsWait() || b.env.OpenOps(env.OwnerRepair) > 0 {
		return
	}
	b.auditOwedAtRest()
}

// auditOwedAtRest is for a broker in which no request waits for the disk or for a replica.
func (b *broker) auditOwedAtRest() {
	polls := 0
	for id, r := range b.audit.owed { // tidy:unordered each is judged alone
		switch waited := b.env.Now.Mono.Sub(r.since); {
		case b.env.KindOf(id.session) != env.SessionClient:
			delete(b.audit.owed, id)
		case waited < answerTime:
		case b.forward.wouldOvertake(id.session, r.code): // a queued send has gone to the relay
		case r.code == wire.ReqPull, r.code == wire.ReqLitePull, r.code == wire.ReqPop, r.code == wire.ReqNotification:
			polls++
		default:
			invariant.That(false, "a request of code %d has no answer after %v, and waits for nothing", r.code, waited)
		}
	}
	held := b.consume.HeldPulls() + b.pop.Waiting()
	invariant.That(polls <= held, "%d polls have no answer, and %d are held", polls, held)
}

func (m masterSlave) check() {
	m.b.authority.Check()
	m.b.master.Check()
}

func (m masterSlave) beginAudit() {
	m.b.authority.BeginAudit()
	m.b.master.BeginAudit()
}

func (m masterSlave) auditStep(deadline node.Time) {
	m.b.authority.AuditStep(deadline)
	m.b.master.AuditStep(deadline)
}

func (m *dledgerMode) check()                       { m.member.Check() }
func (m *dledgerMode) beginAudit()                  { m.member.BeginAudit() }
func (m *dledgerMode) auditStep(deadline node.Time) { m.member.AuditStep(deadline) }
