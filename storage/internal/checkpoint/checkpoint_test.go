package checkpoint

import (
	"encoding/binary"
	"slices"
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

func TestAnyGarbledByteOfTheFlushedOffsetShows(t *testing.T) {
	written := Native{MasterFlushed: 349, Confirm: 349}.Encode(make([]byte, NativeBytes))
	if FlushedIsTorn(written) {
		t.Error("a whole checkpoint counts as torn")
	}
	for i := range 8 {
		garbled := slices.Clone(written)
		garbled[posMasterFlushed+i] ^= 0xA0
		if !FlushedIsTorn(garbled) {
			t.Errorf("byte %d is garbled, and the offset is believed", i)
		}
	}
	clear(written[posFlushedCopy:])
	if FlushedIsTorn(written) || FlushedIsTorn(written[:posConfirm+8]) {
		t.Error("a checkpoint without a copy counts as torn")
	}
}
