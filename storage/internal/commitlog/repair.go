package commitlog

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"lockstep/internal/ha"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// ForkError says that two logs hold valid but different records.
type ForkError struct{ At ha.LogOffset }

// Error names the place.
func (e *ForkError) Error() string {
	return fmt.Sprintf("the logs hold different records at offset %d", e.At)
}

// SegmentEnd is where the segment of off ends.
func (l *Log) SegmentEnd(off int64) int64 { return off - off%l.size + l.size }

// Copy returns the valid records that begin in [from, to), as far as they lie in one
// segment. If damage ends them early, it returns those in front of it and the damage.
func (r *Reader) Copy(from, to int64) ([]byte, error) {
	lo, end, cuts := r.Log.Bounds()
	if from < lo || from >= end {
		return nil, fmt.Errorf("%w: log offset %d, the log holds [%d, %d)", storefs.ErrRange, from, lo, end)
	}
	var out []byte
	_, err := r.Walk(from, min(end, r.Log.SegmentEnd(from)), WindowBytes, func(f *record.Found, at int64) bool {
		if out == nil {
			out = make([]byte, 0, max(min(to, end, r.Log.SegmentEnd(from))-from, 0)+int64(f.Size))
		}
		out = append(out, f.Record.Raw...)
		if f.Kind == record.FoundBlank {
			out = append(out, make([]byte, f.Size)...)
			record.Blank(out[at-from:])
		}
		return at+int64(f.Size) < to
	})
	return out, r.Overtaken(cuts, err)
}

// FirstIntact returns the first valid record that begins in [from, to), lies in the segment of from and
// is no placeholder. It searches behind damage, and returns nil if there is none.
func (r *Reader) FirstIntact(from, to int64) (intact []byte, err error) {
	_, end, cuts := r.Log.Bounds()
	to = min(to, end, r.Log.SegmentEnd(from))
	visit := func(f *record.Found, at int64) bool {
		if f.Kind == record.FoundRecord && !f.Record.Skipped() {
			intact = bytes.Clone(f.Record.Raw)
		}
		return intact == nil && at+int64(f.Size) < to
	}
	for from < to {
		next, err := r.Walk(from, end, WindowBytes, visit)
		if !Unreadable(err) {
			return intact, r.Overtaken(cuts, err)
		}
		from, _ = r.EndOfDamage(next, to)
	}
	return nil, r.Overtaken(cuts, nil)
}

// WalkAround is Walk over the records that begin in [from, to), which goes on behind damage.
// It calls hole for each unreadable range.
func (r *Reader) WalkAround(from, to int64, visit func(f *record.Found, at int64) bool, hole func(from, to int64, cause error)) error {
	for from < to {
		next, err := r.Walk(from, r.Log.EndOffset(), WindowBytes, func(f *record.Found, at int64) bool {
			return visit(f, at) && at+int64(f.Size) < to
		})
		if !Unreadable(err) {
			return err
		}
		from = r.SkipDamage(next, to)
		hole(next, from, err)
	}
	return nil
}

// Diagnose says why no valid record was found at off, which somebody else took for the start
// of one: the damage that covers off, or a ForkError if off lies inside a valid record. It
// reads the segment from its start, because a message's body can imitate anything.
func (r *Reader) Diagnose(off int64) error {
	_, _, cuts := r.Log.Bounds()
	var verdict error
	err := r.WalkAround(off-off%r.Log.size, off+1, func(f *record.Found, at int64) bool {
		if at < off && at+int64(f.Size) > off {
			verdict = &ForkError{storefs.LogOff(at)}
		}
		return true
	}, func(_, to int64, cause error) {
		if to > off {
			verdict = cause
		}
	})
	return r.Overtaken(cuts, errors.Join(err, verdict))
}

// span is a range of log offsets.
type span struct{ from, to int64 }

func (s span) overlaps(o span) bool { return s.from < o.to && o.from < s.to }

// copied is another replica's records.
type copied struct {
	span
	bytes        []byte
	records      []span
	placeholders []span
}

// parseCopy takes the valid records of b that begin below end.
func (r *Reader) parseCopy(from int64, b []byte, end int64) copied {
	c := copied{span: span{from, from}, bytes: b}
	for c.to < min(end, r.Log.SegmentEnd(from)) {
		rest := b[c.to-from:]
		f := r.next(rest, c.to)
		invalid := f.Kind != record.FoundRecord && f.Kind != record.FoundBlank
		if invalid || f.Size > len(rest) || c.to+int64(f.Size) > r.Log.EndOffset() {
			break
		}
		s := span{c.to, c.to + int64(f.Size)}
		c.records, c.to = append(c.records, s), s.to
		if f.Kind == record.FoundRecord && f.Record.Skipped() {
			c.placeholders = append(c.placeholders, s)
		}
	}
	return c
}

// holds reports whether the copy has the same bytes as a valid local record or blank.
func (c *copied) holds(f *record.Found, at int64) bool {
	if f.Kind == record.FoundBlank {
		return slices.Contains(c.records, span{at, at + int64(f.Size)}) && record.Next(c.bytes[at-c.from:], storefs.LogOff(at), record.Check{}).Kind == record.FoundBlank
	}
	return bytes.HasPrefix(c.bytes[at-c.from:], f.Record.Raw)
}

// restoresChecksum reports a local record that passes for one without a property CRC only because its
// properties are damaged. A store that has lost its store file cannot tell by itself.
func (c *copied) restoresChecksum(f *record.Found, at int64) bool {
	if f.Kind != record.FoundRecord || f.Record.HasPropCRC() || !slices.Contains(c.records, span{at, at + int64(f.Size)}) {
		return false
	}
	theirs := record.Next(c.bytes[at-c.from:], storefs.LogOff(at), record.Check{MaxRecord: f.Size}).Record
	return theirs.HasPropCRC() && bytes.HasPrefix(theirs.Raw, f.Record.Raw[:f.Size-len(f.Record.Properties)])
}

