package scenarios

import (
	"errors"
	"fmt"
	"path"
	"time"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/sim"
	"lockstep/storage"
)

var _ = register(lostIdentity)

// sideIdentityFiles are the files that say who a store is, apart from its broker id.
var sideIdentityFiles = []string{"lockstep/store", "lockstep/boot", storage.NameHighestEpoch}

var lostIdentity = &Drill{
	ID: "M-lost-identity", Name: "lost-identity",
	Story: "All brokers of a group crash and lose brokerIdentity, and the store file, the boot counter or the epoch file too. They come back under their old ids, and the group elects a master.",
	Pin: func(rnd *prng.Source, s *Setup) {
		trio(rnd, s, 2, 3)
		s.Flush, s.Class = broker.SyncFlush, ha.ClassDurable // see removeFiles
	},
	Begin: func(r *Run) {
		r.stage("lost-identity", func(f *sim.Fault) {
			for i := range r.Setup.Replicas {
				node := BrokerNode(0, i)
				r.strike(sim.CrashExit, 3*time.Second, node)
				r.after(time.Second, func() {
					r.removeFiles(node, storage.NameIdentity, sideIdentityFiles[uint64(f.Arg)%uint64(len(sideIdentityFiles))])
				})
			}
		})
	},
	Faults: func(c *Cast) []*sim.Fault {
		return []*sim.Fault{Stage("lost-identity", c.Between(2*time.Second, 5*time.Second), 0, c.Rnd.Between(0, 2))}
	},
	Chaos: int64(30 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"files removed"}},
	Assertions: []Assertion{
		{"ids are kept", "the group has no more members than replicas", func(r *Run) string {
			if n := len(r.Truth.refresh(GroupName(0)).Members); n != r.Setup.Replicas {
				return fmt.Sprintf("%d replicas have %d ids", r.Setup.Replicas, n)
			}
			return ""
		}},
		noLoss,
	},
}

// removeFiles deletes files from the store of a node that is down. It goes through a
// disk image, which holds only what was synced.
func (r *Run) removeFiles(node string, names ...string) {
	disk := r.disk(node).Clone()
	for _, name := range names {
		r.operator("removes " + name + " of " + node)
		if err := errors.Join(disk.Remove(name), disk.SyncDir(path.Dir(name))); err != nil {
			r.fail("plan", "stale", "remove %s of %s: %v", name, node, err)
		}
	}
	r.disk(node).Restore(disk.Snapshot())
	r.mark("files removed")
}
