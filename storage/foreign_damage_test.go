package storage

import (
	"bytes"
	"testing"

	"lockstep/storage/internal/commitlog"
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

// RocketMQ has stopped cleanly, but without its queues nothing says where its log ends.
func TestMoreOfRocketMQsLogThanCanBeSalvagedIsNotCut(t *testing.T) {
	const segment = 2 * commitlog.MaxSalvage
	j := newJavaStore(t)
	j.add(3)
	j.log[len(j.stored[0])+MinRecord] ^= 1
	name := storefs.SegmentName(storefs.DirCommitLog, 0)
	j.file(name, j.log, segment)
	f, err := j.fsys.Open(name)
	succeed(t, err)
	_, err = f.WriteAt([]byte{1}, segment-1)
	succeed(t, err)
	o := repairOptions(1)
	o.Segment = segment
	_, rec, err := Open(j.fsys, o)
	if err != nil || rec.Hole == nil || rec.Hole.Damage.Log != physical(j.stored[1]) {
		t.Errorf("the log ends at %d, with the hole %+v (%v)", rec.End, rec.Hole, err)
	}
}
