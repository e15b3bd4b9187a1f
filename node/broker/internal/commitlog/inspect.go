package commitlog

import "lockstep/internal/ha"

// Snapshot is a copy of the state of the log and its store, for tests.
type Snapshot struct {
	Allocated  ha.LogOffset // end of the prepared segments
	Floor      ha.LogOffset // durable offset in the saved checkpoint
	TailStart  ha.LogOffset // first byte in memory
	TailChunks int
	Resetting  bool             // the disk was told to empty the store
	SaveOps    [numSaves]uint64 // outstanding operation by SaveSlot; 0: none
	SavesIdle  bool             // a stop would wait for no save
}

// Inspect returns a snapshot.
func (cl *Log) Inspect() Snapshot {
	s := Snapshot{Allocated: cl.marks.ready, Floor: cl.checkpoint.durable, TailStart: cl.tail.start(cl.marks.end),
		TailChunks: len(cl.tail.chunks), Resetting: cl.cut.emptying(), SavesIdle: cl.store.savesIdle()}
	for i, slot := range cl.store.saves.slots {
		s.SaveOps[i] = slot.op
	}
	return s
}
