package commitlog

import (
	"lockstep/internal/ha"
	"lockstep/node/broker/internal/recovery"
)

// Describe returns the log as joins, peers and elections see it.
func (cl *Log) Describe() recovery.Log {
	return recovery.Log{Name: cl.store.lineage, First: cl.marks.min, End: cl.marks.end, Epochs: cl.epochs, Gap: cl.gap}
}

// Gap is the number of bytes that are missing in front of Min although retention has not removed them.
// Such a store counts as damaged, and no reader is moved past what may lie there (R11).
func (cl *Log) Gap() ha.LogOffset { return cl.gap }

// SetGap records that the gap has changed on the disk.
func (cl *Log) SetGap(bytes ha.LogOffset) {
	if bytes != cl.gap {
		cl.gap = bytes
		cl.store.link.Hurry()
	}
}
