package commitlog

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"lockstep/internal/ha"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// StoredLimit is the largest record or blank in bytes that readers believe in. It
// does not follow the configured message limit down, because a log keeps the
// records of older configurations; it bounds what a damaged size field can make
// a reader allocate.
func StoredLimit(segment int64, maxRecord int) int {
	return int(min(segment, max(int64(maxRecord), 64<<20)))
}

// Reader reads verified records of a commit log.
type Reader struct {
	Log     *Log
	Limit   int          // see storedLimit
	CRCFrom atomic.Int64 // records from here on must carry a property CRC; negative: none must
	Strict  bool         // crcFrom counts
	// Shared says that the records from Others on may be another broker's, which need no property CRC.
	// Only recovery and offline checks set it.
	Shared bool
	Others ha.LogOffset
}

// Check is what a record at off has to pass.
func (r *Reader) Check(off int64) record.Check {
	c := record.Check{MaxRecord: r.Limit, Segment: r.Log.size}
	if from := r.CRCFrom.Load(); r.Strict && from >= 0 && off >= from && (!r.Shared || storefs.LogOff(off) < r.Others) {
		c.PropCRC = record.PropCRCRequired
	}
	return c
}

// Fill reads len(b) bytes at off, which lie in one segment.
func (r *Reader) Fill(b []byte, off int64) error {
	seg, err := r.Log.acquire(off)
	if err != nil {
		return err
	}
	if seg == nil {
		return r.Log.absent(off)
	}
	err = seg.readAt(b, off-seg.base)
	if err != nil {
		err = fmt.Errorf("read %s at byte %d: %w", r.Log.SegmentFile(seg.base), off-seg.base, err)
	}
	return errors.Join(err, r.Log.release(seg))
}

// written lists the ranges of [off, end), which lies in one segment, that may hold
// anything but zeros.
func (r *Reader) written(off, end int64) ([]vfs.Range, error) {
	seg, err := r.Log.acquire(off)
	if err != nil {
		return nil, err
	}
	whole := []vfs.Range{{Off: off, End: end}}
	if seg == nil {
		return whole, nil // the read says so
	}
	sparse, ok := seg.file.(vfs.Sparse)
	if !ok {
		return whole, r.Log.release(seg)
	}
	list, err := sparse.Written(off-seg.base, end-seg.base)
	if err != nil {
		err = fmt.Errorf("look for data in %s from byte %d: %w", r.Log.SegmentFile(seg.base), off-seg.base, err)
	}
	for i := range list {
		list[i].Off, list[i].End = list[i].Off+seg.base, list[i].End+seg.base
	}
	return list, errors.Join(err, r.Log.release(seg))
}

// Span returns verified log bytes from off: whole records, at most limit bytes
// of them unless the first one alone is longer, inside one segment. A blank is
// returned with zeros behind its header, whatever a foreign broker left there.
// At the end of the log it returns nothing.
func (r *Reader) Span(off int64, limit int) ([]byte, error) {
	lo, end, cuts := r.Log.Bounds()
	if off < lo || off > end {
		return nil, fmt.Errorf("%w: log offset %d, the log holds [%d, %d)", storefs.ErrRange, off, lo, end)
	}
	rest := min(end, off-off%r.Log.size+r.Log.size) - off
	if rest == 0 {
		return nil, nil
	}
	n := min(rest, max(int64(limit), record.BlankHeader))
	for {
		buf := make([]byte, n)
		if err := r.Fill(buf, off); err != nil {
			if Unreadable(err) {
				_, first := r.Copy(off, off+n) // it names the record
				err = cmp.Or(first, err)
			}
			return nil, r.Overtaken(cuts, err)
		}
		whole, need, err := r.verify(buf, off)
		if err != nil {
			return nil, r.Overtaken(cuts, err)
		}
		if whole > 0 {
			return buf[:whole:whole], r.Overtaken(cuts, nil)
		}
		if int64(need) > rest {
			return nil, r.Overtaken(cuts, r.Log.DamageAt(off, "record runs over the end of the log"))
		}
		n = int64(need) // the first record is longer than the limit
	}
}

