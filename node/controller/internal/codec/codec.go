// Package codec has the byte layout and the limits that commands, snapshots and frames
// between controllers share.
package codec

import (
	"encoding/binary"
	"fmt"
	"math"

	"lockstep/internal/ha"
	"lockstep/internal/varint"
)

// Bounds of what commands and snapshots may hold. They are checked where requests
// enter and again by every decoder.
const (
	// MaxText bounds names, addresses and check codes, in bytes.
	MaxText = 512
	// MaxMembers bounds the members of one group.
	MaxMembers = 256
	// MaxGroups bounds the broker groups, and apart from them the tombstones.
	MaxGroups = 4096
	// MaxBrokers bounds the members of all groups together, so that the largest state
	// still fits a snapshot (raftstore.MaxSnapshotBytes).
	MaxBrokers = 4096
	// MaxReplicas bounds what brokers say of their group's size and floor, as their own
	// configuration does: a first election waits for so many.
	MaxReplicas = 64
	// MaxControllers bounds the controllers of a cluster.
	MaxControllers = 64
)

// Encoder appends values in the layout of commands and snapshots: unsigned and
// zigzag varints; text and lists behind their length.
type Encoder struct{ Buf []byte }

// Uint64 writes an unsigned varint.
func (w *Encoder) Uint64(v uint64) { w.Buf = binary.AppendUvarint(w.Buf, v) }

// Int writes a zigzag varint.
func (w *Encoder) Int(v int64) { w.Buf = binary.AppendVarint(w.Buf, v) }

// Byte writes one byte.
func (w *Encoder) Byte(v byte) { w.Buf = append(w.Buf, v) }

// Text writes a length and the bytes.
func (w *Encoder) Text(s string) { w.Uint64(uint64(len(s))); w.Buf = append(w.Buf, s...) }

// Fixed writes eight bytes.
func (w *Encoder) Fixed(v uint64) { w.Buf = binary.BigEndian.AppendUint64(w.Buf, v) }

// Member writes an incarnation.
func (w *Encoder) Member(m ha.Incarnation) {
	w.Int(int64(m.Broker))
	w.Text(string(m.Store))
	w.Uint64(uint64(m.Boot))
}

// Bool writes 0 or 1.
func (w *Encoder) Bool(v bool) {
	if v {
		w.Byte(1)
	} else {
		w.Byte(0)
	}
}

// IDs writes a length and the ids.
func (w *Encoder) IDs(s ha.IDs) {
	w.Uint64(uint64(len(s)))
	for _, id := range s {
		w.Int(int64(id))
	}
}

// Decoder is the inverse of encoder. After the first error every value is zero.
type Decoder struct{ varint.Reader }

// NewDecoder reads b.
func NewDecoder(b []byte) Decoder { return Decoder{varint.Reader{Rest: b}} }

// Uint64 reads an unsigned varint.
func (r *Decoder) Uint64() uint64 { return r.Uint(math.MaxUint64) }

// Text reads at most MaxText bytes.
func (r *Decoder) Text() string { return string(r.Bytes(MaxText)) }

// Bool reads 0 or 1.
func (r *Decoder) Bool() bool {
	v := r.Byte()
	if v > 1 {
		r.Fail()
	}
	return v == 1
}

// Fixed reads eight bytes.
func (r *Decoder) Fixed() uint64 {
	if len(r.Rest) < 8 {
		r.Fail()
		return 0
	}
	v := binary.BigEndian.Uint64(r.Rest)
	r.Rest = r.Rest[8:]
	return v
}

// Count reads a length of at most limit.
func (r *Decoder) Count(limit int) int {
	n := r.Uint64()
	if n > uint64(limit) || n > uint64(len(r.Rest)) {
		r.Fail()
		return 0
	}
	return int(n)
}

// Int32 reads a zigzag varint of 32 bits.
func (r *Decoder) Int32() int32 {
	v := r.Int()
	if int64(int32(v)) != v {
		r.Fail()
		return 0
	}
	return int32(v)
}

// Member reads an incarnation.
func (r *Decoder) Member() ha.Incarnation {
	return ha.Incarnation{Broker: ha.BrokerID(r.Int()), Store: ha.StoreID(r.Text()), Boot: ha.Boot(r.Uint32())}
}

// IDs reads ascending ids.
func (r *Decoder) IDs() ha.IDs {
	n := r.Count(MaxMembers)
	if n == 0 {
		return nil
	}
	s := make(ha.IDs, n)
	for i := range s {
		s[i] = ha.BrokerID(r.Int())
		if i > 0 && s[i] <= s[i-1] {
			r.Fail()
		}
	}
	if r.Err != nil {
		return nil
	}
	return s
}

// Uint32 reads an unsigned varint of 32 bits.
func (r *Decoder) Uint32() uint32 {
	v := r.Uint64()
	if v > 1<<32-1 {
		r.Fail()
	}
	return uint32(v)
}

// Enum reads a byte of at most limit.
func (r *Decoder) Enum(limit byte) byte {
	v := r.Byte()
	if v > limit {
		r.Fail()
		return 0
	}
	return v
}

// End returns the first error, or one when bytes are left over.
func (r *Decoder) End(what string) error {
	if r.Err == nil && len(r.Rest) > 0 {
		r.Err = fmt.Errorf("%d bytes too many", len(r.Rest))
	}
	if r.Err != nil {
		return fmt.Errorf("%s: %w", what, r.Err)
	}
	return nil
}
