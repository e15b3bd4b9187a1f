package commitlog

import (
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/role"
	"lockstep/storage"
)

// cut is a truncation on its way (P10): everything under way is awaited, the log
// is cut durably, and all derived state is loaded anew, because state is a
// function of the log up to its end (M2). Nothing is undone by hand.
type cut struct {
	wanted bool
	at     ha.LogOffset
	origin bool   // the log is empty and begins at `at` instead (OpReset)
	reason string // with origin: throw a whole log away and exit for a rebuild (P19)
	op     uint64 // outstanding operation of the cut
	step   cutStep
	keep   ha.LogOffset // what is cut below it is not salvaged, unless it was stored since keepSince
	// keepSince is the wall time, in ms, before which this broker's retention lets records go, or 0.
	keepSince int64
	gap       ha.LogOffset // with origin: the bytes that the source misses in front of it
}

type cutStep uint8

const (
	cutDrain cutStep = iota // lanes run dry, queue entries are filed
	cutLog                  // OpTruncate or OpReset under way, or to be tried again on a full disk
	cutMeta                 // OpLoadMeta under way
)

// issued reports that the cut itself is on the disk's way: nothing else may touch
// the log lane.
func (c *cut) issued() bool { return c.wanted && c.step != cutDrain }

// emptying reports that the whole store is being thrown away, with which this life
// ends: whatever else was on its way to the disk means nothing any more.
func (c *cut) emptying() bool { return c.issued() && c.reason != "" }

// WantCut asks for a truncation at off.
func (cl *Log) WantCut(off ha.LogOffset) {
	invariant.That(!cl.cut.wanted && off < cl.marks.end, "cut at %d of a log that ends at %d", off, cl.marks.end)
	cl.cut = cut{wanted: true, at: off}
}

// WantDiscard asks to cut the whole log, whose confirmed part has expired on the master.
func (cl *Log) WantDiscard() {
	cl.WantCut(cl.marks.min)
	cl.cut.keep, cl.cut.keepSince = cl.confirm, cl.Expiry.RetainedSince()
}

// WantStartOver asks to throw the store's content away because the master's retention has passed it.
func (cl *Log) WantStartOver(off ha.LogOffset, reason string) {
	cl.WantOrigin(off, reason)
	cl.cut.keepSince = cl.Expiry.RetainedSince()
}

// WantMove asks to let an empty log begin where its source does. It inherits the source's gap.
func (cl *Log) WantMove(off, gap ha.LogOffset) {
	cl.WantOrigin(off, "")
	cl.cut.gap = gap
}

// WantOrigin asks to empty the log and let it begin at off. A reason means that
// data goes, so the store gets a new id and this life ends.
func (cl *Log) WantOrigin(off ha.LogOffset, reason string) {
	cl.cut = cut{wanted: true, at: off, origin: true, reason: reason}
}

// CutIsRedundant says that the master has, or has expired, all of the log that is about to be emptied.
func (cl *Log) CutIsRedundant() { cl.cut.keep = cl.marks.end }

// HoldsTables reports whether the log has a complete checkpoint, and the messages that are pending there.
func (cl *Log) HoldsTables() bool {
	first, known := cl.metadata.NeedsFrom()
	return known && first >= cl.marks.min
}

// SettleCut advances the cut as far as its conditions hold.
func (cl *Log) SettleCut() {
	c := &cl.cut
	if !c.wanted || cl.store.Failed() || cl.role.Stop() >= role.StopMark || c.op != 0 || cl.env.Now.Mono < cl.marks.retry {
		return
	}
	switch c.step {
	case cutDrain:
		if !cl.marks.quiet() || cl.retention.op != 0 || cl.queues.op != 0 || cl.queues.done != cl.queues.order.Next {
			return
		}
		c.step = cutLog
		fallthrough
	case cutLog:
		op := storage.Op{Lane: storage.LaneLog, Kind: storage.OpTruncate, Off: c.at, Gen: cl.marks.gen + 1, Confirm: min(cl.confirm, c.at), Dispatched: c.keep, WallMillis: c.keepSince}
		if c.origin {
			op.Kind, op.Name, op.Max = storage.OpReset, c.reason, int(c.gap)
		}
		c.op = cl.env.Disk(&op, env.OwnerCut)
	case cutMeta:
		c.op = cl.env.Disk(&storage.Op{Lane: storage.LaneRead, Kind: storage.OpLoadMeta, Off: c.at, Gen: cl.marks.gen}, env.OwnerCut)
	}
}

