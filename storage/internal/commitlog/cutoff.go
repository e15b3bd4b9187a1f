package commitlog

import (
	"bytes"

	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
)

// A record whose end is lost has lost its property CRC too, and nothing else covers what follows the body.
// It looks like another broker's record wherever the store cannot demand that CRC, as after the loss of
// its store file or its abort file. The functions of this file tell the two apart.

// next is record.Next for bytes of this log. Every read uses it, so that none returns what another calls damaged.
func (r *Reader) next(b []byte, at int64) (f record.Found) {
	r.nextInto(&f, b, at)
	return f
}

func (r *Reader) nextInto(f *record.Found, b []byte, at int64) {
	f.Read(b, storefs.LogOff(at), r.Check(at))
	// With a single zero the digits of the CRC are whole, and record.Next has recognised them.
	if r.Strict && bytes.HasSuffix(f.Record.Properties, []byte{0, 0}) && r.followsChecksum(at) {
		*f = record.Corrupt("zeros in the place of the property checksum")
	}
}

// mayBeCutOff reports a record that ends in a zero, as one does that reaches beyond a short file.
func mayBeCutOff(rec *record.Record) bool { return rec.Raw[len(rec.Raw)-1] == 0 }

// followsChecksum reports whether the record in front of an offset has a property CRC. Padding hides
// where a segment's last record ends, so its first one answers for it. What cannot be read shows nothing.
func (r *Reader) followsChecksum(at int64) bool {
	if at%r.Log.size >= record.MinRecord {
		b := make([]byte, record.CRCTailBytes)
		return r.Fill(b, at-int64(len(b))) == nil && endsLikeRecord(b)
	}
	previous, head := at-at%r.Log.size-r.Log.size, make([]byte, record.BlankHeader)
	if previous < 0 || r.Fill(head, previous) != nil {
		return false
	}
	size := int64(record.SizeOf(head))
	return record.MinRecord <= size && size < r.Log.size && r.followsChecksum(previous+size)
}