// verify checks the records in buf and returns the length of the whole ones, or
// the bytes the first one needs.
func (r *Reader) verify(buf []byte, off int64) (whole, need int, err error) {
	for whole < len(buf) {
		f := r.next(buf[whole:], off+int64(whole))
		switch f.Kind {
		case record.FoundRecord:
			whole += f.Size
		case record.FoundBlank:
			if whole+f.Size > len(buf) {
				return whole, f.Size, nil
			}
			if hides, _ := r.hidesRecords(off+int64(whole), buf[whole:]); hides { // it has all the bytes, and reads none
				return 0, 0, r.Log.DamageAt(off+int64(whole), reasonFalsePadding)
			}
			record.Blank(buf[whole : whole+f.Size])
			whole += f.Size
		case record.FoundMore:
			return whole, f.Size, nil
		case record.FoundUnwritten:
			return 0, 0, r.Log.DamageAt(off+int64(whole), "zeros where a record was written")
		default:
			return 0, 0, r.Log.DamageAt(off+int64(whole), f.Reason)
		}
	}
	return whole, 0, nil
}

// Overtaken replaces the outcome of a read by ErrStale when the log was cut
// meanwhile: its bytes, or the damage it saw, may be those of either history.
func (r *Reader) Overtaken(cuts uint64, err error) error {
	if r.Log.cuts.Load() != cuts {
		return storefs.ErrStale
	}
	return err
}

// ErrNoRecord says that a queue entry is wrong about the log: no record of that size
// begins where it points.
var ErrNoRecord = errors.New("entry points to no record of its size")

// Record returns the verified record of size bytes at off. window, when it holds
// the record already, saves the read; it is refilled otherwise.
func (r *Reader) Record(off int64, size int, w *Window) (record.Record, error) {
	var f record.Found
	if err := r.RecordInto(&f, off, size, w); err != nil {
		return record.Record{}, err
	}
	return f.Record, nil
}

// RecordInto is Record without its copies.
func (r *Reader) RecordInto(f *record.Found, off int64, size int, w *Window) error {
	if !w.holds(off, size) || w.cuts != r.Log.cuts.Load() {
		if err := r.refill(w, off, size); err != nil {
			return err
		}
	}
	b, cuts := w.buf[off-w.off:][:size], w.cuts
	r.nextInto(f, b, off)
	if f.Kind == record.FoundRecord && f.Size == size {
		return r.Overtaken(cuts, nil)
	}
	// A record that says where it lies, or how long it is, is there and damaged.
	if f.Kind == record.FoundCorrupt && (int64(binary.BigEndian.Uint64(b[record.PosPhysical:])) == off || record.SizeOf(b) == size) {
		return r.Overtaken(cuts, r.Log.DamageAt(off, f.Reason))
	}
	return r.Overtaken(cuts, ErrNoRecord)
}

// refill reads the record of size bytes at off into a window.
func (r *Reader) refill(w *Window, off int64, size int) error {
	lo, end, cuts := r.Log.Bounds()
	if off < lo || off > end-int64(size) {
		return fmt.Errorf("%w: record of %d bytes at %d, the log holds [%d, %d)", storefs.ErrRange, size, off, lo, end)
	}
	if size < record.MinRecord || size > r.Limit || off%r.Log.size+int64(size) > r.Log.size {
		return ErrNoRecord
	}
	w.cuts = cuts
	err := w.fill(r, off, size, end)
	if Unreadable(err) && w.Through > off+int64(size) {
		err = w.fill(r, off, size, off+int64(size)) // the bad sector may belong to a later record
	}
	if err != nil {
		return r.Overtaken(cuts, r.asDamage(off, err))
	}
	return nil
}

// WindowBytes is how much a window reads ahead.
const WindowBytes = 64 << 10

// Window holds log bytes that were read for records fetched in ascending order.
// The zero value reads one record at a time.
type Window struct {
	buf     []byte
	off     int64
	cuts    uint64 // of the log before the read
	Through int64  // more records are wanted below this log offset: read ahead, up to it
}

// windows are those that no pull uses: a fresh one for each would cost a broker whose
// consumers lag more than the reading.
var windows = sync.Pool{New: func() any { return &Window{buf: make([]byte, 0, WindowBytes)} }}

// BorrowWindow returns a window that is to be freed.
func BorrowWindow() *Window { return windows.Get().(*Window) }

// Free gives a window back for the next pull, unless one large record has stretched it.
func (w *Window) Free() {
	if cap(w.buf) == WindowBytes {
		*w = Window{buf: w.buf[:0]}
		windows.Put(w)
	}
}

