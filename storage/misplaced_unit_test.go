package storage

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// exchangeQueueFiles gives two files of the queue A/0 each other's content.
func exchangeQueueFiles(t *testing.T, fsys *vfs.Mem, o Options, files [2]int) {
	t.Helper()
	var names [2]string
	for i, file := range files {
		names[i] = storefs.SegmentName(consumequeue.Dir("A", 0), int64(file*o.QueueUnits*consumequeue.UnitBytes))
	}
	first, errFirst := vfs.ReadFile(fsys, names[0])
	second, errSecond := vfs.ReadFile(fsys, names[1])
	succeed(t, errors.Join(errFirst, errSecond, vfs.WriteAtomic(fsys, names[0], second), vfs.WriteAtomic(fsys, names[1], first)))
}

// A damaged record cannot say that its unit lies in the wrong place. That unit must hide no other message.
func TestMisplacedUnitOfADamagedRecord(t *testing.T) {
	o := repairOptions(2)
	o.QueueUnits = 8
	for _, messages := range []int{20, 24, 28} {
		whole := vfs.NewMem(vfs.MemOptions{})
		a := openStore(t, whole, o)
		for i := range messages {
			a.append(message("A", 0, body(i)+strings.Repeat("x", 500))) // in more than one segment
		}
		a.sync()
		a.file()
		a.listQueuesNow(a.end)
		a.checkpoint()
		crashed := whole.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
		a.stop()

		try := func(t *testing.T, fsys *vfs.Mem, files [2]int, damaged int, at int64) {
			exchangeQueueFiles(t, fsys, o, files)
			spoilLog(t, fsys, physical(a.stored[damaged])+storefs.LogOff(at), 1)
			b := openWithoutCopy(t, fsys, o)
			if next := b.next[consumequeue.Key{Topic: "A"}]; next != int64(messages) {
				t.Errorf("the queue ends at %d", next)
			}
			for off, want := range a.stored {
				got := b.do(Op{Kind: OpPull, Pull: PullArgs{Topic: "A", Offset: int64(off), MaxMsgs: 1, MaxBytes: MaxPullBytes, Limit: b.end}})
				if off != damaged && LogDamage(got.Err) == nil && !bytes.Equal(got.Bytes, want) {
					t.Errorf("message %d is hidden (%v)", off, got.Err)
				}
			}
		}
		for stop, fsys := range map[string]*vfs.Mem{"stop": whole, "crash": crashed} {
			for _, files := range filePairs((messages + o.QueueUnits - 1) / o.QueueUnits) {
				for damaged := range messages {
					for part, at := range map[string]int64{"header": record.PosMagic, "body": 88} {
						name := fmt.Sprintf("%d messages, %s, files %v, %s of %d", messages, stop, files, part, damaged)
						t.Run(name, func(t *testing.T) { try(t, fsys.Clone(), files, damaged, at) })
					}
				}
			}
		}
	}
}

// The unit is all that tells the queue and offset of a record without a header, so it stays if the log bears it out.
func TestShortQueueKeepsTheUnitsOfDamagedRecords(t *testing.T) {
	const messages, kept = 28, 16
	o := repairOptions(2)
	o.QueueUnits = 8
	whole := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, whole, o)
	for i := range messages {
		a.append(message("A", 0, body(i)))
	}
	a.sync()
	a.file()
	a.listQueuesNow(a.end)
	a.checkpoint()
	for damaged := 1; damaged <= 3; damaged++ {
		fsys := whole.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
		for off := kept; off < messages; off += o.QueueUnits {
			succeed(t, storefs.RemoveDurably(fsys, storefs.SegmentName(consumequeue.Dir("A", 0), int64(off*consumequeue.UnitBytes))))
		}
		for _, lost := range a.stored[kept-damaged : kept] {
			spoilLog(t, fsys, physical(lost)+record.PosMagic, 1)
		}
		rec := openStore(t, fsys, o).must(Op{Kind: OpReopen, Name: string(ReopenPassing)}).Recovered
		if rec.Hole != nil || len(rec.Passed) != damaged || rec.Queues[0].Max != messages {
			t.Errorf("%d damaged: the hole is %+v, %d are passed, and the queues are %+v", damaged, rec.Hole, len(rec.Passed), rec.Queues)
		}
	}
}

func filePairs(files int) (pairs [][2]int) {
	for second := range files {
		for first := range second {
			pairs = append(pairs, [2]int{first, second})
		}
	}
	return pairs
}
