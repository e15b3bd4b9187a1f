package broker

import "lockstep/node"

// CheckInvariants compares the state of each part with what it is derived from.
func (b *Broker) CheckInvariants() {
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
	b.consume.Check()
	b.pop.Check()
	b.env.Budget.CheckKept(b.consume.KeptBytes() + b.pop.KeptBytes())
	b.mode.check()
	b.checkUplinks()
}

// BeginAudit implements node.Auditable.
func (b *Broker) BeginAudit() {
	b.env.BeginAudit()
	b.repair.BeginAudit()
	if !b.repair.Halted() {
		b.auditParts()
	}
}

// auditParts begins the audit of the parts that run on an open store.
func (b *Broker) auditParts() {
	b.log.BeginAudit()
	b.mode.beginAudit()
}

// AuditStep implements node.Auditable. It asks what a step may have changed, and whether it has left work undone.
func (b *Broker) AuditStep() {
	if b.forward.lingering() || b.repair.Halted() {
		return
	}
	deadline := b.Deadline()
	b.log.AuditStep(deadline)
	b.metadata.AuditStep(deadline)
	b.mode.auditStep(deadline)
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
