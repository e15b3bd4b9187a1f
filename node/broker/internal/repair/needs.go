package repair

import (
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/storage"
)

// Parts is what this package needs of the rest of the broker.
type Parts interface {
	// Open starts them on a store whose recovery had stopped.
	Open(r storage.Recovered) error
	// Deliver hands a disk result that was held to the part that waits for it.
	Deliver(r *storage.Result)
	// LogName is the name of the open log, "" when it is not known.
	LogName() ha.StoreID
	GroupLevel() feature.Level
	// KeepFrom is the offset from which the log holds what retention must keep.
	KeepFrom() ha.LogOffset
}
