package storage

import (
	"errors"
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// flipUnit damages a byte of a consume queue unit, on the device and in the cache.
func flipUnit(t *testing.T, fsys *vfs.Mem, o Options, dir string, off int64, at int, mask byte) {
	t.Helper()
	pos, size := off*consumequeue.UnitBytes+int64(at), int64(o.QueueUnits)*consumequeue.UnitBytes
	f, err := fsys.Open(storefs.SegmentName(dir, pos/size*size))
	if err != nil {
		t.Fatal(err)
	}
	var b [1]byte
	_, err = f.ReadAt(b[:], pos%size)
	b[0] ^= mask
	if _, err2 := f.WriteAt(b[:], pos%size); errors.Join(err, err2, f.Sync(), f.Close()) != nil {
		t.Fatal(err, err2)
	}
}

// consume reads a queue from its start as a consumer does, until damage is reported
// or nothing more comes.
func (a *appender) consume(topic string, queue int32) (messages int, err error) {
	a.t.Helper()
	for off := int64(0); ; {
		r := a.do(Op{Kind: OpPull, Pull: PullArgs{Topic: topic, Queue: queue, Offset: off, MaxMsgs: 4, MaxBytes: MaxPullBytes, Limit: a.end}})
		if messages += r.Pull.Matched; r.Err != nil || r.Pull.Next == off {
			return messages, r.Err
		}
		off = r.Pull.Next
	}
}

// TestDamagedQueueIsRepaired flips bytes of consume queue units. Whatever the unit then
// says, no message is passed over and no consumer waits in front of it for ever: the
// unit is rebuilt from the log, whether it was damaged before the start or after.
func TestDamagedQueueIsRepaired(t *testing.T) {
	const messages = 20
	o := testOptions(1)
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, o)
	for i := range messages {
		a.append(message("A", 0, body(i)), message("B", 0, body(i)))
	}
	a.sync()
	a.file()
	a.stop()
	for off := range int64(messages) {
		for at := range 12 { // log offset and size; a tag leads to no wrong record
			for _, mask := range []byte{0x01, 0x80, 0xFF} {
				for _, running := range []bool{true, false} {
					m := fsys.Clone()
					if !running {
						flipUnit(t, m, o, consumequeue.Dir("A", 0), off, at, mask)
					}
					b := openStore(t, m, testOptions(2))
					if running {
						flipUnit(t, m, o, consumequeue.Dir("A", 0), off, at, mask)
					}
					if n, err := b.consume("A", 0); n != messages || err != nil {
						t.Fatalf("unit %d byte %d ^ %#x, running %v: %d messages, then %v", off, at, mask, running, n, err)
					}
				}
			}
		}
	}
	// The remedy helps.
	flipUnit(t, fsys, o, consumequeue.Dir("A", 0), 3, 0, 0x80)
	if err := storefs.RemoveTree(fsys, consumequeue.Dir("A", 0), 0); err != nil {
		t.Fatal(err)
	}
	b := openStore(t, fsys, testOptions(2))
	b.checkContents(a.stored)
}

// TestDamagedMetaQueue: topics, groups, offsets and epochs are read through queues at
// each start. None of them is forgotten because a unit is damaged.
func TestDamagedMetaQueue(t *testing.T) {
	o := testOptions(1)
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, o)
	a.append(part(1, 1, 2), part(1, 2, 2), delta("a"), delta("b"), delta("c"))
	for e := range 3 {
		a.append(BarrierDraft(Barrier{Epoch: ha.MasterEpoch(e + 1), Store: a.rec.Identity.Store, Start: a.end}, Host{}, 1))
	}
	a.append(message("T", 0, "last"))
	a.sync()
	a.file()
	a.stop()
	want := openStore(t, fsys.Clone(), testOptions(2)).rec
	for topic, units := range map[string]int64{MetaTopic: 5, BarrierTopic: 3} {
		for off := range units {
			for at := range 12 {
				m := fsys.Clone()
				flipUnit(t, m, o, consumequeue.Dir(topic, MetaQueue), off, at, 0x81)
				s, rec, err := Open(m, testOptions(2))
				if err != nil || len(rec.Meta) != len(want.Meta) || len(rec.Epochs) != len(want.Epochs) {
					t.Fatalf("%s unit %d byte %d: %d records, %d epochs, %v", topic, off, at, len(rec.Meta), len(rec.Epochs), err)
				}
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
}
