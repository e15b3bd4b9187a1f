package workload

import (
	"math"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness/cluster"
	"lockstep/scenarios/internal/harness/setup"
)

// Watchers commit how far they have read, as stock consumers do. A commit that was
// answered is a promise (M5): no failover takes it back. And whatever happens, no
// master knows an offset behind the end of its queue.

// OffsetJudge compares masters with what the watchers were told.
type OffsetJudge struct{ *cluster.Cluster }

// WatchOffsets looks at every new master as it begins to serve.
func WatchOffsets(c *cluster.Cluster) *OffsetJudge {
	r := &OffsetJudge{c}
	r.Each(event.Serving, func(e event.Event) bool { return setup.IsBroker(e.Node) }, func(e event.Event) { r.CheckOffsets(setup.GroupOf(e.Node), e.Node, e.Epoch) })
	return r
}

// promisesOffsets says that the group's policy lets no election take back what was
// answered: every member of the set has it, and it is in no unclean epoch.
func promisesOffsets(r *cluster.Cluster, group string) bool {
	if r.Setup.Mode == broker.ModeClassic && r.Setup.Lossy() {
		return false // a master that lost its page cache is master again
	}
	return (r.Setup.All || r.Setup.Mode == broker.ModeDLedger) && !r.Beyond && r.Judge.Marks[cluster.BudgetExceeded] == 0 && !r.Truth.Refresh(group).Unclean
}

// CheckOffsets compares the offsets a master knows with what consumers were told.
func (r *OffsetJudge) CheckOffsets(group, name string, epoch ha.MasterEpoch) {
	b := r.BrokerAt(name)
	if b == nil {
		return
	}
	for q := range int32(r.Setup.Queues) {
		offset, end, ok := b.ConsumerOffset(setup.WatchGroup, setup.Topic, q)
		if !ok {
			offset = -1
		}
		if offset > end {
			r.Fail("offsets", "beyond-end", "%s, master of epoch %d, knows offset %d of queue %d, which ends at %d", name, epoch, offset, q, end)
		}
		told := r.Load.Offsets[r.Load.QueueName(group, setup.Topic, q)]
		if rec := r.Truth.Refresh(group); told != nil && rec.Unclean && rec.Epoch == epoch {
			told.Done = min(told.Done, offset) // this election lost the rest; later masters owe what it kept
		}
		if told == nil || told.Done < 0 || !promisesOffsets(r.Cluster, group) || epoch < r.Judge.Led[group] {
			continue // one that takes up its epoch late does not know what a later master was told
		}
		least := told.Least(r.World.Now())
		if offset < least {
			r.Fail("offsets", "offset-lost", "%s, master of epoch %d, knows offset %d of queue %d; a commit of %d was answered", name, epoch, offset, q, least)
		}
		if epoch > 1 && least > 0 && epoch != math.MaxInt32 {
			r.Mark("committed offset kept across a failover")
		}
	}
}
