package storage

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/identity"
	"lockstep/storage/internal/javapending"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/sysrecord"
	"lockstep/storage/internal/tables"
	"lockstep/storage/vfs"
)

// Do performs one operation. It blocks for as long as the disk takes. Operations of
// different lanes may run at once; those of one lane come one after the other, in the
// order they were issued.
func (s *Store) Do(res *Result) {
	if s.order != nil {
		s.order.begin(&res.Op)
	}
	s.do(res)
	if s.order != nil {
		s.order.end(res.Err)
	}
}

func (s *Store) do(res *Result) {
	op := &res.Op
	switch op.Kind {
	case OpAppend:
		if res.Err = s.append(op); res.Err == nil && op.Sync {
			res.Err = cmp.Or(s.log.Prefill(int64(op.Off)), s.syncLog(op))
		}
		res.Unlinked = s.log.Unlinked()
	case OpSync:
		res.Err = s.syncLog(op)
		res.Unlinked = s.log.Unlinked()
	case OpTruncate:
		if res.Err = s.truncate(res); res.Err == nil {
			res.Queues, res.Err = s.queues.Bounds(op.Confirm)
		}
	case OpPrepare:
		if res.Err = s.writable(); res.Err == nil {
			res.Err = s.log.Prepare(int64(op.Off))
			s.keepReserve()
		}
	case OpQueue:
		res.Err = s.dispatch(op)
	case OpCheckpoint:
		res.Err = s.checkpoint(res)
	case OpSave:
		res.Err = s.saveWithReserve(op.Name, op.Blob)
	case OpExpire:
		if res.Offset, res.Err = s.expireWithReserve(op); res.Err == nil {
			res.Queues, res.Err = s.queues.Bounds(op.Confirm)
		}
	case OpRead:
		res.Bytes, res.Err = s.puller.Reader.Span(int64(op.Off), min(op.Max, maxReadBytes))
	case OpPull:
		res.Bytes, res.Pull, res.Err = s.puller.Pull(op.Pull)
	case OpSeek:
		if op.Off != 0 {
			res.Offset, res.Err = s.puller.EndAt(op.Pull.Topic, op.Pull.Queue, int64(op.Off))
		} else {
			res.Offset, res.Err = s.puller.Seek(op.Pull.Topic, op.Pull.Queue, op.WallMillis)
		}
	case OpLoadMeta:
		res.Records, res.Err = sysrecord.LoadMeta(s.puller, op.Off)
	case OpEntries:
		res.Entries, res.Err = s.puller.Entries(op.Pull)
	case OpJavaPending:
		res.Entries, res.Err = javapending.List(s.fsys, s.puller, op.Off)
	case OpSuspect:
		res.Err = s.suspect(op.Name)
	case OpCleanStop:
		res.Err = s.cleanStop(op.Confirm)
	case OpReset:
		res.Err = s.reset(res)
	case OpUsage:
		res.Location = vfs.Locate(s.disk)
		if op.FindRemoved {
			res.Removed = s.log.CloseRemoved(int64(op.Off))
		}
		res.Unlinked = s.log.Unlinked()
		res.Usage, res.Err = s.fsys.Usage(storefs.DirCommitLog)
	case OpIndex:
		if res.Err = s.writable(); res.Err == nil {
			_, res.Err = s.keys.Advance(int64(op.Off), op.Max)
		}
		if res.Err == nil {
			res.Offset, res.Err = s.keys.Merge()
			res.More = s.keys.MergeDue()
		}
	case OpLookup:
		if s.writable() == nil {
			_, _ = s.keys.Advance(int64(op.Off), lookupIndexBytes) // the look-up searches what is left, and OpIndex reports the error
		}
		res.Bytes, res.Key, res.Offset, res.Err = s.keys.Lookup(op.Key, op.Off, op.Confirm)
		res.More = s.keys.MergeDue()
	case OpScrub:
		res.Err = s.scrub(res)
	case OpBoot:
		res.Err = s.raiseBoot(op.Max)
	default:
		res.Err = s.doRepair(res)
	}
}

// maxReadBytes limits one OpRead, in bytes.
const maxReadBytes = 32 << 20

// lookupIndexBytes is how much of the log an OpLookup indexes first, so that the next need not read it again.
const lookupIndexBytes = 1 << 20

// writable refuses changes to a store that is damaged, has failed, or has ended
// its life.
func (s *Store) writable() error {
	if s.readOnly != nil {
		return s.readOnly
	}
	if s.stopped.Load() {
		return fmt.Errorf("%w: the store was stopped cleanly", ErrInvalid)
	}
	return s.log.Usable()
}

