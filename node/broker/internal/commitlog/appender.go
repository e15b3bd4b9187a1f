package commitlog

import (
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/role"
	"lockstep/storage"
)

// commitLog is the log's position on its way to the disk. All waits are for one
// of its watermarks (P11):
//
//	end ≥ issued ≥ written ≥ durable
//
// end counts bytes placed in memory, issued those handed to the write lane,
// written those the operating system has (a process crash keeps them), durable
// those a sync that began after their write has covered (a power cut keeps them).
// One write and one sync are under way at most, or one write that syncs; what arrives
// meanwhile is the next batch, so group commit needs no timer.
type commitLog struct {
	end     ha.LogOffset
	durable ha.LogOffset
	written ha.LogOffset
	issued  ha.LogOffset
	min     ha.LogOffset
	// ready is the end of the segments that are allocated and whose directory
	// entry is durable (P5d): no byte above it is issued.
	ready ha.LogOffset
	// plain is the end of the last record without a property CRC: the store has to know
	// before it is written.
	plain ha.LogOffset
	// gen rises with each truncation; results of reads carry it back.
	gen uint32

	write, sync, prepare diskWork
	data                 [][]byte // slices of the write under way, reused

	// full is set while the last operation of some owner found no room: sends are
	// refused and reads go on. starved are those owners. An allocation is tried again at
	// prepareRetry, other work on the log at retry.
	full                bool
	starved             ownerSet
	retry, prepareRetry node.Time
	// quietSince is the time of the last append, for releasing memory.
	quietSince node.Time
	// syncDue is when written bytes have to be synced under ASYNC_FLUSH.
	syncDue node.Time
}

// diskWork is one outstanding operation of a lane.
type diskWork struct {
	id uint64 // 0: none
	to ha.LogOffset
	at node.Time
}

// opened starts the log from what the store recovered: all of it is durable.
func (l *commitLog) opened(r storage.Recovered, segment int64) {
	l.min, l.end, l.issued, l.written, l.durable = r.Min, r.End, r.End, r.End, r.End
	l.ready = segmentCeil(r.End, segment)
}

// cutAt moves the log back to off after a durable truncation.
func (l *commitLog) cutAt(off ha.LogOffset, segment int64) {
	l.end, l.issued, l.written, l.durable = off, off, off, off
	l.plain = min(l.plain, off)
	l.ready = segmentCeil(off, segment)
}

// segmentCeil is the end of the segment that the byte before off lies in.
func segmentCeil(off ha.LogOffset, segment int64) ha.LogOffset {
	s := ha.LogOffset(segment)
	return (off + s - 1) / s * s
}

// busy reports whether any operation that changes the log is under way.
func (l *commitLog) busy() bool { return l.write.id != 0 || l.sync.id != 0 || l.prepare.id != 0 }

// quiet reports that all of the log is durable and nothing is under way.
func (l *commitLog) quiet() bool { return !l.busy() && l.durable == l.end }

// Local is the master's own watermark under the flush type, and its class.
func (cl *Log) Local() (ha.LogOffset, ha.AckClass) {
	if cl.o.FlushDiskType == config.AsyncFlush {
		return cl.marks.written, ha.ClassReceived
	}
	return cl.marks.durable, ha.ClassDurable
}

// Append places an admitted record at the end of the log, gives it its queue
// offset and enters it in all derived state (M1). The payload is copied once.
func (cl *Log) Append(now node.Now, p Placement) Placed {
	invariant.That(cl.role.Master() && (p.System || cl.role.Serving()), "append by a broker that is not master")
	if cl.env.Audit != nil {
		cl.env.Audit.OnAppend(p.Topic)
	}
	size := p.Record.Size()
	if size > cl.o.MaxRecordBytes() {
		invariant.That(false, "record of %d bytes was admitted, limit %d", size, cl.o.MaxRecordBytes())
	}
	if rest, blank := storage.NeedsBlank(cl.marks.end, size, cl.o.MappedFileSizeCommitLog); blank || reserved(rest, p.Topic) {
		cl.AppendBlank(rest)
	}
	q := cl.queues.open(p.Topic, p.Queue)
	off, at := q.next, cl.marks.end
	dst := cl.tail.extend(at, size)
	p.Record.Place(dst, off, at, now.Wall)
	cl.noteArrival(at, now.Wall)
	cl.marks.end += ha.LogOffset(size)
	if !p.Record.PropCRC {
		cl.marks.plain = cl.marks.end
	}
	cl.marks.quietSince = now.Mono
	cl.queues.enter(q, QueueEntry{Log: at, Size: int32(size), Tag: p.Tag}, now.Mono)
	if p.Topic == storage.MetaTopic {
		cl.metadata.ApplyMeta(dst, at)
	} else {
		cl.repeats.Entered(dst)
	}
	return Placed{Log: at, End: cl.marks.end, QueueOffset: off}
}

