package storage

import (
	"errors"
	"io"

	"lockstep/storage/vfs"
)

// walk calls visit for each record and blank in [from, stop) until it returns false. It
// returns the offset behind the last one visited, which after an error is the unreadable one.
func (r *logReader) walk(from, stop int64, chunk int, visit func(f *Found, at int64) bool) (next int64, err error) {
	s := logScanner{reader: r, off: from, stop: stop, chunk: chunk}
	var f Found
	for {
		var at int64
		var done bool
		switch f, at, done, err = s.next(); {
		case err != nil && s.chunk > 0:
			s.chunk = 0 // the bad sector may belong to a later record
		case err != nil || done:
			return at, err
		case f.Kind == FoundUnwritten:
			return at, r.log.damageAt(at, "zeros where a record was written")
		case f.Kind == FoundCorrupt:
			return at, r.log.damageAt(at, f.Reason)
		case !visit(&f, at):
			return s.off, nil
		}
	}
}

// skipDamage returns the start of the first valid record behind the unreadable one at off,
// at most stop or the end of the segment.
func (r *logReader) skipDamage(off, stop int64) int64 {
	stop = min(stop, off-off%r.log.size+r.log.size)
	t := tail{end: off, later: -1}
	for ; off < stop; off += vfs.PageSize {
		switch err := t.lookAt(r, off, min(stop, off+vfs.PageSize+headOverlap)); {
		case err == nil && t.later >= 0:
			return t.later
		case errors.Is(err, ErrMissingSegment), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, ErrRange):
			return stop
		}
	}
	return stop
}

// unreadable reports whether a read failed because of the data or the device.
func unreadable(err error) bool {
	return err != nil && !errors.Is(err, ErrRange) && !errors.Is(err, ErrStale) && !errors.Is(err, vfs.ErrTooManyFiles)
}