func (s *Store) append(op *Op) error {
	if err := s.writable(); err != nil {
		return err
	}
	if op.Plain {
		if err := s.allowPlain(op); err != nil {
			return err
		}
	}
	return s.log.Append(int64(op.Off), op.Data)
}

// syncLog makes what is written durable, and the floor follow it if op asks for that.
func (s *Store) syncLog(op *Op) error {
	if err := s.log.Sync(); err != nil || !op.RaiseFloor {
		return err
	}
	if err := s.writable(); err != nil {
		return err
	}
	err := s.floor.Raise(storefs.LogOff(s.log.DurableEnd()))
	if errors.Is(err, ErrDiskFull) {
		return nil // the log is synced, and an append that fails must have written nothing; a checkpoint tries again
	}
	return s.failing(err)
}

// allowPlain lets records lack the property CRC up to the end of the segment that op ends
// in, durably before the first of them is written: recovery and reads take one without it
// for damage elsewhere.
func (s *Store) allowPlain(op *Op) error {
	end := int64(op.Off)
	for _, b := range op.Data {
		end += int64(len(b))
	}
	from := &s.puller.Reader.CRCFrom
	if old := from.Load(); old < 0 || end <= old {
		return nil
	}
	s.meta.Lock()
	defer s.meta.Unlock()
	s.owner.CRCFrom = commitlog.SegmentBefore(storefs.LogOff(end), s.o.Segment) + storefs.LogOff(s.o.Segment)
	if err := identity.SaveStoreFile(s.fsys, s.owner, s.o.owner()); err != nil {
		return s.failing(err)
	}
	from.Store(int64(s.owner.CRCFrom))
	return nil
}

// truncate cuts the log at op.Off, by rule P10. Cutting at the end does nothing.
func (s *Store) truncate(res *Result) (err error) {
	op := &res.Op
	if err := s.writable(); err != nil {
		return err
	}
	s.meta.Lock()
	defer s.meta.Unlock()
	lo, end, _ := s.log.Bounds()
	off := int64(op.Off)
	invariant.That(off <= end, "truncate at %d, the log ends at %d", off, end)
	if off < lo {
		return fmt.Errorf("%w: truncate at %d, the log begins at %d: the replica has to be rebuilt", ErrRange, off, lo)
	}
	s.noteCut(op)
	c := cutter{fsys: s.fsys, log: s.log, queues: s.queues, lower: s.lowerMarks}
	if off == end {
		if _, pending, err := readCut(s.fsys); err != nil || !pending {
			return err
		}
		return c.finish(off) // the first try ran out of space half-way
	}
	if res.Salvaged, err = s.salvage(op, max(off, int64(op.Dispatched)), "truncated to follow the master"); err != nil {
		return s.failing(err)
	}
	s.puller.VerifyAround(off, true)
	return c.cut(off)
}

// noteCut makes older operations stale. The caller holds meta.
func (s *Store) noteCut(op *Op) {
	s.cutMu.Lock()
	defer s.cutMu.Unlock()
	s.cutID, s.cutAt, s.syncing = op.ID, op.Off, nil
}

// lowerMarks is the cutter's view of the floor and of the list of queues. The
// caller holds meta, or is recovery.
func (s *Store) lowerMarks(off ha.LogOffset) error {
	if err := s.failing(s.floor.Lower(off, s.o.Segment)); err != nil {
		return err
	}
	return s.failing(consumequeue.LowerList(s.fsys, s.queues, off))
}

// dispatch appends queue entries. Entries above the end are those of an
// operation that a truncation overtook.
func (s *Store) dispatch(op *Op) error {
	if s.stopped.Load() {
		return s.writable()
	}
	_, end, _ := s.log.Bounds()
	s.cutMu.Lock()
	if op.ID < s.cutID {
		end = min(end, int64(s.cutAt))
	}
	s.cutMu.Unlock()
	return s.queues.Append(op.Entries, storefs.LogOff(end))
}