// cutDone records the end of one of the cut's operations.
func (cl *Log) cutDone(r *storage.Result) {
	c := &cl.cut
	invariant.That(c.wanted && c.op == r.Op.ID, "result of cut operation %d, outstanding %d", r.Op.ID, c.op)
	c.op = 0
	if cl.store.diskFull(r) {
		cl.marks.retry = cl.env.Now.Mono.Add(cl.o.DiskRetryPause)
		return
	}
	if cl.store.DiskFailed(r) {
		return
	}
	if c.step == cutMeta {
		cl.metadata.ResetMeta(r.Records)
		cl.cut = cut{}
		return
	}
	cl.store.diskRoom(env.OwnerCheckpoint) // the cut wrote one
	cl.store.damage.next = 0               // before other records take the place of damaged ones
	old := cl.marks.end
	cl.marks.gen++
	cl.lastCut = c.at
	cl.marks.cutAt(c.at, cl.o.MappedFileSizeCommitLog)
	cl.tail.forget()
	cl.Arrivals.keep(cl.marks.min, c.at)
	cl.repeats.Cut(c.at)
	cl.queues.reset(r.Queues, c.at)
	cl.queues.reveal.upTo = r.Op.Confirm
	cl.confirm = min(cl.confirm, c.at)
	listed := len(cl.epochs)
	cl.epochs = cl.epochs.CutAt(c.at)
	if c.origin {
		cl.marks.min, cl.confirm, cl.checkpoint.confirm = c.at, c.at, min(cl.checkpoint.confirm, c.at)
		cl.epochs = nil
		cl.SetGap(c.gap)
	}
	cl.listsCutEpoch = cl.listsCutEpoch || len(cl.epochs) < listed
	cl.saveEpochList()
	cl.checkpoint.raised = min(cl.checkpoint.raised, c.at)
	cl.checkpoint.persisted(min(cl.checkpoint.durable, c.at), min(cl.checkpoint.confirm, c.at), cl.o.MappedFileSizeCommitLog)
	// The store drops a checkpoint that the cut has overtaken, and lowered its own.
	x := &cl.checkpoint.asked
	x.durable, x.confirm = min(x.durable, cl.checkpoint.durable, c.at), min(x.confirm, cl.checkpoint.confirm)
	cl.env.Emit(event.Event{Kind: event.Truncated, Off: c.at, Off2: old, Epoch: cl.role.Epoch(), Count: max(int64(old-c.at), 0)})
	if c.reason != "" {
		cl.env.Leave(&node.Exit{Code: node.ExitFailed, Reason: "the store was emptied and has a new id: start again to rebuild it from the master (" + c.reason + ")"})
		return
	}
	c.step = cutMeta
}

// maxEpochs bounds the epoch list kept and sent. A replica whose log parts from the
// others before the oldest entry has to be rebuilt.
const maxEpochs = 4096

// AddEpoch records that an epoch begins.
func (cl *Log) AddEpoch(e ha.EpochStart) {
	cl.epochs = cl.epochs.Append(e)
	if n := len(cl.epochs) - maxEpochs; n > 0 {
		cl.epochs = cl.epochs[n:]
	}
	cl.saveEpochList()
}

// saveEpochList writes the epoch file, the cache of the list in the log (P9).
func (cl *Log) saveEpochList() { cl.store.Save(SaveEpochs, storage.EncodeEpochFile(cl.epochs)) }
