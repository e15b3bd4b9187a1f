package checker

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
)

// soundness is how much of a record its checksums vouch for.
type soundness int

const (
	unparsed soundness = iota
	damagedBody
	soundBody
	soundRecord
)

// checksumProperty is a record's last property, if it has one: ten decimal digits, the lowest first.
const checksumProperty = "__CRC32#"

func soundnessOf(raw []byte) soundness {
	const tail = len(checksumProperty) + 1 + 10 + 1
	checksum := func(b []byte) uint32 { return crc32.ChecksumIEEE(b) & 0x7fffffff }
	r, err := ParseRecord(raw)
	if err != nil {
		return unparsed
	}
	if checksum(r.Body) != binary.BigEndian.Uint32(raw[8:]) {
		return damagedBody
	}
	digits := fmt.Appendf(nil, "%010d", checksum(raw[:r.Size-tail]))
	if slices.Reverse(digits); string(raw[r.Size-tail:r.Size]) != checksumProperty+"\x01"+string(digits)+"\x02" {
		return soundBody
	}
	return soundRecord
}
