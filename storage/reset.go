package storage

import (
	"errors"
	"fmt"

	"lockstep/internal/ha"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/identity"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/survey"
	"lockstep/storage/vfs"
)

// A reset throws a store's content away, so that the replica copies it from its
// master (rule P19). While its mark is there each start goes on removing; the
// new store id is durable before the first byte is gone, so that nobody takes
// the emptied store for the old one (rule P1).

// nameReset is the mark of a reset under way.
const nameReset = storefs.DirLockstep + "/reset"

// reset empties the store; the log then begins at op.Off. With a reason it gets
// a new id and a broken claim, and takes no more operations in this life.
// Without one it only moves an empty log to where the master's begins.
func (s *Store) reset(res *Result) (err error) {
	op := &res.Op
	if err := s.log.Usable(); err != nil {
		return err
	}
	s.meta.Lock()
	defer s.meta.Unlock()
	if s.stopped.Load() {
		return s.writable()
	}
	off := int64(op.Off)
	if off%s.o.Segment != 0 || off < 0 {
		return fmt.Errorf("%w: reset to %d: not a multiple of the segment size %d", ErrInvalid, off, s.o.Segment)
	}
	s.noteCut(op)
	if op.Name == "" {
		return s.move(off, int64(op.Max))
	}
	lo, _, _ := s.log.Bounds()
	if res.Salvaged, err = s.salvage(op, max(lo, int64(s.floor.Mark().Confirm)), op.Name); err != nil {
		return s.failing(err)
	}
	blob := sidefile.Encode("reset", sidefile.FieldInt("offset", off), sidefile.Field("reason", op.Name))
	if err := vfs.WriteAtomic(s.fsys, nameReset, blob); err != nil {
		return fmt.Errorf("write %s: %w", nameReset, storefs.MapDisk(err))
	}
	if err := s.failing(finishReset(s.fsys, s.o, off, op.Name)); err != nil {
		return err
	}
	s.stopped.Store(true)
	return nil
}

// move lets an empty log begin at off. gap bytes in front of that count as missing.
func (s *Store) move(off, gap int64) error {
	if lo, end, _ := s.log.Bounds(); lo != end {
		return fmt.Errorf("%w: reset to %d without a reason: the log holds [%d, %d)", ErrInvalid, off, lo, end)
	}
	if err := s.queues.DropAll(); err != nil {
		return err
	}
	if err := s.raiseBegin(storefs.LogOff(off - gap)); err != nil {
		return err
	}
	if err := s.log.Rebase(off); err != nil {
		return err
	}
	return s.log.Prepare(off)
}

// readReset returns the target and reason of a reset under way.
func readReset(fsys vfs.FS) (off int64, reason string, found bool, err error) {
	s, found, err := sidefile.Read(fsys, nameReset, "reset")
	if err == nil && found {
		off, err = s.Number("offset")
	}
	if err != nil {
		return 0, "", true, storefs.Damaged(nameReset, err.Error(), "move the store directory away and start empty")
	}
	return off, s.Get("reason"), found, nil
}

// finishReset does what follows the mark; it may be repeated.
func finishReset(fsys vfs.FS, o Options, off int64, reason string) error {
	from := ha.LogOffset(-1)
	if o.RequirePropCRC {
		from = storefs.LogOff(off)
	}
	if _, err := identity.CreateStore(fsys, o.owner(), from); err != nil {
		return err
	}
	blob := sidefile.Encode("claim", sidefile.Field("reason", survey.Rebuilding+reason))
	if err := vfs.WriteAtomic(fsys, NameBrokenClaim, blob); err != nil {
		return fmt.Errorf("write %s: %w", NameBrokenClaim, storefs.MapDisk(err))
	}
	if err := errors.Join(storefs.RemoveTree(fsys, storefs.DirCommitLog, 0), storefs.RemoveTree(fsys, storefs.DirConsumeQueue, 2)); err != nil {
		return err
	}
	for _, name := range []string{storefs.NameFloor, storefs.NameCut, consumequeue.NameQueues, storefs.NameSuspect, storefs.NameClean, NameEpochFile, storefs.NameEpochBackup, NameReceivedAcks} {
		if err := storefs.RemoveDurably(fsys, name); err != nil {
			return err
		}
	}
	log := commitlog.New(fsys, o.Segment, 0)
	if err := errors.Join(log.Prepare(off), log.Close()); err != nil {
		return err
	}
	return storefs.RemoveDurably(fsys, nameReset)
}
