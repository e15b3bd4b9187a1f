package commitlog

import (
	"bytes"
	"encoding/binary"

	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
)

// tornSector is the smallest piece that a crash can lose of an unsynced write.
const tornSector = 512

// Tail is where a log ends and what lies behind.
type Tail struct {
	End    int64                // after the last good record
	Start  int64                // where that record or blank starts; -1 when there is none
	Last   int64                // after the last byte that is not zero; end when there is none
	Later  int64                // first valid record behind a bad one, -1 when there is none
	lost   bool                 // with nothing behind: what is bad is what a torn write leaves
	Unread bool                 // a read failed, so the log may reach beyond Last
	Reason string               // why the scan stopped, "" at a clean end
	Damage *storefs.DamageError // set when nothing behind end may be touched
}

// FindTail scans records from a record boundary and judges what stops it, by
// rule P5b:
//
//   - nothing but zeros behind: the log simply ends there;
//   - behind the floor, bytes of lost pieces and no valid record after them: the
//     last write was torn; they are cut;
//   - behind the floor, anything else: valid records after the bad one, or bytes
//     that lost pieces do not explain. Several unsynced writes in flight leave
//     that, and so does rot of acknowledged bytes; nobody can tell. The store no
//     longer claims to hold what it acknowledged, so it is not electable until it
//     has joined again, and what is cut is kept aside;
//   - below the floor: corruption. Nothing is cut, nothing is written.
func FindTail(r *Reader, x Extent) (Tail, error) {
	for {
		t, err := scanTail(r, x)
		for err == nil && t.Damage != nil && x.Pass != nil {
			behind, start := x, t.End
			if behind.From = x.Pass(start); behind.From == start {
				break
			}
			t, err = scanTail(r, behind)
			t.Start = max(t.Start, start)
		}
		if err != nil || t.Start >= 0 || x.From <= r.Log.min {
			return t, err
		}
		// Not even the record it was to begin with is there: the log lost more than
		// its tail, and where it ends is further down.
		x.From = max(int64(SegmentBefore(storefs.LogOff(x.From), r.Log.size)), r.Log.min)
	}
}

func scanTail(r *Reader, x Extent) (Tail, error) {
	s := logScanner{reader: r, off: x.From, stop: x.Stop, chunk: ChunkBytes(r.Log.size)}
	t := Tail{Start: -1, Later: -1}
	for {
		f, at, done, err := s.Next()
		t.End, t.Last, t.Reason = at, at, f.Reason
		switch {
		case err != nil:
			// The device cannot read it: latent errors are damage like any other.
			t.Reason, t.Damage, t.Unread = err.Error(), r.Log.DamageAt(at, err.Error()), true
			return t, nil
		case done, at == x.Sealed && f.Kind == record.FoundUnwritten:
			return t, nil
		case f.Kind == record.FoundRecord || f.Kind == record.FoundBlank:
			t.Start = at
		default:
			return t, t.Judge(r, x)
		}
	}
}

// Extent says what to scan and what is known about it.
type Extent struct {
	From   int64 // a record boundary
	Stop   int64 // where the files end
	Floor  int64 // everything below was durable
	Sealed int64 // where a clean stop says the log ends; -1 when it does not say
	// Pass returns the end of a damaged record that the log may go on behind, and at for any other.
	Pass    func(at int64) int64
	Foreign bool // other brokers leave old bytes behind their end
}

// Judge looks at what lies behind the end, by the rules of FindTail.
func (t *Tail) Judge(r *Reader, x Extent) error {
	if err := t.lookBehind(r, x.Stop); err != nil {
		t.Reason, t.Damage, t.Unread = err.Error(), r.Log.DamageAt(t.End, err.Error()), true
		return nil
	}
	if t.Last == t.End {
		t.Reason = ""
		return nil
	}
	if t.Reason == "" {
		t.Reason = "zeros in front of written bytes"
	}
	var err error
	if t.Later < 0 && t.Reason != reasonFalsePadding { // otherwise no lost piece explains it
		if t.lost, err = t.lostPieces(r, x.Stop); err != nil {
			return err
		}
	}
	switch {
	case t.End < x.Floor:
		t.Damage = r.Log.DamageAt(t.End, t.Reason+", below the durable offset")
	case x.Foreign:
	case t.Doubtful() && t.Last-t.End > MaxSalvage:
		t.Damage = r.Log.DamageAt(t.End, t.Reason+", in front of more written bytes than can be kept aside")
	}
	return nil
}

// Doubtful reports that what lies behind the end may have been acknowledged.
func (t *Tail) Doubtful() bool { return t.Last > t.End && (t.Later >= 0 || !t.lost) }

// headOverlap is how many bytes of a record tell that it is one: reads overlap by
// that much, and begin that much before written bytes, because a record may begin
// with zeros.
const headOverlap = record.PosPhysical + 8

