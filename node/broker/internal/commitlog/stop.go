package commitlog

import (
	"lockstep/node/broker/internal/env"
	"lockstep/storage"
)

// CannotDrain reports that a full disk keeps the log from becoming durable.
func (cl *Log) CannotDrain() bool {
	l := &cl.marks
	return l.full && (l.starved != 1<<env.OwnerPrepare || l.end > l.ready)
}

// Drained reports that every record is durable and every queue entry written.
func (cl *Log) Drained() bool {
	return !cl.cut.wanted && cl.marks.quiet() && cl.queues.op == 0 && cl.queues.done == cl.queues.order.Next
}

// MarkCleanStop issues the clean-stop mark once nothing else is under way, and reports
// whether it did.
func (cl *Log) MarkCleanStop() bool {
	l := &cl.marks
	c := &cl.checkpoint
	if c.op != 0 || c.durable != l.durable || !cl.store.savesIdle() || cl.retention.op != 0 {
		return false
	}
	cl.env.Disk(&storage.Op{Lane: storage.LaneMeta, Kind: storage.OpCleanStop, Off: l.durable, Confirm: cl.confirm, Dispatched: l.end, WallMillis: cl.env.Now.Wall}, env.OwnerStop)
	return true
}
