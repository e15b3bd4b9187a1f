package worlds

import (
	"strings"
	"time"

	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/sim"
	"lockstep/storage"
	"lockstep/storage/vfs/spoil"
)

// A store that has lost lockstep/store, and whose brokerIdentity names another group, looks like that group's.
// The broker must refuse it. This is the one pair of damaged files for which a repair world has an operator.

const garbledNameMark = "garbled identity removed"

// storeFile names a store's owner, under a checksum.
const storeFile = "lockstep/store"

// OnLife follows the advice of that refusal.
func (j *repairJudge) OnLife(l sim.LifeChange) {
	r := j.run
	if l.Phase != sim.Refused || !strings.Contains(l.Reason, "garbled, remove "+storage.NameIdentity) {
		return
	}
	r.After(time.Second, func() {
		if r.BrokerAt(l.Node) != nil || !ownerIsUnknown(r, l.Node) {
			return
		}
		r.Mark(garbledNameMark)
		r.Operator("removes the garbled identity of " + l.Node)
		if err := spoil.Apply(r.Disk(l.Node), storage.NameIdentity, spoil.Missing, 0); err != nil {
			r.Fail("plan", "stale", "%s: %v", l.Node, err)
		}
		r.Operate(func() { r.Strike(sim.Start, 0, l.Node) })
	})
}

// ownerIsUnknown reports whether faults have left no file that names the store's group.
func ownerIsUnknown(r *harness.Run, node string) bool {
	_, named := r.Disk(node).CachedFile(storeFile)
	raw, _ := r.Disk(node).CachedFile(storage.NameIdentity)
	cluster, group, _, _, err := storage.DecodeIdentity(raw)
	garbled := err == nil && (cluster != harness.ClusterName || group != harness.GroupOf(node))
	return !named && garbled && judge.Harmed(r.Truth, node)
}
