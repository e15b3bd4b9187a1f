package checker

// The checks that a judge may skip. The package comment says when, and each name says what is counted.
// The bounds that a run may miss are counted too, under the names of their findings.

// Checks of logs and messages.
const (
	DeliveryHolders Check = "holders of an unacknowledged delivery"
	JoinedMember    Check = "messages of a member that joins"
	ElectableMember Check = "messages of an electable member"
	LateAnswer      Check = "answer of a replaced master"
	Truncation      Check = "truncation at a member"
	Salvage         Check = "salvage of a truncation"
	Divergence      Check = "divergence of a classic slave"
	SegmentAge      Check = "age of a deleted segment"
	RaisedRetention Check = "deletion after a raised retention"
	StepBytes       Check = "bytes of a step's pull answers"
	RetryStoredOnce Check = "copies of a retried send"
	OneWaySends     Check = "one-way sends of a run"
	FinalReplica    Check = "log of a replica at the end"
)

// Checks of features.
const (
	Tables          Check = "tables of a broker"
	ReplicaTables   Check = "tables of a slave and its master"
	DialogueAnswer  Check = "answer in a dialogue"
	ModelAnswer     Check = "answer compared with the model"
	HeldPull        Check = "wake-up of a held pull"
	PullSpin        Check = "spin of a member's long poll"
	MoveBack        Check = "next offset in a pull's answer"
	KeyQuery        Check = "query by key"
	FilterMatches   Check = "matches of a run's filters"
	CommittedOffset Check = "committed offset at a master"
	OffsetQuery     Check = "answer to an offset query"
	ConnectionOrder Check = "order of a connection's send"
	LockOwner       Check = "overlap with a lock's other owner"
	InvisibleTime   Check = "invisible time of a popped message"
	PopOrder        Check = "order of a popped FIFO message"
	OwedMessages    Check = "subscriptions of an application"
	FinalAccount    Check = "last account of a workload"
	PendingAccount  Check = "last account of a pending message"
)

// Checks of controllers, elections and healing.
const (
	ControllerStore Check = "start of a controller's store"
	RecordRead      Check = "read of a group's record"
	NewEpoch        Check = "novelty of an elected epoch"
	RouteEpoch      Check = "epoch of a changed route"
	ElectionCause   Check = "cause of an election"
	LeaseOverlap    Check = "overlap with an earlier lease"
	DoubtCause      Check = "cause of a broker's doubt"
	LastingLiveness Check = "liveness beside a lasting fault"
	LastFailover    Check = "failover after the healing"
)
