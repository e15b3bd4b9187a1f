package storage

import (
	"testing"

	"lockstep/internal/ha"
)

// RocketMQ's queues say how far a cleanly stopped log reaches, so damage further down cuts nothing.
func TestDamagedJavaStoreKeepsItsEnd(t *testing.T) {
	for _, repair := range []bool{false, true} {
		j := newJavaStore(t)
		j.add(100)
		j.log[int(physical(j.stored[40]))+90] ^= 1
		j.write(true, 100)
		o := testOptions(1)
		o.Repair = repair
		_, rec, err := Open(j.fsys, o)
		if err != nil || rec.End != ha.LogOffset(len(j.log)) || rec.TornBytes != 0 {
			t.Errorf("repair %v: the log ends at %d of %d, and %d bytes were cut: %v", repair, rec.End, len(j.log), rec.TornBytes, err)
		}
	}
}
