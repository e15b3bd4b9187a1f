package commitlog

import (
	"bytes"

	"lockstep/storage/internal/record"
)

// A record whose end is lost has lost its property CRC too, and nothing else covers what follows the body.
// It looks like another broker's record wherever the store cannot demand that CRC, as after the loss of
// its store file or its abort file. The functions of this file tell the two apart.

// mayBeCutOff reports a record that ends in a zero.
func mayBeCutOff(rec *record.Record) bool { return rec.Raw[len(rec.Raw)-1] == 0 }

// cutOff says what shows that the end of an otherwise valid record is lost, or returns "".
func (r *Reader) cutOff(rec *record.Record) (reason string, err error) {
	at := int64(rec.Physical)
	if short, err := r.Log.fileEndsBefore(at, int64(rec.End())); short || err != nil {
		return "the file ends inside the record", err
	}
	// With a single zero the digits of the CRC are whole, and record.Next has recognised them.
	if r.Strict && bytes.HasSuffix(rec.Properties, []byte{0, 0}) && r.followsChecksum(at) {
		return "zeros in the place of the property checksum", nil
	}
	return "", nil
}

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
