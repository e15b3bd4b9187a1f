package commitlog

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"lockstep/internal/ha"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// segment is one commit log file. Its fields are guarded by the log's lock; the
// file itself may be used beside it while a reference is held.
type segment struct {
	base  int64
	file  vfs.File // nil while closed; open while dirty or referenced
	refs  int
	dead  bool // removed: the last reference closes the file
	dirty bool // written since the last sync started
	short bool // its file ends early; only offline, and while recovery runs or waits
	// counted says that the open file had a link when it was opened. Some file systems report 0 for every file.
	counted bool
}

// SegmentFile names the segment that begins at base.
func (l *Log) SegmentFile(base int64) string { return storefs.SegmentName(storefs.DirCommitLog, base) }

// acquire returns the segment that holds off with one more reference, nil when
// there is none.
func (l *Log) acquire(off int64) (*segment, error) {
	return storefs.WithFiles(l.fsys, func(fsys vfs.FS) (*segment, error) { return l.tryAcquire(fsys, off) })
}

func (l *Log) tryAcquire(fsys vfs.FS, off int64) (*segment, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.find(off)
	if s == nil {
		return nil, nil
	}
	if s.file == nil {
		f, err := fsys.Open(l.SegmentFile(s.base))
		if errors.Is(err, fs.ErrNotExist) {
			return nil, &RemovedError{storefs.LogOff(s.base), l.SegmentFile(s.base)}
		}
		if err != nil {
			return nil, fmt.Errorf("open %s: %w", l.SegmentFile(s.base), err)
		}
		if err := l.opened(s, f); err != nil {
			return nil, err
		}
	}
	s.refs++
	return s, nil
}

// release gives a reference back.
func (l *Log) release(s *segment) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	s.refs--
	return s.closeIfUnused()
}

func (s *segment) closeIfUnused() error {
	if !s.dead || s.refs > 0 || s.file == nil {
		return nil
	}
	f := s.file
	s.file = nil
	return f.Close()
}

// find returns the segment of off. The caller holds the lock.
func (l *Log) find(off int64) *segment {
	if len(l.segs) == 0 || off < l.segs[0].base {
		return nil
	}
	if i := (off - l.segs[0].base) / l.size; i < int64(len(l.segs)) {
		return l.segs[i]
	}
	return nil
}

// Prepare makes the segment that starts at base exist, whole and durable by
// name, before any byte in it is acknowledged (rule P5d). It does nothing when
// the segment is there.
func (l *Log) Prepare(base int64) error {
	if err := l.Usable(); err != nil {
		return err
	}
	l.mu.Lock()
	begins := len(l.segs) == 0
	l.mu.Unlock()
	if begins { // a log without any segment begins with this one
		if err := l.Rebase(base); err != nil {
			return err
		}
	}
	l.mu.Lock()
	have := l.find(base) != nil
	next := base
	if n := len(l.segs); n > 0 {
		next = l.segs[n-1].base + l.size
	}
	l.mu.Unlock()
	if have {
		return nil
	}
	if base%l.size != 0 || base != next {
		return fmt.Errorf("%w: segment at %d: the next one starts at %d and segments have %d bytes", storefs.ErrInvalid, base, next, l.size)
	}
	f, err := l.create(base)
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.add(base, f)
}

// add appends a segment whose file is open. The caller holds the lock, or is recovery.
func (l *Log) add(base int64, f vfs.File) error {
	s := &segment{base: base}
	l.segs = append(l.segs, s)
	return l.opened(s, f)
}

// EachFile calls do on the segments that end above off, one at a time. Only recovery
// may call it.
func (l *Log) EachFile(off int64, do func(vfs.File) error) error {
	for _, s := range l.segs {
		if s.base+l.size <= off {
			continue
		}
		if _, err := l.acquire(s.base); err != nil {
			return err
		}
		if err := errors.Join(do(s.file), l.release(s)); err != nil {
			return fmt.Errorf("%s: %w", l.SegmentFile(s.base), err)
		}
	}
	return nil
}

