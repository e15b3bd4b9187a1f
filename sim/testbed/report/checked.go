package report

import "lockstep/checker"

// Checked is how much the judges of a run have verified.
type Checked struct {
	// Queues has a history for each queue, with one operation for each stored message. Its answer and its
	// deliveries bound the time of that operation.
	Queues checker.Tally `json:"queues"`
	// Controllers has a history for each group's master and SyncStateSet, as the controllers keep them.
	Controllers checker.Tally `json:"controllers"`
	// Answers were compared with the replicas' disks as they left a broker.
	Answers int `json:"answers"`
}