// expire removes old segments and the queue entries that point to them.
func (s *Store) expire(op *Op) (int64, error) {
	if err := s.writable(); err != nil {
		return 0, err
	}
	off, err := s.syncQueuesTo(op.Off)
	if err != nil {
		return 0, err
	}
	if err := s.beginBy(off / storefs.LogOff(s.o.Segment) * storefs.LogOff(s.o.Segment)); err != nil {
		return 0, err
	}
	s.puller.VerifyAround(int64(off)/s.o.Segment*s.o.Segment, false)
	s.meta.Lock() // no list may have the log's new beginning with the queues' old ones
	defer s.meta.Unlock()
	lo, err := s.log.Expire(int64(off))
	if err == nil {
		err = s.queues.Expire(storefs.LogOff(lo))
	}
	if err != nil {
		return lo, err
	}
	return lo, s.raiseList(lo)
}

// beginBy makes durable that the log may begin as late as off.
func (s *Store) beginBy(off ha.LogOffset) error {
	s.meta.Lock()
	defer s.meta.Unlock()
	return s.raiseBegin(off)
}

// raiseBegin is beginBy for who holds meta.
func (s *Store) raiseBegin(off ha.LogOffset) error {
	m := s.floor.Mark()
	if off <= m.Begin {
		return nil
	}
	m.Begin = off
	return s.failing(s.floor.Write(m))
}

// syncQueuesTo makes the queue units of records below off durable and returns
// up to where they are. Only the log can tell them again, so they come first
// when its beginning goes. A log that outlives QueueSync finds them synced.
func (s *Store) syncQueuesTo(off ha.LogOffset) (ha.LogOffset, error) {
	s.meta.Lock()
	defer s.meta.Unlock()
	filed, _ := s.queues.FiledTo()
	m := s.floor.Mark()
	if off = min(off, filed); off <= m.Dispatched {
		return off, nil
	}
	m.Dispatched = min(filed, storefs.LogOff(s.log.DurableEnd()))
	m.Anchor = s.anchor(m.Dispatched)
	return min(off, m.Dispatched), s.saveFloor(m, s.wall, true)
}

// failing makes the failure of a synced write sticky, except a full disk.
func (s *Store) failing(err error) error {
	if err == nil || errors.Is(err, ErrDiskFull) || errors.Is(err, ErrFailed) {
		return err
	}
	return s.log.Fail(err)
}

// checkpoint records the durable floor. Queues are synced only now and then: the
// mark keeps the offset up to which they were.
func (s *Store) checkpoint(res *Result) error {
	op := &res.Op
	if err := s.writable(); err != nil {
		return err
	}
	s.meta.Lock()
	defer s.meta.Unlock()
	if op.ID < s.cutID {
		return nil // issued before the cut: its offsets belong to the other history
	}
	durable := storefs.LogOff(s.log.DurableEnd())
	_, end, _ := s.log.Bounds()
	m := s.floor.Mark()
	m.Durable, m.Confirm = min(op.Off, durable), min(op.Confirm, storefs.LogOff(end))
	dispatched := min(op.Dispatched, storefs.LogOff(end))
	synced := false
	unwritten, err := s.queues.WriteHeld(queueSyncBatch)
	if err == nil && !unwritten {
		synced, err = s.advanceQueueSync(&m, dispatched, op.WallMillis)
	}
	if err != nil {
		return s.failing(err)
	}
	res.More = unwritten || s.syncing != nil
	return s.writeMarks(m, op.WallMillis, synced)
}

// anchor is the start of a record below off: of the last one that was filed, or
// of the segment before off.
func (s *Store) anchor(off ha.LogOffset) ha.LogOffset {
	if _, start := s.queues.FiledTo(); start >= 0 && start < off {
		return start
	}
	return commitlog.SegmentBefore(off, s.o.Segment)
}

// saveFloor makes a mark durable, after the queues when it raises what they
// cover, and brings the native checkpoint up to date. The caller holds meta, or
// is recovery.
func (s *Store) saveFloor(m checkpoint.Floor, wall int64, syncQueues bool) error {
	if syncQueues {
		if err := s.failing(s.syncQueues(m.Dispatched, wall)); err != nil {
			return err
		}
	}
	return s.writeMarks(m, wall, syncQueues)
}

// writeMarks writes the floor and the native checkpoint.
func (s *Store) writeMarks(m checkpoint.Floor, wall int64, queuesSynced bool) error {
	if err := s.failing(s.floor.Write(m)); err != nil {
		return err
	}
	s.wall = wall
	return s.failing(s.writeNative(m, queuesSynced))
}

