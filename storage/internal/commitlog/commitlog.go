// Package commitlog owns the segment files. It writes, syncs, cuts and expires them, reads
// verified records, and finds the end of the log after a crash.
package commitlog

import (
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"sync/atomic"

	"lockstep/internal/invariant"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// Log is the log as files. One lane writes, one syncs, many read; they
// meet in the positions and the list of segments, which mu guards. mu is never
// held during a write, a sync or a read.
type Log struct {
	fsys    vfs.FS
	size    int64 // bytes a segment
	maxOpen int   // segments held open

	prefilled int64 // see prefill; only the writing lane uses it

	// syncing keeps a repair's sync apart from the lane's: a failure is reported to only one of them.
	syncing sync.Mutex

	mu      sync.Mutex
	segs    []*segment // ascending and adjacent
	open    []*segment // those with an open file, in order of opening
	min     int64      // first byte held
	end     int64      // after the last byte written
	durable int64      // everything below was synced in this life or before
	failed  error      // sticky: the device failed a write or a sync
	// unlinked is sticky: see Unlinked.
	unlinked bool

	// cuts counts truncations, and so tells a read that was overtaken. It changes under mu.
	cuts atomic.Uint64
}

// New returns a log without segments, which holds at most maxOpen idle files open.
func New(fsys vfs.FS, segment int64, maxOpen int) *Log {
	return &Log{fsys: fsys, size: segment, maxOpen: maxOpen}
}

// SegmentSize is the size of a segment in bytes.
func (l *Log) SegmentSize() int64 { return l.size }

// MinOffset is the first byte held.
func (l *Log) MinOffset() int64 {
	lo, _, _ := l.Bounds()
	return lo
}

// EndOffset is where the log ends. Until EndAt, that is where its files end.
func (l *Log) EndOffset() int64 {
	_, end, _ := l.Bounds()
	return end
}

// Bounds returns the range of bytes held and the number of cuts.
func (l *Log) Bounds() (lo, end int64, cuts uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.min, l.end, l.cuts.Load()
}

// Usable returns the sticky failure, wrapped, or nil.
func (l *Log) Usable() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.failed
}

// Fail makes a device failure sticky: after it nothing is known about dirty
// pages, so no later sync may report success (DESIGN 4, R-51).
func (l *Log) Fail(err error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failed == nil {
		advice := "restart the broker after checking the disk"
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, storefs.ErrMissingSegment) { // a restart may close the last copy
			advice = "files were removed, so run lockstep admin doctor before you stop any broker"
		}
		l.failed = fmt.Errorf("%w: %s: %w", storefs.ErrFailed, advice, err)
	}
	return l.failed
}

// Append writes the pieces one behind the other at off, which must be the end
// of the log; an empty log takes any segment boundary. Nothing is synced. After
// an error the end has not moved, and after ErrDiskFull the same call may be
// made again.
func (l *Log) Append(off int64, data [][]byte) error {
	if lo, end, _ := l.Bounds(); off != end {
		invariant.That(lo == end && off%l.size == 0, "append at %d to a log that ends at %d", off, end)
		if err := l.Rebase(off); err != nil {
			return err
		}
	}
	for _, p := range data {
		for len(p) > 0 {
			n := min(int64(len(p)), l.size-off%l.size)
			if err := l.writeIn(off, p[:n]); err != nil {
				return err
			}
			if off%l.size == 0 {
				l.checkName(off - l.size)
			}
			off, p = off+n, p[n:]
		}
	}
	l.mu.Lock()
	l.end = off
	l.mu.Unlock()
	return nil
}

// Rebase moves an empty log to another segment boundary: a new replica starts
// where its master's log does.
func (l *Log) Rebase(off int64) error {
	l.mu.Lock()
	if l.min != l.end || off == l.end || off%l.size != 0 {
		l.mu.Unlock()
		return nil
	}
	drop := l.segs
	l.segs, l.min, l.end, l.durable = nil, off, off, off
	l.mu.Unlock()
	// Newest first and one by one: no crash leaves a gap between files.
	for i := len(drop) - 1; i >= 0; i-- {
		if err := l.unlink(drop[i]); err != nil {
			return err
		}
		if err := l.fsys.SyncDir(storefs.DirCommitLog); err != nil {
			return l.Fail(fmt.Errorf("sync %s: %w", storefs.DirCommitLog, err))
		}
	}
	return nil
}

// writeIn writes bytes that lie in one segment, making the segment when nobody
// prepared it.
func (l *Log) writeIn(off int64, p []byte) error {
	base := off - off%l.size
	seg, err := l.acquire(off)
	if err == nil && seg == nil {
		if err = l.Prepare(base); err == nil {
			seg, err = l.acquire(off)
		}
	}
	if err != nil {
		return err
	}
	_, err = seg.file.WriteAt(p, off-base)
	l.mu.Lock()
	seg.dirty = true // after the write: a sync covers writes that have returned (P11)
	seg.refs--
	l.mu.Unlock()
	if err == nil {
		return nil
	}
	err = storefs.MapDisk(fmt.Errorf("write %s at byte %d: %w", l.SegmentFile(base), off-base, err))
	if errors.Is(err, storefs.ErrDiskFull) {
		return err
	}
	return l.Fail(err)
}

