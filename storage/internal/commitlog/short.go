package commitlog

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// A short segment is one whose file ends early. The rest reads as zeros, and a repair extends the
// file. Only recovery and the offline tools know short segments, and may call the functions of this file.

// maxAbsent bounds the segments that are taken for lost. More is a stray file or a wrong floor.
const maxAbsent = 1 << 14

// expect appends empty files for the segments of [from, to).
func (l *Log) expect(from, to int64) error {
	if (to-from)/l.size > maxAbsent {
		return l.Missing(from)
	}
	for base := from; base < to; base += l.size {
		if err := l.createEmpty(base); err != nil {
			return err
		}
		l.segs = append(l.segs, &segment{base: base, short: true})
	}
	return nil
}

func (l *Log) createEmpty(base int64) error {
	f, err := l.fsys.Create(l.SegmentFile(base))
	if err == nil {
		err = errors.Join(f.Sync(), f.Close(), l.fsys.SyncDir(storefs.DirCommitLog))
	}
	if err != nil {
		return fmt.Errorf("create the missing %s: %w", l.SegmentFile(base), storefs.MapDisk(err))
	}
	return nil
}

// ExpectThrough makes the files reach an offset. A log without any begins at first.
func (l *Log) ExpectThrough(first, end int64) error {
	next := l.end
	if len(l.segs) == 0 {
		next = first - first%l.size
	}
	if err := l.expect(next, end); err != nil || len(l.segs) == 0 {
		return err
	}
	l.min = l.segs[0].base
	l.EndWithFiles()
	return nil
}

// ExpectOlder puts an empty segment in front of the first one.
func (l *Log) ExpectOlder() error {
	if err := l.createEmpty(l.min - l.size); err != nil {
		return err
	}
	l.min -= l.size
	l.segs = slices.Insert(l.segs, 0, &segment{base: l.min, short: true})
	return nil
}

// ExpectFrom makes the files begin at an offset, or in front of it.
func (l *Log) ExpectFrom(first int64) error {
	if (l.min-first)/l.size > maxAbsent {
		return l.Missing(first)
	}
	for l.min > first {
		if err := l.ExpectOlder(); err != nil {
			return err
		}
	}
	return nil
}

// NoteShortFiles finds the short segments that ExpectSegments has listed, from that of an offset on.
// A read reports a file that is missing.
func (l *Log) NoteShortFiles(from int64) {
	for _, s := range l.segs {
		if s.base+l.size > from {
			info, err := l.fsys.Stat(l.SegmentFile(s.base))
			s.short = err == nil && info.Size() < l.size
		}
	}
}

// CompleteShort gives short segments their full size, up to the first one that lacks a record below
// owed. It returns that damage.
func (r *Reader) CompleteShort(owed int64) (*storefs.DamageError, error) {
	l := r.Log
	for _, s := range l.segs {
		if !s.short {
			continue
		}
		at, err := r.Walk(s.base, l.end, ChunkBytes(l.size), func(f *record.Found, at int64) bool { return at+int64(f.Size) < s.base+l.size })
		if Unreadable(err) && at < owed {
			return l.DamageAt(at, "the file is missing, or ends before its records do"), nil
		} else if err != nil && !Unreadable(err) {
			return nil, err
		}
		if _, err := l.acquire(s.base); err != nil {
			return nil, err
		}
		if err := errors.Join(l.complete(s.file), l.release(s)); err != nil {
			return nil, fmt.Errorf("complete %s: %w", l.SegmentFile(s.base), err)
		}
		s.short = false
	}
	return nil, nil
}

// complete extends a segment's file with zeros.
func (l *Log) complete(f vfs.File) error {
	err := f.Allocate(l.size)
	if errors.Is(err, vfs.ErrNoSpace) {
		err = f.Truncate(l.size) // a hole will do: writes into it report the full disk
	}
	if err == nil {
		err = f.Sync()
	}
	return storefs.MapDisk(err)
}

// fileEndsBefore reports whether the segment of off is short, and lacks bytes below the log offset end.
func (l *Log) fileEndsBefore(off, end int64) (bool, error) {
	seg, err := l.acquire(off)
	if seg == nil || err != nil {
		return false, err
	}
	size := l.size
	if seg.short {
		size, err = seg.file.Size()
	}
	return seg.base+size < end, errors.Join(err, l.release(seg))
}

// readAt fills b from a file offset.
func (s *segment) readAt(b []byte, off int64) error {
	if !s.short {
		return storefs.ReadFullAt(s.file, b, off)
	}
	n, err := s.file.ReadAt(b, off)
	clear(b[n:])
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// EndsInShortFile reports whether a tail lies in a segment that is shorter than a crash leaves it. A crash can shorten
// only the last one. That file then has no record yet, or a cut has completed it, or Deallocate has left a header of zeros.
func (l *Log) EndsInShortFile(t Tail) (bool, error) {
	i := slices.IndexFunc(l.segs, func(s *segment) bool { return s.base <= t.End && t.End < s.base+l.size })
	switch {
	case i < 0 || !l.segs[i].short:
		return false, nil
	case i < len(l.segs)-1 || t.Last > t.End:
		return true, nil
	case t.End == l.segs[i].base:
		return false, nil
	}
	return l.fileEndsBefore(t.End, t.End+record.BlankHeader)
}