// Repair replaces the damaged records from a record boundary on, as far as they begin below
// end, by those of another replica, and syncs them. It never changes a valid record: if one
// differs from the copy, it writes nothing and returns a ForkError (R2). next is behind the copy.
// clearNeighbours is as for OverwritePages.
func (r *Reader) Repair(from int64, records []byte, end int64, clearNeighbours bool) (repaired int, next int64, err error) {
	c := r.parseCopy(from, records, end)
	if len(c.records) == 0 {
		return 0, 0, fmt.Errorf("%w: the copy has no valid record at %d", storefs.ErrInvalid, from)
	}
	var holes, kept []span
	var fork error
	err = r.WalkAround(from, c.to, func(f *record.Found, at int64) bool {
		switch s := (span{at, at + int64(f.Size)}); {
		case c.holds(f, at):
		case c.restoresChecksum(f, at):
			holes = append(holes, s)
		case f.Kind == record.FoundBlank && len(holes) > 0: // padding does not name its offset, so it may be another segment's
			holes = append(holes, s)
		case f.Kind == record.FoundRecord && f.Record.Skipped(), slices.ContainsFunc(c.placeholders, s.overlaps):
			kept = append(kept, s)
		default:
			fork = &ForkError{storefs.LogOff(at)}
		}
		return fork == nil
	}, func(from, to int64, _ error) { holes = append(holes, span{from, to}) })
	if err != nil || fork != nil {
		return 0, 0, errors.Join(err, fork)
	}
	var writes []span // records of one page go together: only a whole page replaces a bad sector
	for _, s := range c.records {
		if !slices.ContainsFunc(holes, s.overlaps) || slices.ContainsFunc(kept, s.overlaps) {
			continue
		}
		repaired++
		if len(writes) > 0 && s.from-writes[len(writes)-1].to < vfs.PageSize && len(kept) == 0 {
			writes[len(writes)-1].to = s.to
		} else {
			writes = append(writes, s)
		}
	}
	for _, s := range writes {
		if err := r.Log.overwrite(s.from, c.bytes[s.from-from:s.to-from], clearNeighbours); err != nil {
			return r.partlyRepaired(&c, err)
		}
	}
	return repaired, c.to, nil
}

// partlyRepaired keeps what a copy has restored in front of a last page that it does not cover and
// that cannot be read. Otherwise no copy could repair an unreadable range longer than itself.
func (r *Reader) partlyRepaired(c *copied, cause error) (repaired int, next int64, err error) {
	if !errors.Is(cause, vfs.ErrIO) || r.Log.Usable() != nil {
		return 0, 0, cause
	}
	next, _ = r.Walk(c.from, c.to, WindowBytes, func(*record.Found, int64) bool { // it ends at that page
		repaired++
		return true
	})
	if repaired == 0 {
		return 0, 0, cause
	}
	return repaired, next, r.Log.syncOverwrite()
}

// OverwritePages replaces bytes within one segment, durably. Unreadable bytes that share a page with
// them become zeros, and so stay damaged.
func (l *Log) OverwritePages(off int64, b []byte) error { return l.overwrite(off, b, true) }

// overwrite makes a failure sticky, as an append does, unless only an unreadable neighbour is in the way.
func (l *Log) overwrite(off int64, b []byte, clearNeighbours bool) error {
	seg, err := l.acquire(off)
	if err != nil {
		return err
	}
	if seg == nil {
		return l.absent(off)
	}
	l.markOverwrite()
	written, err := seg.file.WriteAt(b, off-seg.base)
	blocked := false
	if err != nil { // the system reads a page before it writes a part of it, which a bad sector fails
		pages, at, unread := l.wholePages(seg, off-seg.base, b)
		blocked = unread != nil && !clearNeighbours
		if !blocked {
			var more int
			more, err = seg.file.WriteAt(pages, at)
			written += more
		}
	}
	l.mu.Lock()
	seg.dirty = true
	l.mu.Unlock()
	if err != nil {
		err = storefs.MapDisk(fmt.Errorf("repair %s at byte %d: %w", l.SegmentFile(seg.base), off-seg.base, err))
		if !errors.Is(err, storefs.ErrDiskFull) && !blocked {
			err = l.Fail(err)
		}
	}
	if err = errors.Join(err, l.release(seg)); err != nil && (written == 0 || errors.Is(err, storefs.ErrFailed)) {
		return err
	}
	return cmp.Or(l.syncOverwrite(), err) // the floor also vouches for the part that a failed write has changed
}

// wholePages completes b, which belongs at a file offset, with its neighbours in its first and last page.
func (l *Log) wholePages(seg *segment, off int64, b []byte) (pages []byte, at int64, err error) {
	at = off - off%vfs.PageSize
	end := off + int64(len(b))
	pages = make([]byte, min((end+vfs.PageSize-1)/vfs.PageSize*vfs.PageSize, l.size)-at)
	copy(pages[off-at:], b)
	return pages, at, errors.Join(seg.readSectors(pages[:off-at], at), seg.readSectors(pages[end-at:], end))
}

// readSectors fills b with all that can be read, and returns the first failure. One read would end at
// a bad sector, and the valid records behind that would be overwritten (R2).
func (s *segment) readSectors(b []byte, off int64) (failure error) {
	for len(b) > 0 {
		n := min(int64(len(b)), vfs.SectorSize-off%vfs.SectorSize)
		failure = cmp.Or(failure, s.readAt(b[:n], off))
		b, off = b[n:], off+n
	}
	return failure
}
