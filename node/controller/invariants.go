package controller

// CheckInvariants asserts what must hold between batches.
func (c *Controller) CheckInvariants() {
	c.state.Check()
	c.raft.CheckRaft()
	c.elections.Check()
	c.checkCalm()
}

// BeginAudit implements node.Auditable. Each command is checked as it is applied.
func (c *Controller) BeginAudit() { c.env.Audited = true }

// AuditStep implements node.Auditable.
func (c *Controller) AuditStep() {}
