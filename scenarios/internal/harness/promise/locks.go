package promise

import (
	"slices"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim/testbed/script"
)

// A queue lock is in the log when it is granted, and has one owner at a time. An unlock promises nothing.
var _ = declare(
	Promise{"lock", []int32{wire.ReqLockBatch}, readLock},
	Promise{"unlock", []int32{wire.ReqUnlockBatch}, readUnlock},
)

// lockHistory holds what each client was last told of each lock.
type lockHistory map[groupRowKey][]*lockOwner

type lockOwner struct {
	client   string
	granted  Arrival // the arrival of the request that last got the lock
	released int     // the Arrival.Number of its last unlock
	record   string  // the ledger's key of the grant
}

func (h lockHistory) owner(k groupRowKey, client string) *lockOwner {
	i := slices.IndexFunc(h[k], func(o *lockOwner) bool { return o.client == client })
	if i < 0 {
		i, h[k] = len(h[k]), append(h[k], &lockOwner{client: client})
	}
	return h[k][i]
}

func readUnlock(f *wire.Frame) *Claim {
	asked := FromJSON[wire.LockBatchRequest](string(f.Body))
	return &Claim{Arrived: func(w *Watch, group string, at Arrival) {
		for _, q := range asked.Queues {
			w.locks.owner(groupRowKey{group, QueueRow("lock", asked.ConsumerGroup, q.Topic, q.QueueID)}, asked.ClientID).released = at.Number
		}
	}}
}

func readLock(f *wire.Frame) *Claim {
	asked := FromJSON[wire.LockBatchRequest](string(f.Body))
	var rows []Row
	granted := func(answer *wire.Frame) []Row {
		for _, q := range FromJSON[wire.LockBatchResponse](string(answer.Body)).Locked {
			rows = append(rows, QueueRow("lock", asked.ConsumerGroup, q.Topic, q.QueueID))
		}
		return rows
	}
	return &Claim{About: "of " + asked.ClientID, Renews: true,
		Witnesses: func(answer *wire.Frame, log View) (all []ha.LogOffset, ok bool) {
			for _, row := range granted(answer) {
				at, ok := log.Sets(row, is(asked.ClientID))
				if !ok {
					return nil, false
				}
				all = append(all, at...)
			}
			return all, true
		},
		Kept: func(w *Watch, made Made) {
			for i, row := range rows {
				w.checkOwner(groupRowKey{setup.GroupOf(made.Node), row}, asked.ClientID, made, made.Keys[i])
			}
		}}
}

// checkOwner demands that the other owners have released a lock or let it expire. A master may answer
// late, so the two periods are compared by when the requests arrived.
func (w *Watch) checkOwner(k groupRowKey, client string, made Made, record string) {
	if made.Epoch < made.Arrival.Newest && !w.fencesLocks() {
		w.skips(checker.LockOwner, true)
		return
	}
	if made.Epoch < made.Arrival.Led && !w.setup.Wild {
		w.fail("deposed-grant", "%s grants %s in epoch %d, and was asked when epoch %d had begun (P22)", made.Node, k.row, made.Epoch, made.Arrival.Led)
	}
	lasts := int64(w.setup.View().Broker(made.Node).RebalanceLockMaxLiveTime) * 9 / 10 // clocks drift
	for _, o := range w.locks[k] {
		held := o.granted.Number > o.released && o.granted.Number < made.Arrival.Number && w.world.Now() < o.granted.At+lasts
		switch {
		case o.client == client:
		case w.skips(checker.LockOwner, held && (w.setup.Wild || w.judge.Ledger.LossAllowed(o.record))), !held:
		case w.judge.Unclean(k.group) && o.granted.Newest < made.Epoch:
			w.excuse(checker.DeposedGrant, "%s for %s in epoch %d", k.row, o.client, o.granted.Newest)
		default:
			w.fail("two-lock-owners", "%s grants %s to %s, and %s holds it since %s", made.Node, k.row, client, o.client, script.Instant(o.granted.At))
		}
	}
	o := w.locks.owner(k, client)
	if made.Arrival.Number > o.granted.Number {
		o.granted, o.record = made.Arrival, record
	}
}

// fencesLocks reports whether a replaced master must refuse locks. That needs Raft or leases.
func (w *Watch) fencesLocks() bool {
	return w.truth.Mode() == broker.ModeDLedger || w.setup.Leased()
}
