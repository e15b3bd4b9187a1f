package boot

import (
	"testing"

	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/storage/raftstore"
	"lockstep/storage/vfs"
)

// TestPebbleDiskHalfMade: a controller that is killed at any step of its first start
// starts the next time.
func TestPebbleDiskHalfMade(t *testing.T) {
	for step, stopped := uint64(0), true; stopped; step++ {
		r := New(&setup.Setup{Pebble: true, Controllers: 1}, 0)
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
		r.Close()
	}
}
