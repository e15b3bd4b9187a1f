package authority

import (
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

// Master is what this package needs of the master's side of replication.
type Master interface {
	AskConfirmation()
	CloseReplicas(reason string)
	Reached() ha.IDs
}

// Metadata is what this package needs of the metadata tables.
type Metadata interface {
	FlushCommits(now node.Now)
	FlushSlaveHint()
	WriteJSONTables()
}

// Quorum is what this package needs of the SyncStateSet and its acknowledgements.
type Quorum interface {
	AckOf(id ha.BrokerID) ha.LogOffset
	AdoptSet(set ha.IDs, epoch ha.SetEpoch)
	AlterAnswer(s node.SessionID, f *wire.Frame) bool
	Confirmed() node.Time
	DropSet()
	Least() int
	Members() ha.IDs
	Needed() int
	Proposed() ha.IDs
	SetEpoch() ha.SetEpoch
	SetHasAll() bool
	StartSet()
	Waiting() int
}

// Routes is what this package needs of the registration with the name servers.
type Routes interface {
	RegisterNow()
	Unregister()
}

// Slave is what this package needs of the slave's side of replication.
type Slave interface {
	CloseUpstream(reason string)
	Follow()
	HearsMaster() bool
	Joined() bool
	OrderRebuild(ordered bool)
	Rebuild() string
}
