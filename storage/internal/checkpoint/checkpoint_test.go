package checkpoint

import (
	"encoding/binary"
	"testing"
)

func FuzzFloor(f *testing.F) {
	f.Add(Floor{Durable: 1, Confirm: 2, Dispatched: 3, seq: 4}.encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		if m, ok := decodeFloor(b); ok && (m.Durable < 0 || binary.BigEndian.Uint64(m.encode()[8:]) != m.seq) {
			t.Fatalf("decoded %+v", m)
		}
	})
}