// holds reports whether a record of size bytes at off may lie in the window.
func (w *Window) holds(off int64, size int) bool {
	return size >= record.MinRecord && off >= w.off && off-w.off <= int64(len(w.buf)-size)
}

// fill reads at least the size bytes at off, which lie in one segment and below end.
func (w *Window) fill(r *Reader, off int64, size int, end int64) error {
	segEnd := off - off%r.Log.size + r.Log.size
	n := min(max(int64(size), min(w.Through-off, WindowBytes)), min(end, segEnd)-off)
	if int64(cap(w.buf)) < n {
		w.buf = make([]byte, n)
	}
	w.buf, w.off = w.buf[:n], off
	if err := r.Fill(w.buf, off); err != nil {
		w.buf = w.buf[:0]
		return err
	}
	return nil
}

// logScanner walks the records of a log in order, reading ahead in chunks.
type logScanner struct {
	reader *Reader
	off    int64 // of the next record
	stop   int64 // exclusive: bytes at or above it do not exist
	buf    []byte
	at     int64 // log offset of buf[0]
	chunk  int
}

// Scanner starts at the record boundary off, and reads chunk bytes at a time.
func (r *Reader) Scanner(off, stop int64, chunk int) logScanner {
	return logScanner{reader: r, off: off, stop: stop, chunk: chunk}
}

// Next judges what lies at the scanner's position and moves behind a record or a
// blank. The record's bytes are valid until the next call. done is true at stop.
// Positions that no file covers are unwritten.
func (s *logScanner) Next() (f record.Found, at int64, done bool, err error) {
	at = s.off
	if at >= s.stop {
		return record.Found{}, at, true, nil
	}
	want := record.BlankHeader
	for {
		b, err := s.window(want)
		if Unreadable(err) && s.chunk > 0 {
			s.chunk = 0 // the bad sector may belong to a later record
			continue
		}
		if err != nil {
			return record.Found{}, at, false, err
		}
		f = s.reader.next(b, at)
		if f.Kind != record.FoundMore {
			break
		}
		if len(b) < want || f.Size <= len(b) {
			return record.Corrupt("record runs over the end of its segment"), at, false, nil
		}
		want = f.Size
	}
	if f.Kind == record.FoundRecord && mayBeCutOff(&f.Record) {
		if cutOff, err := s.reader.Log.fileEndsBefore(at, at+int64(f.Size)); cutOff || err != nil {
			return record.Corrupt("the file ends inside the record"), at, false, err
		}
	}
	if f.Kind == record.FoundBlank {
		if hides, err := s.reader.hidesRecords(at, s.buf[at-s.at:]); hides || err != nil {
			return record.Corrupt(reasonFalsePadding), at, false, err
		}
	}
	if f.Kind == record.FoundRecord || f.Kind == record.FoundBlank {
		s.off = at + int64(f.Size)
	}
	return f, at, false, nil
}

// recoveryChunkBytes is the most that a scan reads at once.
const recoveryChunkBytes = 1 << 20

// ChunkBytes is how much a scan of the log reads at once.
func ChunkBytes(segment int64) int { return int(min(recoveryChunkBytes, segment)) }

// window returns at least want bytes from the scanner's position on, fewer only
// at the end of the segment or of the log.
func (s *logScanner) window(want int) ([]byte, error) {
	size := s.reader.Log.size
	segEnd := min(s.off-s.off%size+size, s.stop)
	have := s.at + int64(len(s.buf)) - s.off
	if s.off < s.at || have < 0 || (have < int64(want) && s.at+int64(len(s.buf)) < segEnd) {
		n := int64(max(want, s.chunk))
		if 0 < s.chunk && s.chunk < want {
			n += record.BlankHeader // the size of the next record, or each large one would be read twice
		}
		n = min(n, segEnd-s.off)
		if int64(cap(s.buf)) < n {
			s.buf = make([]byte, n)
		}
		s.buf, s.at = s.buf[:n], s.off
		if err := s.reader.Fill(s.buf, s.off); err != nil {
			s.buf = s.buf[:0]
			return nil, err
		}
	}
	i := s.off - s.at
	b := s.buf[i:]
	if limit := segEnd - s.off; int64(len(b)) > limit {
		b = b[:limit]
	}
	return b, nil
}
