package harness

import (
	"testing"

	"lockstep/sim"
	"lockstep/storage/raftstore"
	"lockstep/storage/vfs"
)

// TestPebbleChangesNothing: controllers that keep their log in Pebble go the same way as
// those that keep it in files, also when they are killed and when they lose their disks.
func TestPebbleChangesNothing(t *testing.T) {
	var hashes []string
	for _, pebble := range []string{"true", "false"} {
		r, rep, err := Execute(mustFind(t, "P-controller-amnesia"), 1, RunOptions{Settings: []Option{{"pebble", pebble}}})
		if err != nil {
			t.Fatal(err)
		}
		lives := 0
		for i := range r.raftDisks {
			lives += len(r.raftDisks[i].open)
		}
		if rep.Verdict != Pass || (lives >= 2*r.Setup.Controllers) != (pebble == "true") {
			t.Errorf("pebble=%s: %s, %d lives with Pebble: %s", pebble, rep.Verdict, lives, rep.Reason)
		}
		hashes = append(hashes, rep.Hash)
	}
	if hashes[0] != hashes[1] {
		t.Errorf("hash %s with Pebble and %s with files", hashes[0], hashes[1])
	}
}

// TestPebbleDiskHalfMade: a controller that is killed at any step of its first start
// starts the next time.
func TestPebbleDiskHalfMade(t *testing.T) {
	for step, stopped := uint64(0), true; stopped; step++ {
		r := Run{Setup: Setup{Pebble: true}, raftDisks: make([]raftDisk, 1)}
		disk := vfs.NewMem(vfs.MemOptions{})
		start := func() error {
			_, _, err := r.openRaft(0, sim.Life{Disk: disk}, raftstore.Options{Node: "n0", NewStore: "s"})
			return err
		}
		disk.StopAfter(step)
		if err := start(); (err != nil) != disk.Stopped() {
			t.Fatalf("stopped after step %d: %v", step, err)
		}
		stopped = disk.Stopped()
		disk.Crash(vfs.ProcessExit, nil)
		if err := start(); err != nil {
			t.Errorf("killed after step %d: %v", step, err)
		}
		r.closeRaft()
	}
}
