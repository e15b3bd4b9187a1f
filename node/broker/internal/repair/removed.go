package repair

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/expiry"
	"lockstep/node/broker/internal/recovery"
	"lockstep/node/wire"
	"lockstep/storage"
)

// A segment whose file is removed under a running broker gets a file of zeros, and is then repaired
// like any other (R11). That happens only once a peer has shown a copy, so that an operator can still
// put the file back. Each step may give up: the store repeats the read that failed.

// removalPause limits how often failed reads begin those steps.
const removalPause = time.Second

// removals fetches the segments that have gone since the start.
type removals struct {
	*replica
	expiry  *expiry.Judge
	history *history
	peers   *peers
	holes   *holes

	next node.Time
	// missing lists the segments that had no file at the last look.
	missing []ha.LogOffset
}

// listed takes the result of a look for removed files, which no reader may ever meet.
func (rm *removals) listed(r *storage.Result) {
	if !r.Op.FindRemoved || r.Err != nil {
		return
	}
	isNew := func(base ha.LogOffset) bool { return base >= rm.log.Min() && !slices.Contains(rm.missing, base) }
	news := slices.ContainsFunc(r.Removed, isNew)
	rm.missing = r.Removed
	if news {
		rm.env.Emit(event.Event{Kind: event.DamageFound, Broker: rm.store.BrokerID(), Off: r.Removed[0], Text: rm.explain()})
	}
	rm.readMissing()
}

// readMissing begins the fetch of the first missing segment, unless its file is still open.
func (rm *removals) readMissing() {
	if len(rm.missing) > 0 {
		rm.readOwn(storage.Op{Kind: storage.OpRead, Off: rm.missing[0], Max: 1}, func(r *storage.Result) {
			rm.store.NoteDamage(r)
			rm.noteRemoved(r.Err)
		})
	}
}

// explain names the removed segments that have not expired since, and the remedy. It is "" if there are none.
func (rm *removals) explain() string {
	if why := rm.store.Detached(); why != "" {
		return why
	}
	expired, _ := slices.BinarySearch(rm.missing, rm.log.Min())
	missing := rm.missing[expired:]
	if len(missing) == 0 {
		return ""
	}
	return fmt.Sprintf("%d segment files are missing, from %s on: they were removed while the broker ran. "+
		"They are fetched from another replica if they are unexpired and fit on the disk. "+
		"Otherwise restore them, let them expire, or restart the broker and give them up with `lockstep admin skip-damaged`. "+
		"That also gives up the delayed and transactional messages that wait in them", len(missing), rm.fileOf(missing[0]))
}

// noteRemoved looks at the error of another part's read.
func (rm *removals) noteRemoved(err error) {
	gone, ok := errors.AsType[*storage.RemovedError](err)
	if ok && rm.env.Now.Mono >= rm.next {
		rm.next = rm.env.Now.Mono.Add(removalPause)
		rm.weighRemoved(gone.Base)
	}
}

// weighRemoved goes on with a segment that is worth fetching. Only the next segment tells its age, so
// of several the newest comes first.
func (rm *removals) weighRemoved(base ha.LogOffset) {
	end := base + ha.LogOffset(rm.o.MappedFileSizeCommitLog)
	if end == rm.log.Pinned() && rm.role.Master() {
		rm.seekRemoved(base) // it has expired, but its pending messages have not
		return
	}
	rm.readOwn(storage.Op{Kind: storage.OpCopy, Off: end, Max: 1}, func(behind *storage.Result) {
		if gone, ok := errors.AsType[*storage.RemovedError](behind.Err); ok {
			rm.weighRemoved(gone.Base)
			return
		}
		next, unreadable := storage.DecodeRecord(behind.Bytes)
		if unreadable != "" {
			return
		}
		stored := next.StoreMillis
		rm.readOwn(storage.Op{Kind: storage.OpUsage}, func(disk *storage.Result) {
			age := rm.expiry.Rule(end, stored)
			segment := recovery.Segment{Expired: age.Expired(), Room: recovery.RoomOn(disk.Usage, rm.o)}
			if age != expiry.Unpolled && segment.Wanted() {
				rm.seekRemoved(base)
			}
		})
	})
}

// seekRemoved asks the peers for a segment's first record.
func (rm *removals) seekRemoved(base ha.LogOffset) {
	size, found := ha.LogOffset(rm.o.MappedFileSizeCommitLog), false
	holds := func(a *answer) bool {
		own := rm.describe(base)
		end, _ := recovery.SharedEnd(&own, &a.ReadLogResponse, size)
		if end <= base || len(a.records) == 0 {
			return end > base && a.Damaged
		}
		if !found && rm.usable() {
			found = true
			rm.recreate(base)
		}
		return true
	}
	rm.peers.seekHolder(wire.ReadLogRequest{Offset: base, Bytes: 1}, holds, func() {
		if rm.log.Pinned() == base+size {
			rm.log.GiveUpPin()
		}
	})
}

func (rm *removals) recreate(base ha.LogOffset) {
	rm.disk(storage.Op{Lane: storage.LaneMeta, Kind: storage.OpRecreate, Gen: rm.log.Generation(), Off: base}, func(r *storage.Result) {
		if r.Err != nil || r.Op.Gen != rm.log.Generation() {
			return
		}
		rm.history.noteRecreated(base)
		rm.holes.note(&storage.DamageError{File: rm.fileOf(base), Log: base, Reason: "the file was removed", Remedy: "it is copied from a replica"})
	})
}

// firstPresent is where the oldest segment begins that still has its file.
func (rm *removals) firstPresent() ha.LogOffset {
	first := rm.log.Min()
	for _, base := range rm.missing {
		if base == first {
			first += ha.LogOffset(rm.o.MappedFileSizeCommitLog)
		}
	}
	return first
}
