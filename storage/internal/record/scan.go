package record

import (
	"encoding/binary"

	"lockstep/internal/ha"
)

// FoundKind classifies the bytes at a log position.
type FoundKind uint8

// What Next can find.
const (
	FoundRecord    FoundKind = iota // a whole, verified record
	FoundBlank                      // padding to the end of the segment
	FoundMore                       // a plausible start; Size bytes are needed to judge
	FoundUnwritten                  // zeros where a record would start: nothing was written here
	FoundCorrupt                    // damaged or foreign bytes; Reason says why
)

// PropCRCRule says how the property CRC of records is judged.
type PropCRCRule uint8

// The rules. Under PropCRCRequired every single byte of a record is covered;
// the others are for records that other brokers wrote.
const (
	PropCRCPresent  PropCRCRule = iota // verified where a record carries one
	PropCRCRequired                    // a record without one is corrupt
	PropCRCIgnored                     // never verified
)

// Check says what Next verifies beside lengths and the body CRC.
type Check struct {
	PropCRC PropCRCRule
	// MaxRecord is the largest believable record in bytes; 0 means DefaultMaxRecord.
	MaxRecord int
	// Segment is the segment size in bytes: no record crosses a multiple of it,
	// and a blank ends on one. 0 switches both checks off.
	Segment int64
}

// Found is what Next saw.
type Found struct {
	Kind   FoundKind
	Size   int    // bytes of the record or blank; bytes needed for FoundMore
	Reason string // FoundCorrupt: a constant text
	Record Record // FoundRecord
}

// Next judges the bytes b that lie at log offset at. It is the only reader of
// stored records: recovery, replication, pulls and verification all use it. The
// record's own PHYSICALOFFSET must equal at, so that stale bytes of a recycled
// or truncated region are never taken for data.
func Next(b []byte, at ha.LogOffset, c Check) (f Found) {
	f.Read(b, at, c)
	return f
}

// Read is Next in place, for loops over many records: a Found is large, and its copies cost a pull a twentieth of its time.
func (f *Found) Read(b []byte, at ha.LogOffset, c Check) {
	if len(b) < BlankHeader {
		*f = Found{Kind: FoundMore, Size: BlankHeader}
		return
	}
	size := int64(binary.BigEndian.Uint32(b))
	magic := binary.BigEndian.Uint32(b[PosMagic:])
	switch reason := Plausible(size, magic, at, c); {
	case size == 0 && magic == 0:
		*f = Found{Kind: FoundUnwritten}
	case magic == MagicBlank:
		*f = nextBlank(size, at, c)
	case reason != "":
		*f = Corrupt(reason)
	case int64(len(b)) < size:
		*f = Found{Kind: FoundMore, Size: int(size)}
	default:
		*f = Found{Kind: FoundRecord, Size: int(size)}
		if reason = f.Record.decode(b[:size:size]); reason == "" {
			reason = f.Record.Verify(at, c.PropCRC)
		}
		if reason != "" {
			*f = Corrupt(reason)
		}
	}
}

// Corrupt is the verdict on damaged bytes.
func Corrupt(reason string) Found { return Found{Kind: FoundCorrupt, Reason: reason} }

// nextBlank judges a blank's header. The bytes behind it are undefined in the
// native format, so they are neither needed nor read.
func nextBlank(size int64, at ha.LogOffset, c Check) Found {
	if size < BlankHeader {
		return Corrupt("blank record shorter than its header")
	}
	if c.Segment > 0 && size != c.Segment-int64(at)%c.Segment {
		return Corrupt("blank record does not end at the segment's end")
	}
	return Found{Kind: FoundBlank, Size: int(size)}
}

// Plausible rejects a header whose record cannot exist, before its bytes are
// asked for.
func Plausible(size int64, magic uint32, at ha.LogOffset, c Check) string {
	limit := int64(c.MaxRecord)
	if limit == 0 {
		limit = DefaultMaxRecord
	}
	switch {
	case magic != MagicV1 && magic != MagicV2:
		return "unknown magic code"
	case size < MinRecord:
		return "size below the smallest record"
	case size > limit:
		return "size above the largest record"
	case c.Segment > 0 && size > c.Segment-int64(at)%c.Segment:
		return "record crosses the segment's end"
	}
	return ""
}

// Verify checks a decoded record's position and checksums and returns "" or
// what is wrong. The property CRC covers the whole record (HA contract 5.2).
func (r *Record) Verify(at ha.LogOffset, rule PropCRCRule) string {
	if r.Physical != at {
		return "physical offset field differs from the position"
	}
	body := sumBody(r.bodyPos(), r.Body)
	if body.crc() != r.BodyCRC {
		return "body checksum differs"
	}
	if rule == PropCRCIgnored {
		return ""
	}
	if !r.HasPropCRC() {
		if rule == PropCRCRequired {
			return "property checksum is missing"
		}
		if len(r.Properties) >= CRCTailBytes && r.endsWithItsCRC(body) {
			return "the name of the property checksum is damaged"
		}
		return ""
	}
	if !r.endsWithItsCRC(body) {
		return "property checksum differs"
	}
	return ""
}

// endsWithItsCRC reports whether the digits in the place of a property CRC fit the record.
func (r *Record) endsWithItsCRC(body summedBody) bool {
	sum, ok := r.propCRC()
	return ok && sum == body.crcAround(r.Raw[:len(r.Raw)-CRCTailBytes])
}

// SizeOf is the size of the verified record or blank that b begins with.
func SizeOf(b []byte) int { return int(binary.BigEndian.Uint32(b)) }

// IsBlank reports whether the verified bytes b begin with a blank.
func IsBlank(b []byte) bool { return binary.BigEndian.Uint32(b[PosMagic:]) == MagicBlank }
