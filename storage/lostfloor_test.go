package storage

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// unsyncedStore is a killed store. Its log has four segments, and only a part of the first one is synced.
type unsyncedStore struct {
	disk    *vfs.Mem
	records [][]byte
	synced  ha.LogOffset
}

// newUnsyncedStore writes the store. With failedSync its unsynced pages are clean, although the device lacks them.
func newUnsyncedStore(t *testing.T, failedSync bool) unsyncedStore {
	t.Helper()
	disk := vfs.NewMem(vfs.MemOptions{}) // not audited, so that the disk itself shows a loss
	a := openStore(t, disk, testOptions(1))
	a.fill(5)
	a.sync()
	a.file()
	a.checkpoint()
	for a.end < 3*testSegment {
		a.append(message("A", 0, strings.Repeat("x", 1000)))
	}
	if failedSync {
		disk.SetFaults(failSegmentSync(1))
		if a.do(Op{Kind: OpSync}).Err == nil {
			t.Fatal("the sync has not failed")
		}
		disk.SetFaults(nil)
	}
	disk.Crash(vfs.ProcessExit, nil)
	return unsyncedStore{disk, a.stored, a.synced}
}

// failSegmentSync fails the nth sync of a segment, and leaves its pages clean.
func failSegmentSync(nth int) *vfs.Rules {
	return vfs.NewRules(vfs.Rule{
		Kind: vfs.OpSync, Prefix: storefs.DirCommitLog, From: nth, Count: 1,
		Fault: vfs.Fault{Err: vfs.ErrIO, Drop: true},
	})
}

// startRepairable starts a store as a broker does. It may fail, or wait at a hole.
func startRepairable(disk *vfs.Mem) (Recovered, error) {
	o := testOptions(2)
	o.Repair = true
	_, rec, err := Open(disk, o)
	return rec, err
}

// checkFloor checks a floor that a start has left, if there is one. It covers what was synced, and nothing that a power loss takes.
func (u unsyncedStore) checkFloor(t *testing.T, disk *vfs.Mem, when string) {
	t.Helper()
	floor, state, err := checkpoint.ReadFloor(disk)
	if err != nil {
		t.Fatalf("%s: %v", when, err)
	}
	if state != checkpoint.FloorGood {
		return
	}
	if floor.Durable < u.synced {
		t.Fatalf("%s: durable offset = %d, want at least %d", when, floor.Durable, u.synced)
	}
	for _, raw := range u.records {
		at := int64(physical(raw))
		file := storefs.SegmentName(storefs.DirCommitLog, at-at%testSegment)
		if at < int64(floor.Durable) && !disk.DurableEqual(file, at%testSegment, raw) {
			t.Fatalf("%s: durable offset = %d, and the record at %d is not durable", when, floor.Durable, at)
		}
	}
}

// checkRestart checks the floor of an interrupted start, and that of the start after it.
func (u unsyncedStore) checkRestart(t *testing.T, disk *vfs.Mem, when string) {
	t.Helper()
	u.checkFloor(t, disk, when)
	if _, err := startRepairable(disk); err != nil {
		t.Fatalf("%s: the next start fails: %v", when, err)
	}
	u.checkFloor(t, disk, when+", and another start")
}

// eachLostFloor runs a test on each unsynced store, with each way to lose its floor.
func eachLostFloor(t *testing.T, test func(t *testing.T, u unsyncedStore, failedSync bool)) {
	losses := map[string]func(vfs.FS) error{
		"missing": func(disk vfs.FS) error { return storefs.RemoveDurably(disk, storefs.NameFloor) },
		"zeroed":  func(disk vfs.FS) error { return vfs.WriteAtomic(disk, storefs.NameFloor, make([]byte, 2*vfs.PageSize)) },
		"garbled": func(disk vfs.FS) error { return vfs.WriteAtomic(disk, storefs.NameFloor, []byte("garbled")) },
	}
	for name, lose := range losses {
		for _, failedSync := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, failed sync %t", name, failedSync), func(t *testing.T) {
				u := newUnsyncedStore(t, failedSync)
				if err := lose(u.disk); err != nil {
					t.Fatal(err)
				}
				test(t, u, failedSync)
			})
		}
	}
}

func TestGuessedFloorCoversOnlyDurableRecords(t *testing.T) {
	eachLostFloor(t, func(t *testing.T, u unsyncedStore, failedSync bool) {
		rec, err := startRepairable(u.disk)
		if err != nil {
			t.Fatal(err)
		}
		if waits := rec.Hole != nil; waits != failedSync {
			t.Errorf("waits at a hole = %t, want %t", waits, failedSync)
		}
		u.checkFloor(t, u.disk, "after the start")
	})
}

func TestGuessedFloorOutlastsACrashOfTheStart(t *testing.T) {
	eachLostFloor(t, func(t *testing.T, u unsyncedStore, _ bool) {
		whole := u.disk.Clone()
		before := whole.OpCount()
		if _, err := startRepairable(whole); err != nil {
			t.Fatal(err)
		}
		for step := range whole.OpCount() - before {
			for _, kind := range []vfs.CrashKind{vfs.ProcessExit, vfs.PowerLoss} {
				disk := u.disk.Clone()
				disk.StopAfter(disk.OpCount() + step)
				_, _ = startRepairable(disk) // it fails where the disk stops
				disk.Crash(kind, vfs.KeepNothing)
				u.checkRestart(t, disk, fmt.Sprintf("%s after %d steps", kind, step))
			}
		}
	})
}

func TestGuessedFloorOutlastsAFailedSyncOfTheStart(t *testing.T) {
	eachLostFloor(t, func(t *testing.T, u unsyncedStore, _ bool) {
		for nth := 1; ; nth++ {
			disk, fault := u.disk.Clone(), failSegmentSync(nth)
			disk.SetFaults(fault)
			_, err := startRepairable(disk)
			if fault.Fired(0) == 0 {
				return
			}
			if !errors.Is(err, vfs.ErrIO) {
				t.Fatalf("sync %d fails: the start gives %v, want %v", nth, err, vfs.ErrIO)
			}
			disk.SetFaults(nil)
			disk.Crash(vfs.ProcessExit, nil)
			u.checkRestart(t, disk, fmt.Sprintf("sync %d fails", nth))
		}
	})
}

func TestStartWithAFloorSyncsNoSegmentBelowIt(t *testing.T) {
	disk := newUnsyncedStore(t, false).disk
	if _, err := startRepairable(disk); err != nil { // it raises the floor into the last segment
		t.Fatal(err)
	}
	disk.Crash(vfs.ProcessExit, nil)
	var synced []string
	disk.SetFaults(vfs.FaultFunc(func(op vfs.Op) vfs.Fault {
		if base, ok := segmentOf(op.Name); ok && op.Kind == vfs.OpSync && base < 3*testSegment {
			synced = append(synced, op.Name)
		}
		return vfs.Fault{}
	}))
	if _, err := startRepairable(disk); err != nil {
		t.Fatal(err)
	}
	if len(synced) > 0 {
		t.Errorf("synced segments = %v, want none", slices.Compact(synced))
	}
}
