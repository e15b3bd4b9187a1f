package repair

import (
	"errors"
	"slices"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/recovery"
	"lockstep/node/wire"
	"lockstep/storage"
)

// A segment whose file is removed under a running broker gets a file of zeros, and is then repaired
// like any other (R11). That happens only once a peer has shown a copy, so that an operator can still
// put the file back. Each step may give up: the store repeats the read that failed.

// removalPause limits how often failed reads begin those steps.
const removalPause = time.Second

// removals are the segments that have gone since the start.
type removals struct {
	next      node.Time
	recreated []ha.LogOffset // the newest maxHoles
}

// noteRemoved looks at the error of another part's read.
func (s *Service) noteRemoved(err error) {
	gone, ok := errors.AsType[*storage.RemovedError](err)
	if ok && s.env.Now.Mono >= s.removed.next {
		s.removed.next = s.env.Now.Mono.Add(removalPause)
		s.weighRemoved(gone.Base)
	}
}

// weighRemoved goes on with a segment that is worth fetching. Only the next segment tells its age, so
// of several the newest comes first.
func (s *Service) weighRemoved(base ha.LogOffset) {
	s.readOwn(storage.Op{Kind: storage.OpCopy, Off: base + ha.LogOffset(s.o.MappedFileSizeCommitLog), Max: 1}, func(behind *storage.Result) {
		if gone, ok := errors.AsType[*storage.RemovedError](behind.Err); ok {
			s.weighRemoved(gone.Base)
			return
		}
		next, unreadable := storage.DecodeRecord(behind.Bytes)
		if unreadable != "" {
			return
		}
		stored := next.StoreMillis
		s.readOwn(storage.Op{Kind: storage.OpUsage}, func(disk *storage.Result) {
			if s.segment(stored, disk.Usage).Wanted() {
				s.seekRemoved(base)
			}
		})
	})
}

// readOwn reads from the store, unless that is being changed.
func (s *Service) readOwn(op storage.Op, done func(*storage.Result)) {
	if s.usable() {
		op.Lane, op.Gen = storage.LaneRead, s.log.Generation()
		s.disk(op, done)
	}
}

// seekRemoved asks the peers for a segment's first record.
func (s *Service) seekRemoved(base ha.LogOffset) {
	found := false
	for _, addr := range s.peers.addresses() {
		s.read(addr, wire.ReadLogRequest{Offset: base, Bytes: 1}, func(a *answer) {
			if found || a == nil || len(a.records) == 0 || !s.usable() {
				return
			}
			own := s.describe(base)
			if end, _ := recovery.SharedEnd(&own, &a.ReadLogResponse, ha.LogOffset(s.o.MappedFileSizeCommitLog)); end > base {
				found = true
				s.recreate(base)
			}
		})
	}
}

func (s *Service) recreate(base ha.LogOffset) {
	s.disk(storage.Op{Lane: storage.LaneMeta, Kind: storage.OpRecreate, Gen: s.log.Generation(), Off: base}, func(r *storage.Result) {
		if r.Err != nil || r.Op.Gen != s.log.Generation() {
			return
		}
		s.removed.recreated = append(s.removed.recreated[max(0, len(s.removed.recreated)+1-maxHoles):], base)
		s.noteHole(&storage.DamageError{File: s.fileOf(base), Log: base, Reason: "the file was removed", Remedy: "it is copied from a replica"})
	})
}

// wasRemoved reports an offset in a segment that has been given a new file.
func (s *Service) wasRemoved(at ha.LogOffset) bool {
	return slices.Contains(s.removed.recreated, at-at%ha.LogOffset(s.o.MappedFileSizeCommitLog))
}
