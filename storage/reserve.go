package storage

import (
	"errors"

	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// Starting, changing role and deleting old segments all write small files first. On a
// full disk they take the space from the reserve file. A start and a deletion can also
// take it from the allocated but unwritten end of the last segment.

// nameReserve is a file of zeros that only holds space.
const nameReserve = storefs.DirLockstep + "/reserve"

// ReserveBytes is the space kept for small files by a store with the given segment
// size: a quarter of a segment, from 64 KiB to 4 MiB.
func ReserveBytes(segment int64) int64 { return min(max(segment/4, 64<<10), 4<<20) }

// lacks reports whether the disk is known to have less than so many bytes free.
func lacks(fsys vfs.FS, bytes int64) bool {
	u, err := fsys.Usage(".")
	return err == nil && u.Total > 0 && u.Free < bytes
}

// keepReserve creates the reserve file when the disk has room to spare. The store works
// without it, so a failure is left to the next call.
func (s *Store) keepReserve() {
	size := ReserveBytes(s.o.Segment)
	if !s.o.KeepReserve || lacks(s.fsys, 3*size) {
		return
	}
	if info, err := s.fsys.Stat(nameReserve); err == nil && info.Size() == size {
		return
	}
	if f, err := s.fsys.Create(nameReserve); err == nil {
		_ = errors.Join(f.Allocate(size), f.Close())
	}
}

// spendReserve frees the reserve file's space. It syncs, because a journaling file
// system reuses blocks only after their release is committed.
func (s *Store) spendReserve() error { return storefs.RemoveDurably(s.fsys, nameReserve) }

// makeRoom frees space for the small files and one page of each queue, as far as it
// can. The log holds nothing at or above end, and nobody appends meanwhile.
func (s *Store) makeRoom(end int64) error {
	want := ReserveBytes(s.o.Segment)/2 + int64(len(s.queues.Snapshot()))*vfs.PageSize
	if !lacks(s.fsys, want) {
		return nil
	}
	if err := s.spendReserve(); err != nil {
		return err
	}
	// An earlier call may have freed the last bytes already, so reach further each time.
	for n := want; lacks(s.fsys, want); n *= 2 {
		if all, err := s.log.Deallocate(end, n); all || err != nil {
			return err
		}
	}
	return nil
}

// expireWithReserve is expire that also works on a full disk.
func (s *Store) expireWithReserve(op *Op) (int64, error) {
	lo, err := s.expire(op)
	if errors.Is(err, ErrDiskFull) && op.Lane == LaneLog { // makeRoom needs a log that stands still
		_, end, _ := s.log.Bounds()
		if err = s.makeRoom(end); err == nil {
			lo, err = s.expire(op)
		}
	}
	if err == nil {
		s.keepReserve()
	}
	return lo, err
}

// saveWithReserve is save that spends the reserve on the files that a role change waits for.
func (s *Store) saveWithReserve(name string, blob []byte) error {
	err := s.save(name, blob)
	blocksRole := name == NameHighestEpoch || name == NameEpochFile || name == NameReceivedAcks
	if errors.Is(err, ErrDiskFull) && s.o.KeepReserve && blocksRole {
		if err = s.spendReserve(); err == nil {
			err = s.save(name, blob)
		}
	}
	return err
}
