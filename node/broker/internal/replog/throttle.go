package replog

// Throttle names the limit at which flow control has refused a send.
type Throttle uint8

// The limits. The runbook has a remedy for each.
const (
	NotThrottled         Throttle = iota
	ThrottleWaiters               // too many stored sends wait for their answers
	ThrottleUnwritten             // too many bytes wait to be written
	ThrottleDiskStuck             // a write or sync has not finished for too long
	ThrottleQueueFull             // the send queue has no room
	ThrottleQueueTimeout          // the send has waited too long in the send queue
	ThrottleUncommitted           // too many bytes wait for a DLedger majority
	ThrottlePending               // too many delayed or half messages are pending
	ThrottleOverload              // the send would time out after the earlier ones

	// Throttles is the number of values.
	Throttles
)

var throttleNames = [Throttles]string{
	ThrottleWaiters:      "waiting_producers",
	ThrottleUnwritten:    "unwritten_bytes",
	ThrottleDiskStuck:    "disk_stuck",
	ThrottleQueueFull:    "send_queue_full",
	ThrottleQueueTimeout: "send_queue_timeout",
	ThrottleUncommitted:  "uncommitted_bytes",
	ThrottlePending:      "pending_messages",
	ThrottleOverload:     "overload",
}

// SparesWaiting reports a limit that only keeps producers from waiting in vain. It is no reason to lose a one-way send.
func (t Throttle) SparesWaiting() bool { return t == ThrottleWaiters || t == ThrottleDiskStuck }

// String returns the value of the metric's label.
func (t Throttle) String() string { return throttleNames[t] }