// Sync makes every byte durable whose write returned before the call. Segments
// go in ascending order, so that no later one is durable ahead of an earlier.
func (l *Log) Sync() error {
	l.syncing.Lock()
	defer l.syncing.Unlock()
	if err := l.Usable(); err != nil {
		return err
	}
	var few [4]*segment
	list := few[:0]
	l.mu.Lock()
	end := l.end
	for _, s := range l.segs {
		if s.dirty {
			s.dirty = false
			s.refs++
			list = append(list, s)
		}
	}
	cuts := l.cuts.Load()
	l.mu.Unlock()
	var err error
	for _, s := range list {
		if err == nil {
			if err = s.file.Sync(); err != nil {
				err = l.Fail(fmt.Errorf("sync %s: %w", l.SegmentFile(s.base), err))
			}
			l.checkLinks(s)
		}
		err = errors.Join(err, l.release(s))
	}
	if err != nil {
		return err
	}
	l.mu.Lock()
	if l.cuts.Load() == cuts {
		l.durable = max(l.durable, end)
	}
	l.mu.Unlock()
	return nil
}

// DurableEnd is the highest offset known to be synced.
func (l *Log) DurableEnd() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.durable
}

// CutFiles removes every byte at or above off for good: later segments are
// unlinked, the one that holds off is cut and allocated again, so that the rest
// reads as zeros. All of it is durable on return. The caller wrote the cut
// marker, which makes a crash anywhere in here repeatable (rule P10).
func (l *Log) CutFiles(off int64) error {
	l.mu.Lock()
	var keep, drop []*segment
	for _, s := range l.segs {
		if s.base <= off {
			keep = append(keep, s)
		} else {
			drop = append(drop, s)
		}
	}
	l.segs = keep
	l.cuts.Add(1)
	l.end, l.durable = min(l.end, off), min(l.durable, off)
	l.mu.Unlock()
	for i := len(drop) - 1; i >= 0; i-- {
		if err := l.unlink(drop[i]); err != nil {
			return err
		}
	}
	if err := l.cutSegment(off); err != nil {
		return err
	}
	if err := l.fsys.SyncDir(storefs.DirCommitLog); err != nil {
		return l.Fail(fmt.Errorf("sync %s: %w", storefs.DirCommitLog, err))
	}
	return nil
}

func (l *Log) cutSegment(off int64) error {
	seg, err := l.acquire(off)
	if err != nil || seg == nil {
		return err // nil: off is where the next segment would start
	}
	name := l.SegmentFile(seg.base)
	if err = seg.file.Truncate(off - seg.base); err == nil {
		if err = seg.file.Allocate(l.size); err == nil {
			err = seg.file.Sync()
		}
	}
	if err != nil {
		// The marker stays: a repeated call, or the next start, finishes the cut.
		err = storefs.MapDisk(fmt.Errorf("cut %s at byte %d: %w", name, off-seg.base, err))
		if !errors.Is(err, storefs.ErrDiskFull) {
			err = l.Fail(err)
		}
	}
	return errors.Join(err, l.release(seg))
}

// unlink removes one segment file that is no longer in the list.
func (l *Log) unlink(s *segment) error {
	name := l.SegmentFile(s.base)
	if err := l.fsys.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) { // an operator may have been first
		return l.Fail(fmt.Errorf("remove %s: %w", name, err))
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	s.dead = true
	return s.closeIfUnused()
}

// Expire removes whole segments that end at or below off, oldest first, and
// never the one the log ends in. Each removal is durable before the next, so
// that a crash never leaves a gap. It returns the new first offset.
func (l *Log) Expire(off int64) (int64, error) {
	for {
		l.mu.Lock()
		if len(l.segs) < 2 || l.segs[0].base+l.size > min(off, l.end) {
			lo := l.min
			l.mu.Unlock()
			return lo, nil
		}
		s := l.segs[0]
		l.segs = l.segs[1:]
		l.min = l.segs[0].base
		lo := l.min
		l.mu.Unlock()
		if err := l.unlink(s); err != nil {
			return lo, err
		}
		if err := l.fsys.SyncDir(storefs.DirCommitLog); err != nil {
			return lo, l.Fail(fmt.Errorf("sync %s: %w", storefs.DirCommitLog, err))
		}
	}
}

// Close closes every file.
func (l *Log) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var err error
	for _, s := range l.segs {
		s.dead = true
		err = errors.Join(err, s.closeIfUnused())
	}
	l.segs = nil
	return err
}