// AppendBlank fills the rest of a segment.
func (cl *Log) AppendBlank(rest int) {
	storage.Blank(cl.tail.extend(cl.marks.end, rest))
	cl.marks.end += ha.LogOffset(rest)
	cl.env.Emit(event.Event{Kind: event.Rolled, Off: cl.marks.end})
}

// Settle issues what the disk lanes can take now: the next segment, one write,
// one sync. A failed store issues nothing more; a cut waits until all is settled.
func (cl *Log) Settle() {
	if cl.store.logHeld() {
		return
	}
	l := &cl.marks
	if l.ready-l.end < cl.halfSegment() || l.cramped() {
		cl.settlePrepare()
	}
	if l.issued < cl.Hold.Released(l.end) && l.write.id == 0 {
		cl.settleWrite()
	}
	if l.durable < l.written {
		cl.settleSync()
	} else {
		l.syncDue = 0
	}
}

// halfSegment is the room behind the end of the log that a broker with a role keeps.
func (cl *Log) halfSegment() ha.LogOffset {
	seg := ha.LogOffset(cl.o.MappedFileSizeCommitLog)
	return seg - seg/2
}

// settlePrepare allocates the segment being written and, from its middle on, the
// next one, so that a roll never waits and never finds the disk full half way.
func (cl *Log) settlePrepare() {
	l := &cl.marks
	if l.prepare.id != 0 || cl.env.Now.Mono < l.prepareRetry {
		return
	}
	room := ha.LogOffset(0) // wanted behind the end; what is there already has to be written
	if !cl.cut.wanted && (cl.role.Following() || cl.role.Master()) {
		room = cl.halfSegment()
	}
	if l.ready-l.end >= room {
		cl.store.diskRoom(env.OwnerPrepare) // the log was cut, or this broker stops: it wants no more room
		return
	}
	l.prepare = diskWork{to: l.ready + ha.LogOffset(cl.o.MappedFileSizeCommitLog), at: cl.env.Now.Mono}
	l.prepare.id = cl.env.Disk(&storage.Op{Lane: storage.LaneLog, Kind: storage.OpPrepare, Off: l.ready}, env.OwnerPrepare)
}

// settleWrite writes what was appended since the last write, up to the end of the
// segment. It goes on during demotion: what entered the log is settled first.
func (cl *Log) settleWrite() {
	l, seg := &cl.marks, cl.o.MappedFileSizeCommitLog
	if cl.env.Now.Mono < l.retry {
		return
	}
	limit, to := min(l.end, l.ready, segmentCeil(l.issued+1, seg)), l.issued
	l.data = l.data[:0]
	for to < limit && to-l.issued < config.MaxWriteBytes {
		run := cl.tail.run(to, int64(limit-to))
		invariant.That(len(run) > 0, "byte %d left memory before it was written", to)
		l.data = append(l.data, run)
		to += ha.LogOffset(len(run))
	}
	if to == l.issued {
		return // waits for its segment
	}
	l.write = diskWork{to: to, at: cl.env.Now.Mono}
	syncs := cl.syncsWrite(int64(to - l.issued))
	l.write.id = cl.env.Disk(&storage.Op{Lane: storage.LaneLog, Kind: storage.OpAppend, Gen: l.gen, Off: l.issued, Data: l.data,
		Plain: l.plain > l.issued, Sync: syncs, RaiseFloor: syncs && cl.raisesFloor(to)}, env.OwnerWrite)
	l.issued = to
}

// syncsWrite reports whether the next write, of so many bytes, syncs as well: the machine
// then has one operation to wait for. What arrives meanwhile would wait for that sync in
// any case, before its own; only a large write is worth doing beside it.
func (cl *Log) syncsWrite(size int64) bool {
	l := &cl.marks
	return size <= cl.o.MaxSyncedWrite && l.sync.id == 0 && l.durable == l.written && cl.syncAlways()
}

// settleSync syncs what is written. A sync covers the writes that had returned
// when it started, so its target is the written watermark now.
func (cl *Log) settleSync() {
	l := &cl.marks
	if l.sync.id != 0 {
		return
	}
	if !cl.syncAlways() {
		if l.syncDue == 0 {
			l.syncDue = cl.env.Now.Mono.Add(cl.o.FlushIntervalCommitLog)
		}
		if cl.env.Now.Mono < l.syncDue && l.written-l.durable < baseTailBytes {
			return
		}
	}
	l.syncDue = 0
	l.sync = diskWork{to: l.written, at: cl.env.Now.Mono}
	l.sync.id = cl.env.Disk(&storage.Op{Lane: storage.LaneSync, Kind: storage.OpSync, Gen: l.gen, Off: l.written,
		RaiseFloor: cl.raisesFloor(l.written)}, env.OwnerSync)
}

