package node

// Auditable is a machine that can check each effect against the facts that it was given. For that it
// keeps a second, plain record of those facts. The simulator asks for it, and the daemons do not.
// A check that fails panics with invariant.Violation.
type Auditable interface {
	// BeginAudit comes before the first fact.
	BeginAudit()
	// AuditStep follows each Settle that does not end the machine's life.
	AuditStep()
}
