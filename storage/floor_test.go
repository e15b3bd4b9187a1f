package storage

import (
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

func wantFloor(t *testing.T, disk *vfs.Mem, want ha.LogOffset) {
	t.Helper()
	after := disk.Clone()
	after.Crash(vfs.PowerLoss, vfs.KeepNothing)
	if floor, _, err := checkpoint.ReadFloor(after); err != nil || floor.Durable != want {
		t.Errorf("after a power loss the floor is %+v, want %d (%v)", floor, want, err)
	}
}

func TestOnlyACutLowersARaisedFloor(t *testing.T) {
	disk := vfs.NewMem(vfs.MemOptions{Audited: true})
	a := openStore(t, disk, testOptions(1))
	a.fill(10)
	a.sync()
	earlier := a.end
	wantFloor(t, disk, 0)

	a.fill(10)
	a.must(Op{Kind: OpSync, RaiseFloor: true})
	wantFloor(t, disk, a.end)

	a.must(Op{Kind: OpCheckpoint, Off: earlier, Confirm: earlier})
	wantFloor(t, disk, a.end)

	a.truncate(earlier)
	wantFloor(t, disk, earlier)
	a.checkpoint()
	wantFloor(t, disk, earlier)
}

func TestSyncRaisesTheFloorBesideACheckpoint(t *testing.T) {
	disk := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, disk, testOptions(1))
	a.fill(10)
	a.s.meta.Lock() // as a checkpoint does while it syncs the queues
	defer a.s.meta.Unlock()
	a.must(Op{Kind: OpSync, RaiseFloor: true})
	wantFloor(t, disk, a.end)
}

func TestFloorThatCannotBeRaised(t *testing.T) {
	for fault, succeeds := range map[error]bool{vfs.ErrNoSpace: true, vfs.ErrIO: false} {
		disk := vfs.NewMem(vfs.MemOptions{})
		a := openStore(t, disk, testOptions(1))
		disk.SetFaults(vfs.FaultFunc(func(op vfs.Op) vfs.Fault {
			if op.Kind == vfs.OpWrite && op.Name == storefs.NameFloor {
				return vfs.Fault{Err: fault}
			}
			return vfs.Fault{}
		}))
		at := a.end
		first := a.do(Op{Kind: OpAppend, Off: at, Data: a.build(message("A", 0, "one")), Sync: true, RaiseFloor: true})
		disk.SetFaults(nil)
		next := a.do(Op{Kind: OpSync})
		if (first.Err == nil) != succeeds || (next.Err == nil) != succeeds {
			t.Errorf("with %q the append gives %v, and the next sync %v", fault, first.Err, next.Err)
		}
	}
}
