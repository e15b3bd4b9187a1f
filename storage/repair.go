package storage

import (
	"errors"
	"fmt"
	"hash/crc32"
	"strings"

	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/salvage"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// ForkError says that two logs hold valid but different records.
type ForkError = commitlog.ForkError

// RemovedError says that a segment's file has gone while the store was open.
type RemovedError = commitlog.RemovedError

// SkippedTag is the tag hash in the queue entry of a record that an operator has skipped.
const SkippedTag = record.SkippedTag

// MaxCopyBytes bounds the range of an OpCopy or OpVerify.
const MaxCopyBytes = 2 << 20

// LogDamage returns the damaged record of the commit log that made an operation fail, or nil.
func LogDamage(err error) *DamageError {
	if d, ok := errors.AsType[*DamageError](err); ok && strings.HasPrefix(d.File, storefs.DirCommitLog+"/") {
		return d
	}
	return nil
}

// Digest is a checksum of consecutive records. Padding does not count.
type Digest uint32

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func (d Digest) add(r *Record) Digest { return Digest(crc32.Update(uint32(d), castagnoli, r.Raw)) }

// doRepair performs the operations of repairs.
func (s *Store) doRepair(res *Result) (err error) {
	switch op := &res.Op; op.Kind {
	case OpCopy, OpVerify:
		err = s.copyRecords(res)
	case OpRepair:
		err = s.repair(res)
	case OpSkip:
		err = s.skip(res)
	case OpRecreate:
		err = s.recreate(op)
	case OpDropGap:
		err = s.dropGap()
	case OpReopen:
		res.Recovered, err = s.reopen(Reopen(op.Name))
	default:
		err = fmt.Errorf("%w: operation kind %d is not a store's", ErrInvalid, op.Kind)
	}
	return err
}

// copyRecords performs an OpCopy or OpVerify.
func (s *Store) copyRecords(res *Result) error {
	op, reader := &res.Op, s.puller.Reader
	if op.Salvaged {
		res.Bytes = salvage.RecordsAt(s.fsys, op.Off, min(op.Max, MaxCopyBytes))
		return nil
	}
	from := int64(op.Off)
	var err error
	if op.Kind == OpCopy && op.Dispatched > op.Off {
		res.Bytes, err = reader.FirstIntact(from, int64(op.Dispatched))
		return err
	}
	res.Bytes, err = reader.Copy(from, from+int64(min(op.Max, MaxCopyBytes)))
	if op.Kind == OpCopy {
		return err
	}
	if len(res.Bytes) == 0 && commitlog.Unreadable(err) {
		return reader.Diagnose(from)
	}
	records := res.Bytes
	if last := from + int64(len(records)); last%s.o.Segment == 0 {
		records = withoutBlank(records)
	}
	res.Digest = Digest(0).add(&Record{Raw: records})
	return err
}

// withoutBlank drops the padding from the end of verified records.
func withoutBlank(records []byte) []byte {
	for rest := records; len(rest) > 0; rest = rest[record.SizeOf(rest):] {
		if record.IsBlank(rest) {
			return records[:len(records)-len(rest)]
		}
	}
	return records
}

// repair performs an OpRepair.
func (s *Store) repair(res *Result) error {
	op := &res.Op
	s.meta.Lock()
	defer s.meta.Unlock()
	end, err := s.repairable(op)
	if err != nil {
		return err
	}
	if s.stoppedAt != nil && s.stoppedAt.Stale {
		return s.proveEpochs(op)
	}
	copied := op.Blob
	if op.Salvaged {
		copied = salvage.Proven(s.puller.Reader, copied, op.Off, storefs.LogOff(end))
		if len(copied) == 0 {
			return fmt.Errorf("%w: nothing shows that the salvaged record is the damaged one at %d", ErrInvalid, op.Off)
		}
	}
	end = min(end, int64(op.Dispatched))
	records, next, err := s.puller.Reader.Repair(int64(op.Off), copied, end, false)
	if op.WholePages && errors.Is(err, vfs.ErrIO) && s.log.Usable() == nil {
		records, next, err = s.repairWholePages(int64(op.Off), copied, end)
	}
	res.Offset = int64(records)
	if records > 0 && (s.stoppedAt == nil || next < int64(s.stoppedAt.Synced)) {
		_, behind := s.puller.Reader.Copy(next, next+1)
		res.Damage = LogDamage(behind)
	}
	if records > 0 && s.stoppedAt == nil {
		readable, _ := s.puller.Reader.Walk(int64(op.Off), next, commitlog.WindowBytes, func(*Found, int64) bool { return true }) // it ends at damage
		res.Readable = storefs.LogOff(min(readable, next))
	}
	return err
}

// repairWholePages writes a copy that ends inside an unreadable page, and clears the rest of that page. Behind the
// floor, the zeros will pass for the end of the log, and a crashed run may have acknowledged what lay there.
func (s *Store) repairWholePages(from int64, copied []byte, end int64) (records int, next int64, err error) {
	last := min(from+int64(len(copied)), end) - 1
	pageEnd := last - last%vfs.PageSize + vfs.PageSize
	if h := s.stoppedAt; h != nil && !h.sealed && pageEnd > int64(h.Synced) {
		if err := saveClaim(s.fsys, fmt.Sprintf("no replica has supplied all of the unreadable page at %d", pageEnd-vfs.PageSize)); err != nil {
			return 0, 0, err
		}
	}
	return s.puller.Reader.Repair(from, copied, end, true)
}

// recreate performs an OpRecreate.
func (s *Store) recreate(op *Op) error {
	s.meta.Lock()
	defer s.meta.Unlock()
	if _, err := s.repairable(op); err != nil {
		return err
	}
	return s.log.Recreate(int64(op.Off))
}

// repairable returns where the log ends, unless op may not change it. The caller holds meta.
func (s *Store) repairable(op *Op) (end int64, err error) {
	switch {
	case op.ID < s.cutID:
		return 0, ErrStale
	case s.stoppedAt != nil:
		return int64(s.stoppedAt.End), s.log.Usable()
	}
	return s.log.EndOffset(), s.writable()
}
