package identity

import (
	"errors"
	"fmt"
	"path"
	"time"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
	"lockstep/storage"
)

var _ = harness.Register(theme, lostIdentity)

var lostIdentity = &harness.Drill{
	ID: "M-lost-identity", Name: "lost-identity", Brief: "All brokers lose their identity files",
	Economy: harness.Frugal,
	Story:   "All brokers of a group crash and lose brokerIdentity, and the store file, the boot counter or the epoch file too. They come back under their old ids, and the group elects a master.",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 2, 3)
		s.Flush, s.Class = broker.SyncFlush, ha.ClassDurable // see removeFiles
	},
	Begin: func(r *harness.Run) {
		r.Stage("lost-identity", func(f *sim.Fault) {
			for i := range r.Setup.Replicas {
				node := harness.BrokerNode(0, i)
				r.Strike(sim.CrashExit, 3*time.Second, node)
				r.After(time.Second, func() {
					removeFiles(r, node, storage.NameIdentity, sideIdentityFiles[uint64(f.Arg)%uint64(len(sideIdentityFiles))])
				})
			}
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("lost-identity", c.Between(2*time.Second, 5*time.Second), 0, c.Rnd.Between(0, 2))}
	},
	Chaos: int64(30 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"files removed"}},
	Assertions: []harness.Assertion{
		{Name: "ids are kept", Text: "the group has no more members than replicas", Check: func(r *harness.Run) string {
			if n := len(r.Truth.Refresh(harness.GroupName(0)).Members); n != r.Setup.Replicas {
				return fmt.Sprintf("%d replicas have %d ids", r.Setup.Replicas, n)
			}
			return ""
		}},
		steps.NoLoss,
	},
}

// sideIdentityFiles are the files that say who a store is, apart from its broker id.
var sideIdentityFiles = []string{"lockstep/store", "lockstep/boot", storage.NameHighestEpoch}

// removeFiles deletes files from the store of a node that is down. It goes through a
// disk image, which holds only what was synced.
func removeFiles(r *harness.Run, node string, names ...string) {
	disk := r.Disk(node).Clone()
	for _, name := range names {
		r.Operator("removes " + name + " of " + node)
		if err := errors.Join(disk.Remove(name), disk.SyncDir(path.Dir(name))); err != nil {
			r.Fail("plan", "stale", "remove %s of %s: %v", name, node, err)
		}
	}
	r.Disk(node).Restore(disk.Snapshot())
	r.Mark("files removed")
}
