package storage

import (
	"bytes"
	"testing"

	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// RocketMQ's queues say how far a cleanly stopped log reaches, and its checkpoint which segments a
// crashed one had flushed. Damage below that cuts nothing.
func TestDamagedJavaStoreIsNotCut(t *testing.T) {
	const messages = 100
	for damaged := 0; damaged < messages; damaged += 3 {
		for _, c := range []struct{ clean, repair bool }{{true, false}, {true, true}, {false, false}, {false, true}} {
			j := newJavaStore(t)
			j.add(messages)
			at, last := int(physical(j.stored[damaged])), len(j.log)/testSegment*testSegment
			if !c.clean && at >= last {
				continue // it may be a torn write
			}
			j.log[at+88] ^= 1 // in the body
			j.write(c.clean, messages)
			o := testOptions(1)
			o.Repair = c.repair
			if _, _, err := Open(j.fsys, o); err != nil {
				t.Fatal(err)
			}
			kept, err := vfs.ReadFile(j.fsys, storefs.SegmentName(storefs.DirCommitLog, int64(last)))
			if err != nil || !bytes.HasPrefix(kept, j.log[last:]) {
				t.Errorf("%+v: damage in record %d has cut the last segment: %v", c, damaged, err)
			}
		}
	}
}
