package broker

import (
	"errors"
	"fmt"

	"lockstep/internal/event"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// diskOwner says which part of the broker an operation belongs to; its result
// goes to that part's method. The owner travels in the low bits of the id.
type diskOwner uint8

// The owners. Those up to ownerCheckpoint only move the log: no controller or name
// server need hear of it.
const (
	ownerWrite diskOwner = iota
	ownerSync
	ownerPrepare
	ownerQueues
	ownerUsage
	ownerCheckpoint
	ownerCut
	ownerCatchup
	ownerSave
	ownerRetention
	ownerSuspect
	ownerStop
	ownerBoot
	ownerServices
	ownerProbe
)

const ownerBits = 4

func ownerOf(r *storage.Result) diskOwner { return diskOwner(r.Op.ID & (1<<ownerBits - 1)) }

// ownerSet is a set of owners.
type ownerSet uint16

func (s *ownerSet) has(o diskOwner) bool { return *s&(1<<o) != 0 }
func (s *ownerSet) add(o diskOwner)      { *s |= 1 << o }
func (s *ownerSet) remove(o diskOwner)   { *s &^= 1 << o }

// disk issues an operation in this Settle and returns its id.
func (b *Broker) disk(op *storage.Op, owner diskOwner) uint64 {
	b.lastOp++
	op.ID = b.lastOp<<ownerBits | uint64(owner)
	b.fx.Disk = append(b.fx.Disk, *op)
	return op.ID
}

// diskDone is the one switch from an operation's owner to its method.
func (b *Broker) diskDone(r *storage.Result) {
	owner := ownerOf(r)
	if owner != ownerCut && b.cut.emptying() && !b.failed() {
		return // it met a store that was already gone, or is of one that will be
	}
	if owner > ownerCheckpoint {
		b.reg.news = true
	}
	if r.Err == nil {
		b.diskRoom(owner)
	}
	switch owner {
	case ownerUsage:
		b.usageDone(r)
	case ownerProbe:
		b.probeDone(r)
	case ownerWrite:
		b.writeDone(r)
	case ownerSync:
		b.syncDone(r)
	case ownerPrepare:
		b.prepareDone(r)
	case ownerQueues:
		b.queuesDone(r)
	case ownerCheckpoint:
		b.checkpointDone(r)
	case ownerCut:
		b.cutDone(r)
	case ownerCatchup:
		b.catchupDone(r)
	case ownerSave:
		b.saveDone(r)
	case ownerRetention:
		b.retentionDone(r)
	case ownerSuspect:
		b.failure.marked = true
	case ownerStop:
		b.stopDone(r)
	case ownerBoot:
		b.bootDone(r)
	case ownerServices:
		if r.Op.Kind == storage.OpPull { // an OpRead begins wherever a client says
			b.noteDamage(r)
		}
		b.servicesDiskDone(b.now, r)
	default:
		invariant.That(false, "disk result %d of unknown owner %d", r.Op.ID, owner)
	}
}

// failure is a store whose claim has ended: a write or an fsync failed, or damage
// was found. Nothing is tried again; the node leaves (DESIGN 4).
type failure struct {
	reason string
	op     uint64 // outstanding OpSuspect
	marked bool
	intact bool // the process ran out of file descriptors: the store is not suspect
}

// failed reports whether the store's claim has ended.
func (b *Broker) failed() bool { return b.failure.reason != "" }

// sealed reports whether the store changes no more in this life: its claim has
// ended, its clean-stop mark is on its way and has to stay the last change, or it is
// being emptied. What is wanted later is lost as in a crash: nobody was promised it.
func (b *Broker) sealed() bool {
	return b.failed() || b.stop.stage >= stopMark || b.cut.emptying()
}

// logHeld reports whether nothing may touch the log now: the store is sealed, or a cut is
// on its way to the disk.
func (b *Broker) logHeld() bool {
	return b.failed() || b.stop.stage >= stopMark || b.cut.issued()
}

// diskFailed ends the store's claim when the operation failed, and reports so.
func (b *Broker) diskFailed(r *storage.Result) bool {
	if r.Err == nil {
		return false
	}
	reason := fmt.Sprintf("%s at %d: %v", opName(r.Op.Kind), r.Op.Off, r.Err)
	if errors.Is(r.Err, vfs.ErrTooManyFiles) && !b.failed() {
		// The store has waited for minutes. A restart frees descriptors and recovers as from a crash.
		b.failure = failure{reason: reason, intact: true}
		b.loseRole(reason)
		return true
	}
	b.failStore(reason)
	return true
}

// failStore fences this broker for the rest of its life.
func (b *Broker) failStore(reason string) {
	if b.failed() {
		return
	}
	b.failure.reason = reason
	b.emit(event.Event{Kind: event.DiskFailed, Text: reason})
	b.emit(event.Event{Kind: event.StoreSuspect, Text: reason})
	b.loseRole("the store failed: " + reason)
	b.reg.hurry() // the controllers hear of it before this node leaves
}

// settleFailure leaves the suspect mark, tells the controllers, and exits with a
// code that supervisors must not restart on.
func (b *Broker) settleFailure() {
	f := &b.failure
	if f.reason == "" {
		return
	}
	if f.intact {
		b.fx.Exit = &node.Exit{Code: node.ExitFailed, Reason: f.reason}
		return
	}
	if f.op == 0 {
		f.op = b.disk(&storage.Op{Lane: storage.LaneMeta, Kind: storage.OpSuspect, Name: f.reason}, ownerSuspect)
	}
	// Even a mark that could not be written ends the life: the controllers were
	// told, and the next start sees an unclean stop.
	if f.marked {
		b.fx.Exit = &node.Exit{Code: node.ExitSuspect, Reason: "store suspect: " + f.reason}
	}
}

func opName(k storage.OpKind) string {
	switch k {
	case storage.OpAppend:
		return "write"
	case storage.OpSync:
		return "sync"
	case storage.OpPrepare:
		return "prepare segment"
	case storage.OpTruncate:
		return "truncate"
	case storage.OpReset:
		return "reset"
	case storage.OpQueue:
		return "write consume queues"
	case storage.OpCheckpoint:
		return "checkpoint"
	case storage.OpSave:
		return "save"
	case storage.OpExpire:
		return "remove segments"
	case storage.OpRead:
		return "read"
	case storage.OpLoadMeta:
		return "load metadata"
	case storage.OpCleanStop:
		return "clean stop"
	}
	return "disk operation"
}
