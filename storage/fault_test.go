package storage

import (
	"slices"
	"testing"

	"lockstep/storage/vfs"
	"lockstep/storage/vfs/crashenum"
)

// TestFaultAtEveryStep lets each step of the crash programs fail in turn, then takes the
// power. A full disk spoils nothing: the operation is tried again and the program goes on.
// An I/O error may end the life, and what was acknowledged before it is still there.
func TestFaultAtEveryStep(t *testing.T) {
	takesRoom := []vfs.OpKind{vfs.OpCreate, vfs.OpWrite, vfs.OpAllocate}
	changes := append([]vfs.OpKind{vfs.OpSync, vfs.OpSyncDir, vfs.OpTruncate, vfs.OpRename, vfs.OpRemove, vfs.OpMkdir}, takesRoom...)
	for _, c := range sampledCrashCases(t) {
		t.Run(c.name, func(t *testing.T) {
			c.fail(t, takesRoom, vfs.ErrNoSpace)
			c.fail(t, changes, vfs.ErrIO)
		})
	}
}

// fail runs the program as often as it has steps of these kinds, and fails another one
// each time.
func (c crashCase) fail(t *testing.T, kinds []vfs.OpKind, fault error) {
	c.cfg.Torn = c.cfg.Torn || fault == vfs.ErrIO // such a store may call itself suspect
	start, base := c.start(t)
	for step, fired := 1, true; fired; step++ {
		fsys, seen := start.Clone(), 0
		fsys.SetFaults(vfs.FaultFunc(func(op vfs.Op) vfs.Fault {
			if slices.Contains(kinds, op.Kind) {
				if seen++; seen == step {
					return vfs.Fault{Err: fault, Done: op.Len / 2, Drop: true}
				}
			}
			return vfs.Fault{}
		}))
		h, err := c.live(t, fsys, base, true)
		fired = seen >= step
		fsys.SetFaults(nil)
		if err != nil && fault == vfs.ErrNoSpace {
			t.Errorf("%v at step %d: %v", fault, step, err)
		}
		fsys.Crash(vfs.PowerLoss, vfs.KeepNothing)
		if err := c.check(t, crashenum.State{FS: fsys}, &h); err != nil {
			t.Errorf("%v at step %d, then loss of power: %v", fault, step, err)
		}
	}
}