// writeNative updates the native checkpoint in place, as Java does. A start needs it
// only if the floor is lost or older, so it is synced together with the queues and not each time.
func (s *Store) writeNative(m checkpoint.Floor, sync bool) error {
	if s.native == nil {
		f, err := s.fsys.Open(storefs.NameCheckpoint)
		if errors.Is(err, fs.ErrNotExist) {
			if f, err = s.fsys.Create(storefs.NameCheckpoint); err == nil {
				err = s.fsys.SyncDir(".")
			}
		}
		if err != nil {
			return fmt.Errorf("open %s: %w", storefs.NameCheckpoint, storefs.MapDisk(err))
		}
		s.native = f
	}
	c := checkpoint.Native{PhysicMillis: s.wall, LogicsMillis: s.logics, IndexMillis: s.logics, MasterFlushed: m.Durable, Confirm: m.Confirm}
	if _, err := s.native.WriteAt(c.Encode(s.nativeBlock[:]), 0); err != nil {
		return fmt.Errorf("write %s: %w", storefs.NameCheckpoint, storefs.MapDisk(err))
	}
	if sync {
		if err := s.native.Sync(); err != nil {
			return fmt.Errorf("sync %s: %w", storefs.NameCheckpoint, err)
		}
	}
	return nil
}

// save replaces a small file, or removes it where an empty blob says so.
func (s *Store) save(name string, blob []byte) error {
	if err := checkSaveName(name); err != nil {
		return err
	}
	s.meta.Lock()
	defer s.meta.Unlock()
	if s.stopped.Load() {
		return s.writable()
	}
	if len(blob) == 0 && removable(name) {
		return storefs.RemoveDurably(s.fsys, name)
	}
	if i := slices.Index(tables.Files[:], name); i >= 0 {
		return s.failing(s.tables.Save(s.fsys, i, blob))
	}
	if name == NameIdentity {
		if err := s.noteBrokerID(blob); err != nil {
			return err
		}
	}
	if name == NameEpochFile {
		if err := s.backUpEpochs(); err != nil {
			return err
		}
	}
	if err := vfs.WriteAtomic(s.fsys, name, blob); err != nil {
		return storefs.MapDisk(err)
	}
	return nil
}

// backUpEpochs keeps the present epoch file as its backup, unless it is damaged.
func (s *Store) backUpEpochs() error {
	old, err := vfs.ReadFile(s.fsys, NameEpochFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if _, damage := DecodeEpochFile(old); err == nil && damage == nil {
		err = vfs.WriteAtomic(s.fsys, storefs.NameEpochBackup, old)
	}
	if err != nil {
		return fmt.Errorf("back up %s: %w", NameEpochFile, storefs.MapDisk(err))
	}
	return nil
}

// raiseBoot makes the boot counter at least boot, durably (rule P18).
func (s *Store) raiseBoot(boot int) error {
	s.meta.Lock()
	defer s.meta.Unlock()
	if s.stopped.Load() {
		return s.writable()
	}
	if boot < 0 || int64(boot) > int64(^ha.Boot(0)) {
		return fmt.Errorf("%w: boot counter %d", ErrInvalid, boot)
	}
	if ha.Boot(boot) <= s.identity.Boot {
		return nil
	}
	if err := identity.SaveBoot(s.fsys, s.bootFile(ha.Boot(boot))); err != nil {
		return err
	}
	s.identity.Boot = ha.Boot(boot)
	return nil
}

// suspect leaves the suspect mark, or removes it when reason is empty: after a
// full verify. It works on a store that has failed, as far as the disk lets it.
func (s *Store) suspect(reason string) error {
	s.meta.Lock()
	defer s.meta.Unlock()
	if reason == "" {
		if err := s.writable(); err != nil {
			return err
		}
		return storefs.RemoveDurably(s.fsys, storefs.NameSuspect)
	}
	return markSuspect(s.fsys, reason)
}

// checkSaveName refuses names that OpSave must not write.
func checkSaveName(name string) error {
	switch name {
	case NameEpochFile, NameIdentity, NameIdentityTemp, NameHighestEpoch, NameReceivedAcks, NameBrokenClaim, NameDamage, NameClassicRole, NameRaftVote,
		NameRepairState, NameFork, NameSlaveHint, NameHints,
		NameTopicTable, NameGroupTable, NameOffsetTable:
		return nil
	}
	return fmt.Errorf("%w: save %.80q: not a file the store keeps", ErrInvalid, name)
}

// removable reports whether a nil blob removes the file.
func removable(name string) bool {
	return name == NameDamage || name == NameClassicRole || name == NameBrokenClaim || name == NameIdentityTemp || name == NameReceivedAcks ||
		name == NameSlaveHint
}
