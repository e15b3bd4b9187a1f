package judge

import (
	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage/vfs"
)

// Scan decodes a broker's commit log from an offset on, with the judge's own decoder. It returns the offset at
// which it found no further record.
func (t *Truth) Scan(group string, b ha.BrokerID, off ha.LogOffset, see func(rec *checker.Record)) ha.LogOffset {
	return t.scan(group, b, off, (*vfs.Mem).CachedAt, nil, see)
}

// Skim is Scan for a caller that keeps no byte of the plain load's messages. Those that span pages share one buffer.
func (l Logs) Skim(group string, b ha.BrokerID, off ha.LogOffset, buffer *[]byte, see func(rec *checker.Record)) ha.LogOffset {
	return l.scan(group, b, off, (*vfs.Mem).WrittenAt, buffer, see)
}

func (t *Truth) scan(group string, b ha.BrokerID, off ha.LogOffset, read reader, buffer *[]byte, see func(rec *checker.Record)) ha.LogOffset {
	seg := ha.LogOffset(t.setup.SegmentBytes)
	win := Window{Read: func(off ha.LogOffset, n int) []byte { return t.log(group, b, off, n, read) }, Segment: seg}
	var rec *checker.Record // made for the first record: most scans find none
	var err error
	for {
		head := win.At(off, 8)
		if head == nil {
			return off
		}
		size := ha.LogOffset(head[0])<<24 | ha.LogOffset(head[1])<<16 | ha.LogOffset(head[2])<<8 | ha.LogOffset(head[3])
		if size == 0 {
			return off
		}
		if head[4] == 0xCB && head[5] == 0xD4 { // padding to the end of the segment
			off = (off/seg + 1) * seg
			continue
		}
		if rec == nil {
			rec = new(checker.Record)
		}
		borrowed := buffer != nil && size > vfs.PageSize/2
		if borrowed {
			*rec, err = checker.ParseRecord(win.gather(off, int(size), buffer))
		}
		if !borrowed || err != nil || string(rec.Topic) != setup.Topic {
			*rec, err = checker.ParseRecord(win.At(off, int(size)))
		}
		if err != nil || rec.Log != off {
			return off
		}
		see(rec)
		off += size
	}
}

// Window reads a log page by page, because a simulated disk returns the bytes of one page without copying them.
type Window struct {
	Read    func(off ha.LogOffset, n int) []byte
	Segment ha.LogOffset
	off     ha.LogOffset
	bytes   []byte
}

// At returns n bytes at off, nil when they are not all there. They are valid until
// the next call.
func (w *Window) At(off ha.LogOffset, n int) []byte {
	i := int(off - w.off)
	if off >= w.off && n >= 0 && n <= len(w.bytes)-i {
		return w.bytes[i : i+n]
	}
	ahead := min(vfs.PageSize-int(off%w.Segment)%vfs.PageSize, int((off/w.Segment+1)*w.Segment-off))
	if n < ahead {
		if piece := w.Read(off, ahead); piece != nil {
			w.off, w.bytes = off, piece
			return piece[:n]
		}
	}
	return w.Read(off, n) // the file ends sooner, or part of the piece cannot be read
}

// gather is At for bytes that may span pages. It copies them into a buffer.
func (w *Window) gather(off ha.LogOffset, n int, buffer *[]byte) []byte {
	out := (*buffer)[:0]
	for len(out) < n {
		at := off + ha.LogOffset(len(out))
		piece := w.At(at, min(n-len(out), vfs.PageSize-int(at%w.Segment)%vfs.PageSize))
		if piece == nil || at/w.Segment != off/w.Segment {
			return nil
		}
		out = append(out, piece...)
	}
	*buffer = out
	return out
}