// create makes one segment file of full size. On failure nothing is left of it.
func (l *Log) create(base int64) (vfs.File, error) {
	name := l.SegmentFile(base)
	f, err := l.fsys.Create(name)
	if errors.Is(err, fs.ErrNotExist) {
		if err = l.recreateFolder(); err == nil {
			f, err = l.fsys.Create(name)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("create %s: %w", name, storefs.MapDisk(err))
	}
	if err = f.Allocate(l.size); err == nil {
		if err = f.Sync(); err == nil {
			err = l.fsys.SyncDir(storefs.DirCommitLog)
		}
	}
	if err != nil {
		// A half-made segment would look like a torn one at the next start, and would
		// keep the space that is short.
		err = errors.Join(err, f.Close(), l.fsys.Remove(name))
		return nil, fmt.Errorf("allocate %s: %w", name, storefs.MapDisk(err))
	}
	return f, nil
}

// absent is the error for an offset that no segment holds: retention has taken it
// since the caller looked, or its file is missing.
func (l *Log) absent(off int64) error {
	if lo, _, _ := l.Bounds(); off < lo {
		return fmt.Errorf("%w: log offset %d has expired, the log begins at %d", storefs.ErrRange, off, lo)
	}
	return l.Missing(off - off%l.size)
}

// Missing is the error for a segment that should be there.
func (l *Log) Missing(base int64) error {
	return fmt.Errorf("%w: %s: restore this file, or move the store directory away so that the broker rebuilds from its master",
		storefs.ErrMissingSegment, l.SegmentFile(base))
}

// DamageAt describes bad bytes at a log offset.
func (l *Log) DamageAt(off int64, reason string) *storefs.DamageError {
	base := off - off%l.size
	return &storefs.DamageError{
		File: l.SegmentFile(base), Offset: off - base, Log: storefs.LogOff(off), Reason: reason,
		Remedy: "a running broker copies the record from a replica that holds it; nothing was deleted",
	}
}

// CloseIdle closes every file that trim may close.
func (l *Log) CloseIdle() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.trim(0)
}

// DropSegmentsAbove removes the segment files that start above off. Removals of
// an interrupted cut may have become durable in any order, so it goes by the
// directory and not by a contiguous list.
func DropSegmentsAbove(fsys vfs.FS, off int64) error {
	names, err := storefs.ListDir(fsys, storefs.DirCommitLog)
	if err != nil {
		return err
	}
	for _, name := range names {
		if base, ok := storefs.ParseSegmentName(name); ok && base > off {
			if err := fsys.Remove(storefs.DirCommitLog + "/" + name); err != nil {
				return fmt.Errorf("remove %s/%s: %w", storefs.DirCommitLog, name, err)
			}
		}
	}
	if err := fsys.SyncDir(storefs.DirCommitLog); err != nil {
		return fmt.Errorf("sync %s: %w", storefs.DirCommitLog, err)
	}
	return nil
}

// trim closes idle segments, first opened first, until at most keep are open. One with
// unsynced writes stays open, so that its sync sees their errors. So does one that could not be
// opened again: a removed file, and one that takes writes and might be removed. The caller holds mu.
func (l *Log) trim(keep int) (err error) {
	excess, open := len(l.open)-keep, l.open[:0]
	for _, s := range l.open {
		idle := s.refs == 0 && !s.dirty
		switch {
		case s.file == nil:
			excess--
		case excess > 0 && idle && !l.takesWrites(s) && !s.lostLinks():
			err = errors.Join(err, s.file.Close())
			s.file = nil
			excess--
		default:
			open = append(open, s)
		}
	}
	l.open = open
	return err
}

// takesWrites reports one of the last two segments, the second of which may be prepared. The caller holds mu.
func (l *Log) takesWrites(s *segment) bool {
	return slices.Contains(l.segs[max(len(l.segs)-2, 0):], s)
}

// opened gives a segment its open file, within the budget. The caller holds mu.
func (l *Log) opened(s *segment, f vfs.File) error {
	err := l.trim(l.maxOpen - 1)
	s.file, l.open = f, append(l.open, s)
	s.counted = !hasNoLinks(f)
	return err
}

// SegmentBefore is the start of the segment that holds the byte before off.
func SegmentBefore(off ha.LogOffset, segment int64) ha.LogOffset {
	return storefs.LogOff(max(int64(off)-1, 0) / segment * segment)
}

// Deallocate turns up to n bytes at the end of the last segment into a hole, none of
// them below end. all reports that no more can be freed. A later write into the hole
// may fail with ErrDiskFull, after which it can be repeated.
func (l *Log) Deallocate(end, n int64) (all bool, err error) {
	base := int64(-1)
	l.mu.Lock()
	if len(l.segs) > 0 {
		base = l.segs[len(l.segs)-1].base
	}
	l.mu.Unlock()
	seg, err := l.acquire(base)
	if seg == nil {
		return true, err
	}
	used := min(max(end-base, 0), l.size)
	if used > 0 {
		used = min(used+record.BlankHeader, l.size) // a file that ends with its last record counts as cut short
	}
	keep := max(used, l.size-n)
	if err = errors.Join(seg.file.Truncate(keep), seg.file.Truncate(l.size), seg.file.Sync()); err != nil {
		err = l.Fail(fmt.Errorf("free the unused end of %s: %w", l.SegmentFile(base), err))
	}
	return keep == used, errors.Join(err, l.release(seg))
}

// DropCache makes the next read of [from, to), which lies in one segment, reach the device.
func (l *Log) DropCache(from, to int64) error {
	seg, _ := l.acquire(from) // the read reports a segment that cannot be opened
	if seg == nil {
		return nil
	}
	start := (from - seg.base) / vfs.PageSize * vfs.PageSize // only whole pages are dropped
	return errors.Join(seg.file.DropCache(start, to-seg.base-start+vfs.PageSize), l.release(seg))
}
