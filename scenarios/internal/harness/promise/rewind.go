package promise

import (
	"math"
	"slices"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
)

// A consumer keeps the offset that it is told, and commits it. So no broker may tell less than a commit that it
// owes, unless a later commit has asked for less. "Not found" counts as -1.
//
//   - A master owes the surviving commits that were answered before the query, up to its epoch.
//   - A replica may lag, and owes those that were answered before it last started or stopped leading (Q2).
//   - A classic slave without a master owes only those from before its log was last empty (Q5).
var _ = declare(Promise{"offset query", []int32{wire.ReqQueryConsumerOffset}, withHeader(readQuery)})

// anyEpoch is above every epoch of a run.
const anyEpoch ha.MasterEpoch = math.MaxInt32

func readQuery(h *wire.QueryOffsetRequest) *Claim {
	if h.ConsumerGroup != setup.WatchGroup && h.ConsumerGroup != setup.RebalancingGroup {
		return nil
	}
	row, atArrival := QueueRow("offset", h.ConsumerGroup, h.Topic, h.QueueID), int64(-1)
	check := func(w *Watch, made Made, told int64) {
		if w.skips(checker.OffsetQuery, w.resets[[2]string{h.ConsumerGroup, h.Topic}]) {
			return
		}
		commits, epoch, finding := w.offsets[groupRowKey{setup.GroupOf(made.Node), row}], made.Epoch, "stale-offset"
		if epoch == 0 {
			commits, epoch, finding = answeredBefore(commits, w.OwesSince(made.Node)), anyEpoch, "rewind"
		}
		if least := min(atArrival, leastOffset(commits, epoch, w.judge.Ledger.LossAllowed)); told < least {
			w.fail(finding, "%s answers %d for %s; a commit of %d was answered before", made.Node, told, row, least)
		}
	}
	return &Claim{
		Arrived: func(w *Watch, group string, at Arrival) {
			atArrival = leastOffset(w.offsets[groupRowKey{group, row}], at.Newest, w.judge.Ledger.LossAllowed)
		},
		Kept: func(w *Watch, made Made) {
			var told wire.OffsetResponse
			if made.Answer.Header(&told) == nil {
				check(w, made, told.Offset)
			}
		},
		Refused: func(w *Watch, made Made, _ View) {
			if made.Answer.Head.Code == wire.CodeQueryNotFound {
				check(w, made, -1)
			}
		},
	}
}

// OwedOffset is the least offset that the first group's newest master may tell for a queue of the plain load, or -1.
func (w *Watch) OwedOffset(consumers string, queue int32) int64 {
	if w.WasReset(consumers, setup.Topic) {
		return -1
	}
	commits := w.offsets[groupRowKey{setup.GroupName(0), QueueRow("offset", consumers, setup.Topic, queue)}]
	return leastOffset(commits, anyEpoch, w.judge.Ledger.LossAllowed)
}

// WasReset reports whether a broker has been asked to reset a group's offsets in a topic.
func (w *Watch) WasReset(group, topic string) bool { return w.resets[[2]string{group, topic}] }

// answeredBefore returns the commits as if none had been answered from an instant on.
func answeredBefore(commits []commit, instant int64) []commit {
	commits = slices.Clone(commits)
	for i := range commits {
		if commits[i].answered >= instant {
			commits[i].epoch = 0
		}
	}
	return commits
}

// replicaPast is what decides which commits a broker owes while it is no master.
type replicaPast struct {
	started int64
	// emptyAt is its last start with an empty log, and losses is judge.Losses at that time.
	emptyAt int64
	losses  int
}

// OnEvent follows each broker's replicaPast.
func (w *Watch) OnEvent(e event.Event) {
	if e.Kind != event.Started || !setup.IsBroker(e.Node) {
		return
	}
	past := w.replicas[e.Node]
	past.started = e.At
	if e.Off == 0 {
		past.emptyAt, past.losses = e.At, judge.Losses(w.truth.Truth, e.Node)
	}
	w.replicas[e.Node] = past
}

// OwesSince is the instant before which a replica must know every answered commit.
func (w *Watch) OwesSince(name string) int64 {
	past := w.replicas[name]
	if w.truth.Mode() != broker.ModeClassic || w.nodes.Connected(name, w.broker(name).upstream) {
		_, ledUntil := w.judge.Serving(name)
		return max(past.started, ledUntil)
	}
	// Only a hint tells a restarted slave that its copy was not finished.
	diskFilled := judge.Faults(w.truth.Truth).Suffered(name, faultmodel.FillsDisk, past.emptyAt)
	hintAtRisk := diskFilled || judge.Losses(w.truth.Truth, name) > past.losses
	if past.emptyAt < past.started && hintAtRisk {
		return 0
	}
	return past.emptyAt
}
