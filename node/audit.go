package node

// Auditable is a machine that can check each effect against the facts that it was given. For that it
// keeps a second, plain record of those facts. The simulator asks for it, and the daemons do not.
// A check that fails panics with invariant.Violation.
//
// The simulator makes four kinds of check. Each derives its answer another way than the code, and no
// decision reads the second record.
//
//   - State: after the first step of each start, and after every 16th step, or every step with
//     checkAll=true. Counts and indexes equal what they are derived from. No deduplication mark lies beyond
//     the log. Each pending message is scheduled, and each message in flight has a timer.
//   - Effect: as it leaves. An acknowledgement, a vote or a report covers only what the disk has reported
//     as synced. A success has its copies in every set that may be committed. A release names the places of
//     its copies.
//   - Step: after each step of a broker, and each command of a controller. No offset or epoch goes back. A
//     lease grows only by a grant or a confirmation. Work that waits is under way, or the broker wakes for
//     it. No request is forgotten.
//   - Order: before each change of a file. What storage/order.go and storage/raftstore/order.go demand is
//     durable, so a missing sync shows without a crash.
type Auditable interface {
	// BeginAudit comes before the first fact.
	BeginAudit()
	// AuditStep follows each Settle that does not end the machine's life.
	AuditStep()
}
