package repair

import (
	"errors"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/recovery"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// stoppedRecovery is a recovery that waits at a damaged record (R3). Until it ends the broker
// takes no role, and only serves and takes copies.
type stoppedRecovery struct {
	storage.Recovered
	hole      *hole
	since     node.Time // 0 before the first Settle
	givenUp   bool      // an operator does without the oldest segment, or without what a stale log lacks
	passing   bool      // it has been tried with storage.ReopenPassing
	reopening bool
	reopen    storage.Reopen
	issued    bool
}

// start opens the other parts.
func (s *Service) start(r storage.Recovered) error {
	if err := s.parts.Open(r); err != nil {
		return err
	}
	s.unsaved = s.unsaved || s.shown != recovery.Position{}
	s.shown = recovery.Position{}
	for _, e := range r.Passed {
		s.noteHole(&storage.DamageError{File: s.fileOf(e.Log), Offset: int64(e.Log) % s.o.MappedFileSizeCommitLog, Log: e.Log,
			Reason: "a message of " + e.Topic + " cannot be read", Remedy: "it is copied from a replica as soon as one has it"})
	}
	return nil
}

// recovered goes on with an open store, or begins the repair of the record at which r has stopped.
func (s *Service) recovered(r storage.Recovered) error {
	for _, what := range r.SetAside {
		s.env.Emit(event.Event{Kind: event.DamageRepaired, Count: 1, Text: what})
	}
	before := s.stopped
	if r.Hole == nil {
		s.stopped = nil
		s.dropHoles(func(*hole) bool { return true })
		if err := s.begin(r); err != nil {
			s.stopped = before
			return err
		}
		s.noteSalvaged(r.Salvaged)
		return nil
	}
	s.check = nil
	s.dropHoles(func(h *hole) bool { return h.at != r.Hole.Damage.Log })
	s.stopped = &stoppedRecovery{Recovered: r, hole: s.noteHole(r.Hole.Damage)}
	if s.noteSalvaged(r.Salvaged); before != nil {
		s.stopped.passing = before.reopen.Passes()
		if before.hole == s.stopped.hole {
			s.stopped.since = before.since
		} else if before.hole.at == s.stopped.hole.at { // the copy did not help: do not spin
			s.stopped.hole.next = s.env.Now.Mono.Add(firstRetry)
			s.stopped.since = before.since
		}
	}
	return nil
}

// holeEvidence gathers what is known of the place at which recovery has stopped.
func (s *Service) holeEvidence() *recovery.Evidence {
	r := s.stopped
	e := &recovery.Evidence{Stage: recovery.AtHole, Mode: s.o.Mode, Unelected: s.leadsUnelected(), Own: s.own(), Waited: s.waitedSince(r.since), GivenUp: r.givenUp,
		Segment: s.segment(r.Hole.StoredMillis, r.Hole.Usage)}
	e.Repair = recovery.Repair{
		AskedAll: r.hole.failed,
		Filled:   r.hole.closed,
		Spreads:  slices.ContainsFunc(s.holes, func(next *hole) bool { return !next.failed }),
		Passed:   r.passing,
	}
	for _, addr := range s.peers.addresses() {
		e.Peers = append(e.Peers, recovery.Peer{Addr: addr, Registered: addr == s.peers.master, Verdict: r.hole.verdicts[addr]})
	}
	return e
}

// waitedSince is the time since an instant, which is 0 before the first Settle.
func (s *Service) waitedSince(since node.Time) time.Duration {
	if since == 0 {
		return 0
	}
	return s.env.Now.Mono.Sub(since)
}

// segment describes a missing segment. storedBehind is the store time of the record behind it.
func (s *Service) segment(storedBehind int64, disk vfs.Usage) recovery.Segment {
	return recovery.Segment{Expired: s.isOld(storedBehind), Room: recovery.RoomOn(disk, s.o)}
}

// isOld reports whether retention may remove the segment in front of a record with this store time.
func (s *Service) isOld(storedMillis int64) bool {
	return s.env.Now.Wall-storedMillis >= s.o.FileReservedTime.Milliseconds()
}

func (s *Service) recoveryDeadline() node.Time {
	if r := s.stopped; r != nil && !r.reopening {
		if plan := recovery.Decide(s.holeEvidence()); plan.Deadline > 0 {
			return r.since.Add(plan.Deadline)
		}
	}
	return node.Never
}

// settleRecovery carries out the plan for the hole, once no other operation is under way.
func (s *Service) settleRecovery() {
	r := s.stopped
	if r == nil || r.issued {
		return
	}
	if r.since == 0 {
		r.since = max(s.env.Now.Mono, 1)
	}
	plan := recovery.Decide(s.holeEvidence())
	r.reopening = r.reopening || plan.Action != recovery.Wait
	if !r.reopening || len(s.ops) > 0 {
		return
	}
	r.reopen, r.issued = r.reopenFor(plan.Action), true
	s.disk(storage.Op{Lane: storage.LaneMeta, Kind: storage.OpReopen, Name: string(r.reopen)}, func(res *storage.Result) {
		if res.Err == nil && plan.Action == recovery.Expire {
			s.env.Emit(event.Event{Kind: event.Expired, Off: res.Recovered.Min, Text: "with a damaged record that other replicas have expired"})
		} else if res.Err == nil && plan.Action == recovery.Drop {
			s.env.Emit(event.Event{Kind: event.Expired, Off: r.Min + ha.LogOffset(s.o.MappedFileSizeCommitLog), Text: r.Hole.Damage.File + " is missing, and is not fetched again"})
		}
		s.reopened(res)
	})
}

// reopenFor is the store's part of an action. A plan that has turned into a wait while the disk
// operations drained only recovers again.
func (r *stoppedRecovery) reopenFor(action recovery.Action) storage.Reopen {
	switch {
	case action == recovery.Cut:
		return storage.ReopenCutting
	case action == recovery.Clear:
		return storage.ReopenClearing
	case action == recovery.Expire:
		return storage.ReopenExpiring
	case action == recovery.LeaveGap:
		return storage.ReopenWithGap
	case action == recovery.Drop:
		return storage.ReopenDropping
	case action == recovery.Pass, r.passing:
		return storage.ReopenPassing
	}
	return storage.ReopenStrict
}

// reopened takes the result of an OpReopen.
func (s *Service) reopened(res *storage.Result) {
	if res.Err == nil {
		res.Err = s.recovered(*res.Recovered)
	}
	if res.Err != nil {
		s.quit(res)
	}
}

// diskFailed takes the broker out: its device fails writes.
func (s *Service) diskFailed(r *storage.Result) {
	if s.unstarted() == nil {
		s.store.DiskFailed(r)
		return
	}
	reason := r.Err.Error()
	if s.stopped != nil {
		s.stopped.reopening, s.stopped.issued = true, true
	} else {
		s.check.busy, s.check.closing = true, true
	}
	s.disk(storage.Op{Lane: storage.LaneMeta, Kind: storage.OpSuspect, Name: reason}, func(*storage.Result) {
		s.exit = &node.Exit{Code: node.ExitSuspect, Reason: "store suspect: " + reason}
	})
}

// quit ends a broker that has not started because a disk operation has failed.
func (s *Service) quit(r *storage.Result) {
	switch {
	case errors.Is(r.Err, storage.ErrFailed):
		s.diskFailed(r)
	case errors.Is(r.Err, storage.ErrDiskFull):
		s.exit = &node.Exit{Code: node.ExitFailed, Reason: r.Err.Error()}
	default:
		s.exit = &node.Exit{Code: node.ExitRefused, Reason: r.Err.Error()}
	}
}
