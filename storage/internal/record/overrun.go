package record

import (
	"bytes"
	"encoding/binary"
)

// Overruns reports whether another record starts inside this one. Check it when a client chose
// the offset: a message body can imitate a record whose lengths reach into later messages.
func (r *Record) Overruns() bool {
	magic := binary.BigEndian.AppendUint32(nil, MagicV1)[:3] // both versions begin alike
	for start := 1; start+PosMagic < len(r.Raw); start++ {
		next := bytes.Index(r.Raw[start+PosMagic:], magic)
		start += next
		if next < 0 || start+posSysFlag > len(r.Raw) {
			break
		}
		if binary.BigEndian.Uint64(r.Raw[start+PosPhysical:]) == uint64(r.Physical)+uint64(start) {
			return true
		}
	}
	return false
}