// syncAlways reports whether written bytes are synced at once: SYNC_FLUSH, a slave
// that promises durable acknowledgements, and every step that waits for a quiet
// log. Otherwise (ASYNC_FLUSH) they are synced at intervals.
func (cl *Log) syncAlways() bool {
	if cl.draining() || cl.role.Promoting() {
		return true
	}
	if cl.role.Following() {
		return cl.o.AckClass == ha.ClassDurable
	}
	return cl.o.FlushDiskType == config.SyncFlush
}

// draining reports whether something waits until all lanes are quiet: a cut, a
// role change, a stop.
func (cl *Log) draining() bool {
	return cl.cut.wanted || cl.role.Settling() || cl.role.Stop() >= role.StopDraining
}

// writeDone records the end of a write.
func (cl *Log) writeDone(r *storage.Result) {
	l := &cl.marks
	w := l.write
	l.write = diskWork{}
	if cl.store.diskFull(r) {
		// The bytes are still in memory; the same write is tried again (it is no fsync).
		l.issued, l.retry = l.written, cl.env.Now.Mono.Add(cl.o.DiskRetryPause)
		return
	}
	if cl.store.DiskFailed(r) {
		return
	}
	invariant.That(r.Op.Gen == l.gen && w.to == l.issued, "write to %d ended in generation %d, issued %d in %d", w.to, r.Op.Gen, l.issued, l.gen)
	l.written = w.to
	if r.Op.Sync {
		cl.synced(w.to, &r.Op)
	}
}

// synced records that an operation has made the log durable up to an offset.
func (cl *Log) synced(to ha.LogOffset, op *storage.Op) {
	cl.marks.durable = to
	if op.RaiseFloor {
		cl.checkpoint.raised = to
	}
}

// prepareDone records that a segment is allocated.
func (cl *Log) prepareDone(r *storage.Result) {
	l := &cl.marks
	p := l.prepare
	l.prepare = diskWork{}
	if cl.store.diskFull(r) {
		l.prepareRetry = cl.env.Now.Mono.Add(cl.o.DiskRetryPause)
		return
	}
	if cl.store.DiskFailed(r) {
		return
	}
	l.ready = max(l.ready, p.to)
	cl.store.space.invalidate()
}

// syncDone records the end of a sync. A failed sync is never tried again: nothing
// is known about the dirty pages (P5).
func (cl *Log) syncDone(r *storage.Result) {
	l := &cl.marks
	s := l.sync
	l.sync = diskWork{}
	if cl.store.DiskFailed(r) {
		return
	}
	invariant.That(s.to <= l.written && s.to >= l.durable, "sync to %d ended, durable %d, written %d", s.to, l.durable, l.written)
	cl.synced(s.to, &r.Op)
}

// cramped reports whether the next segment found no room.
func (l *commitLog) cramped() bool { return l.starved.has(env.OwnerPrepare) }

// Stuck is for how long the oldest unfinished write, or sync under SYNC_FLUSH, has
// been under way: the measure of the queue in front of the disk.
func (cl *Log) Stuck() time.Duration {
	since := node.Never
	if cl.marks.write.id != 0 {
		since = cl.marks.write.at
	}
	if cl.marks.sync.id != 0 && cl.o.FlushDiskType == config.SyncFlush {
		since = min(since, cl.marks.sync.at)
	}
	if since == node.Never {
		return 0
	}
	return cl.env.Now.Mono.Sub(since)
}

// writeDeadline is when the log has something to do without a further fact.
func (cl *Log) writeDeadline() node.Time {
	l := &cl.marks
	if cl.store.sealed() {
		return node.Never
	}
	d := node.Never
	if l.retry > cl.env.Now.Mono {
		d = l.retry
	}
	if l.prepareRetry > cl.env.Now.Mono {
		d = min(d, l.prepareRetry)
	}
	if l.syncDue != 0 && l.sync.id == 0 {
		d = min(d, l.syncDue)
	}
	return d
}

// Placement is a record on its way into the log: the stored bytes with holes for
// queue offset, physical offset and store time (storage.PrepareRecord), laid out
// on the session's goroutine. A send's body may still lie in its frame.
type Placement struct {
	Topic  string
	Queue  int32
	Record storage.Prepared // stored layout, holes open; copied once into the log tail
	Tag    int64            // consume queue tag hash
	System bool             // internal record (barrier, metadata): exempt from minInSyncReplicas admission
}

// Placed says where a record went.
type Placed struct {
	Log         ha.LogOffset
	End         ha.LogOffset // exclusive; the watermark its producer waits for
	QueueOffset int64
}
