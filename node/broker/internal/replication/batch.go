package replication

import (
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/role"
)

// batch is the newest part of the log that was released to the disk and the slaves.
type batch struct {
	end ha.LogOffset
	at  node.Time
}

// SettleBatch holds new records back while a producer still waits for an earlier batch. A write,
// a sync and a frame cost about the same for one record as for many. So batches grow with the
// load, and a send to an idle master leaves at once.
func (ms *Master) SettleBatch() {
	end := ms.log.End()
	if end > ms.batch.end && ms.holdsBatch() {
		ms.log.Hold = commitlog.Hold(ms.batch.end)
		return
	}
	if end != ms.batch.end {
		ms.batch = batch{end, ms.env.Now.Mono}
	}
	ms.log.Hold = 0
}

// holdsBatch reports whether the records after the batch wait. A full frame's worth never does.
func (ms *Master) holdsBatch() bool {
	b, waiting := ms.batch, &ms.quorum.waiters.queue
	batchAwaited := waiting.Len() > 0 && waiting.Front().End <= b.end
	mayGrow := ms.log.End()-b.end < ha.LogOffset(ms.o.HATransferBatchSize) && ms.env.Now.Mono < b.at.Add(ms.o.MaxBatchWait)
	return batchAwaited && mayGrow && ms.role.Serving() && ms.role.Stop() == role.StopNot
}

// batchDeadline is when held records leave without that answer.
func (ms *Master) batchDeadline() node.Time {
	if ms.log.Hold == 0 {
		return node.Never
	}
	return ms.batch.at.Add(ms.o.MaxBatchWait)
}
