package promise

import (
	"fmt"
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

func TestOnlyASlaveThatDeletedDamageMayLackItsCheckpoint(t *testing.T) {
	const segment, none = 100, -1
	file := func(start ha.LogOffset) string { return fmt.Sprintf("commitlog/%020d", start) }
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct {
		damaged, first           ha.LogOffset
		repaired, serves, exempt bool
	}{
		"the checkpoint's segment was damaged": {damaged: 100, first: 200, exempt: true},
		"a later segment was damaged":          {damaged: 200, first: 300, exempt: true},
		"an earlier segment was damaged":       {damaged: 0, first: 200},
		"the damaged segment is still there":   {damaged: 200, first: 200},
		"the checkpoint is still there":        {damaged: 100, first: 100},
		"the damage was repaired first":        {damaged: 100, first: 200, repaired: true},
		"the broker is master":                 {damaged: 100, first: 200, serves: true},
		"the disk is sound":                    {damaged: none, first: 200},
	} {
		b, disk := brokerState{log: Log{tables: tables{rows: map[Row]string{}}}}, vfs.NewMem(vfs.MemOptions{})
		for i, part := range []uint32{1, 2, 1} { // the second checkpoint stays incomplete
			header := storage.MetaHeader{Version: 1, Checkpoint: true, ID: 1, Part: part, Parts: 2}
			b.log.tables.apply(ha.LogOffset(150+i*segment), header.Append(nil))
		}
		write := func(start ha.LogOffset) { must(vfs.WriteAtomic(disk, file(start), make([]byte, segment))) }
		must(vfs.MkdirAllSync(disk, "commitlog"))
		for start := range ha.LogOffset(4) {
			write(start * segment)
		}
		if c.damaged != none {
			must(disk.Rot(file(c.damaged), 70, 1))
		}
		b.damaged.note(disk)
		if c.repaired {
			write(c.damaged)
		}
		for start := ha.LogOffset(0); start < c.first; start += segment {
			b.damaged.note(disk)
			must(disk.Remove(file(start)))
		}
		b.damaged.note(disk)
		if got := b.awaitsCheckpoint(c.first, segment, c.serves); got != c.exempt {
			t.Errorf("%s: exempt is %v", name, got)
		}
	}
}
