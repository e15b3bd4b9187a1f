package record

import (
	"bytes"
	"encoding/binary"
	"math"
)

// WithStoreHost returns a copy of consecutive records that name h as their store host.
// Records that are damaged, or whose host is of the other IP family, stay as they are.
func WithStoreHost(records []byte, h Host) []byte {
	out := bytes.Clone(records)
	for rest := out; len(rest) >= MinRecord; {
		size := min(int64(binary.BigEndian.Uint32(rest)), int64(len(rest)))
		r, reason := DecodeRecord(rest[:size])
		if reason != "" {
			break
		}
		rest = rest[size:]
		if r.storeV6() != h.V6 || r.Verify(r.Physical, PropCRCPresent) != "" {
			continue
		}
		h.append(r.Raw[:posBornHost+hostWidth(r.bornV6())+8])
		if r.HasPropCRC() {
			putPropCRC(r.Raw, summedBody{})
		}
	}
	return out
}

// AppendRedelivery appends a copy of a record whose reconsume times are higher by n.
func AppendRedelivery(dst []byte, r *Record, n int32) []byte {
	dst = append(dst, r.Raw...)
	if n == 0 {
		return dst
	}
	raw := dst[len(dst)-len(r.Raw):]
	times := min(int64(r.ReconsumeTimes)+int64(n), math.MaxInt32)
	binary.BigEndian.PutUint32(raw[posBornHost+hostWidth(r.bornV6())+8+hostWidth(r.storeV6()):], uint32(times))
	if r.HasPropCRC() {
		putPropCRC(raw, summedBody{})
	}
	return dst
}
