package ha

// AckPolicy is how many members, the master included, hold a record when the master
// acknowledges it: a count from 1, or one of the constants.
type AckPolicy int32

const (
	// AckUnknown is the policy of a master that has not stated one.
	AckUnknown AckPolicy = 0
	// AckAll is every member of the SyncStateSet.
	AckAll AckPolicy = -1
)
