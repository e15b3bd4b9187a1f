package healing

import (
	"encoding/binary"
	"testing"

	"lockstep/checker"
)

// TestUnitDiffers: an entry that is missing, of another message, size or tag is told.
func TestUnitDiffers(t *testing.T) {
	rec := &checker.Record{Size: 120, Log: 4096, QueueOffset: 3}
	unit := func(log uint64, size uint32, tag uint64) []byte {
		b := make([]byte, unitBytes)
		binary.BigEndian.PutUint64(b, log)
		binary.BigEndian.PutUint32(b[8:], size)
		binary.BigEndian.PutUint64(b[12:], tag)
		return b
	}
	if why := unitDiffers(unit(4096, 120, 0), rec, 0); why != "" {
		t.Errorf("the right entry: %s", why)
	}
	for name, raw := range map[string][]byte{"empty": make([]byte, unitBytes), "another message": unit(8192, 120, 0), "another size": unit(4096, 121, 0), "another tag": unit(4096, 120, 9)} {
		if unitDiffers(raw, rec, 0) == "" {
			t.Errorf("%s passes", name)
		}
	}
	if unitDiffers(nil, rec, 0) == "" {
		t.Error("a missing file passes")
	}
	if got := tagHash([]byte("drill")); got != 95852635 {
		t.Errorf("hash of drill: %d", got)
	}
}
