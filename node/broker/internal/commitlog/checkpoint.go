package commitlog

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/role"
	"lockstep/storage"
)

// checkpoint is the lazily persisted floor (P5c): what recovery may believe
// without reading it again, and the confirm below which this replica never cuts.
type checkpoint struct {
	durable, confirm ha.LogOffset // as persisted
	roll             ha.LogOffset // end of the segment that durable lies in
	raised           ha.LogOffset // the floor as a sync has persisted it
	op               uint64
	more             bool         // the store has more consume queues to write or sync
	asked            checkpointed // what the outstanding operation persists
	since            node.Time    // when something newer than the persisted first existed; 0: nothing
}

// queueSyncPause leaves the device to the log between two batches of consume queues.
const queueSyncPause = 20 * time.Millisecond

type checkpointed struct{ durable, confirm ha.LogOffset }

// persisted notes what the store holds.
func (c *checkpoint) persisted(durable, confirm ha.LogOffset, segment int64) {
	c.durable, c.confirm, c.roll = durable, confirm, segmentCeil(durable+1, segment)
}

// raisesFloor reports whether a sync up to an offset must take the floor along. The first one in each segment
// does, so that a start misses that file if it is zeroed or gone, however soon a crash follows (P5c).
//
// The exception is an epoch file that still lists an epoch which was cut. A start takes other records in that
// epoch's place for a rollback of the log, if they lie below the floor (P9). The next sync or checkpoint makes up for it.
func (cl *Log) raisesFloor(to ha.LogOffset) bool {
	floor := max(cl.checkpoint.durable, cl.checkpoint.raised)
	return segmentCeil(floor, cl.o.MappedFileSizeCommitLog) < to && !cl.listsCutEpoch
}

// SettleCheckpoint persists durable end and confirm once in an interval, and at
// once when the log has come to another segment or the broker stops.
func (cl *Log) SettleCheckpoint() {
	c := &cl.checkpoint
	confirm := min(cl.confirm, cl.marks.durable)
	if c.durable == cl.marks.durable && c.confirm >= confirm && (!c.more || cl.role.Stop() != role.StopNot) {
		c.since = 0
		return
	}
	if c.op != 0 || cl.store.logHeld() {
		return
	}
	if c.since == 0 {
		c.since = max(cl.env.Now.Mono, 1)
	}
	if cl.env.Now.Mono < cl.floorDue() && cl.role.Stop() < role.StopDraining {
		return
	}
	c.since = 0
	c.asked = checkpointed{cl.marks.durable, confirm}
	c.op = cl.env.Disk(&storage.Op{Lane: storage.LaneMeta, Kind: storage.OpCheckpoint, Off: cl.marks.durable, Confirm: confirm,
		Dispatched: cl.queues.filed(cl.marks.durable), WallMillis: cl.env.Now.Wall}, env.OwnerCheckpoint)
}

// floorDue is when the floor has to follow the log: an interval after the first
// change. A roll does not wait for it: what recovery has to write again is then
// about a segment at most, however fast the log grows.
func (cl *Log) floorDue() node.Time {
	c := &cl.checkpoint
	if cl.marks.durable >= c.roll {
		return c.since
	}
	if c.more {
		return c.since.Add(queueSyncPause)
	}
	return c.since.Add(cl.o.CheckpointInterval)
}

// checkpointDone records what is persisted now.
func (cl *Log) checkpointDone(r *storage.Result) {
	c := &cl.checkpoint
	c.op, c.more = 0, r.More
	if cl.store.diskFull(r) {
		c.since = cl.env.Now.Mono.Add(cl.o.DiskRetryPause)
		return
	}
	if cl.store.DiskFailed(r) {
		return
	}
	c.persisted(c.asked.durable, max(c.confirm, c.asked.confirm), cl.o.MappedFileSizeCommitLog)
}

// checkpointDeadline is when the next checkpoint is due.
func (cl *Log) checkpointDeadline() node.Time {
	c := &cl.checkpoint
	if c.since == 0 || c.op != 0 || cl.store.logHeld() {
		return node.Never
	}
	return cl.floorDue()
}
