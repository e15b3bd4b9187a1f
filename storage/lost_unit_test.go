package storage

import (
	"errors"
	"testing"

	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// zeroUnits loses the units [from, to) of a queue's first file.
func zeroUnits(t *testing.T, fsys *vfs.Mem, dir string, from, to int) {
	t.Helper()
	f, err := fsys.Open(storefs.SegmentName(dir, 0))
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.WriteAt(make([]byte, (to-from)*consumequeue.UnitBytes), int64(from*consumequeue.UnitBytes))
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		t.Fatal(err)
	}
}

// A truncation keeps exactly the units of the records below it, for every run of lost units and every damaged record.
func TestCutBesideLostUnits(t *testing.T) {
	const messages = 6
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, testOptions(1))
	for i := range messages {
		a.append(message("A", 0, body(i)), message("B", 0, body(i)))
	}
	a.sync()
	a.file()
	a.stop()
	try := func(from, to, damaged, cut int) {
		m := fsys.Clone()
		b := openStore(t, m, testOptions(2))
		zeroUnits(t, m, consumequeue.Dir("A", 0), from, to)
		flipByte(t, m, storefs.SegmentName(storefs.DirCommitLog, 0), int64(physical(a.stored[damaged]))+88) // in the body
		for _, q := range b.truncate(physical(a.stored[cut])).Queues {
			if want := int64(cut+1) / 2; q.Topic == "A" && q.Max != want {
				t.Errorf("units %d to %d lost, record %d damaged, cut at record %d: the queue ends at %d, want %d", from, to, damaged, cut, q.Max, want)
			}
		}
	}
	for from := range messages {
		for to := from + 1; to <= messages; to++ {
			for damaged := range a.stored {
				for cut := 1; cut < len(a.stored); cut++ {
					try(from, to, damaged, cut)
				}
			}
		}
	}
}