// lookBehind searches [end, stop) for the last byte written and the first valid
// record. Where the file system knows that nothing was ever written it reads
// nothing; it is asked before the first read, which fills its cache with zeros.
func (t *Tail) lookBehind(r *Reader, stop int64) error {
	for off := t.End; off < stop; {
		segEnd := min(off-off%r.Log.size+r.Log.size, stop)
		list, err := r.written(off, segEnd)
		if err != nil {
			return err
		}
		for _, w := range list {
			if err := t.lookAt(r, max(off, w.Off-headOverlap), min(segEnd, w.End+headOverlap)); err != nil {
				return err
			}
		}
		off = segEnd
	}
	return nil
}

// lookAt searches [off, end), which lies in one segment.
func (t *Tail) lookAt(r *Reader, off, end int64) error {
	buf := make([]byte, min(int64(ChunkBytes(r.Log.size)), end-off))
	for off < end {
		b := buf[:min(int64(len(buf)), end-off)]
		if err := r.Fill(b, off); err != nil {
			return err
		}
		if !storefs.AllZero(b) {
			for n := len(b); n > 0; n-- {
				if b[n-1] != 0 {
					t.Last = off + int64(n)
					break
				}
			}
			if t.Later < 0 {
				if err := t.searchRecord(r, b, off); err != nil {
					return err
				}
			}
		}
		if off += int64(len(b)); off < end {
			off -= headOverlap // a header may lie across two chunks
		}
	}
	return nil
}

// searchRecord looks for a record in b that says it lies where it does, or for
// the blank that ends the segment.
func (t *Tail) searchRecord(r *Reader, b []byte, off int64) error {
	blank := binary.BigEndian.AppendUint32(nil, record.MagicBlank)
	if i := bytes.Index(b, blank); i >= record.PosMagic {
		at := off + int64(i) - record.PosMagic
		size := int64(binary.BigEndian.Uint32(b[i-record.PosMagic:]))
		if at > t.End && size == r.Log.size-at%r.Log.size {
			hides, err := r.hidesRecords(at, nil)
			if err != nil {
				return err
			}
			if !hides {
				t.Later = at
			}
		}
	}
	magic := []byte{byte(record.MagicV1 >> 24), byte(record.MagicV1 >> 16 & 0xFF), byte(record.MagicV1 >> 8 & 0xFF)}
	for i := 0; ; i++ {
		k := bytes.Index(b[i:], magic)
		if k < 0 {
			return nil
		}
		i += k
		at := i - record.PosMagic
		if at < 0 || off+int64(at) <= t.End || at+record.PosPhysical+8 > len(b) ||
			int64(binary.BigEndian.Uint64(b[at+record.PosPhysical:])) != off+int64(at) {
			continue
		}
		s := logScanner{reader: r, off: off + int64(at), stop: off + int64(at) + int64(r.Limit), chunk: WindowBytes}
		f, _, _, err := s.Next()
		if err != nil {
			return err
		}
		if f.Kind == record.FoundRecord && f.Size > 0 {
			t.Later = off + int64(at)
			return nil
		}
	}
}

// lostPieces reports whether the bytes at end can be what is left of writes of
// which some pieces never reached the device. Segments are zeros before they
// are written, so a lost piece shows as a sector, or the part of it behind
// older bytes, that is all zeros; and a write that stopped half-way as a record
// without its last bytes. Rot leaves neither, unless the zeros were the body's.
func (t *Tail) lostPieces(r *Reader, stop int64) (bool, error) {
	segEnd := min(t.End-t.End%r.Log.size+r.Log.size, stop)
	gap := min(segEnd, t.End+int64(r.Limit), t.Last)
	b := make([]byte, gap-t.End)
	if err := r.Fill(b, t.End); err != nil {
		return false, err
	}
	need, whole := int64(record.MinRecord), false
	if len(b) >= record.BlankHeader {
		size := int64(binary.BigEndian.Uint32(b))
		if record.Plausible(size, binary.BigEndian.Uint32(b[record.PosMagic:]), storefs.LogOff(t.End), r.Check(t.End)) == "" {
			need, whole = size, true
		}
	}
	if t.Last < t.End+need && !endsLikeRecord(b) {
		return true, nil // stopped half-way
	}
	if whole {
		b = b[:min(int64(len(b)), need)]
	}
	return zeroPiece(b, t.End%r.Log.size), nil
}

// endsLikeRecord reports whether b ends with a property CRC: then the record was
// written to its end, whatever its size field says.
func endsLikeRecord(b []byte) bool {
	n := len(b) - record.CRCTailBytes
	return n >= 0 && bytes.HasPrefix(b[n:], []byte(record.PropCRC)) && b[len(b)-1] == record.PropertySeparator
}

// zeroPiece reports whether a sector of the bytes at file offset off is all
// zeros, or ends with so many of them that only its first half was written. A
// part of a sector counts from where every record has a magic byte.
func zeroPiece(b []byte, off int64) bool {
	const part, half = record.PosMagic + 1, 64
	for len(b) > 0 {
		n := min(int64(len(b)), tornSector-off%tornSector)
		if n >= part && storefs.AllZero(b[max(0, n-half):n]) {
			return true
		}
		b, off = b[n:], off+n
	}
	return false
}

// MaxSalvage bounds what a doubtful cut keeps aside, in bytes.
const MaxSalvage = 64 << 20
