package commitlog

import (
	"lockstep/internal/ha"
)

// Authority is what this package needs of whoever decides the role.
type Authority interface {
	BootRaised()
	LoseRole(reason string)
}

// Controllers is what this package needs of the link to the controllers.
type Controllers interface {
	Hurry()
}

// Master is what this package needs of the master's side of replication.
type Master interface {
	SlaveNeeds(off ha.LogOffset) bool
}

// Repeats is what this package needs of the memory of recent sends.
type Repeats interface {
	Cut(at ha.LogOffset)
	Entered(record []byte)
}

// Metadata is what this package needs of the metadata tables.
type Metadata interface {
	ApplyMeta(record []byte, at ha.LogOffset)
	HoldsPending() bool
	KeepFrom() ha.LogOffset
	NeedsFrom() (first ha.LogOffset, known bool)
	MetaCheckpoint() (start, end ha.LogOffset)
	ResetMeta(records [][]byte)
	TablesNotSaved()
}
