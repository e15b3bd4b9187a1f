package commitlog

import (
	"lockstep/internal/ha"
	"lockstep/storage"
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
	// Hint is what the next start should know. It changes nothing.
	Hint() storage.MarksHint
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

// Expiry is what retention needs of the part that knows the peers' clocks and settings.
type Expiry interface {
	// Expired judges the segment in front of an offset, by a record behind it.
	// If it has to ask the peers, it calls Store.ExpireNow afterwards.
	Expired(end ha.LogOffset, behind storage.SegmentDate) bool
	// CaughtUp reports a follower that gets the master's records as they are written.
	CaughtUp() bool
	// RetainedSince is a wall time, in ms, in front of which nothing needs to be salvaged.
	RetainedSince() int64
}
