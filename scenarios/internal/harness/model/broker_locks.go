package model

import (
	"slices"
	"time"

	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
)

// Package promise demands that a lock has one owner. These rows demand that a free lock is granted.

// lockRequest names who has asked a broker for a lock.
type lockRequest struct {
	row    promise.Row
	client string
}

func lockRow(body *wire.LockBatchRequest, q wire.MessageQueue) promise.Row {
	return promise.QueueRow("lock", body.ConsumerGroup, q.Topic, q.QueueID)
}

func noteLock(x *Exchange) {
	body := promise.FromJSON[wire.LockBatchRequest](string(x.Request.Body))
	for _, q := range body.Queues {
		x.broker.lockAsked[lockRequest{lockRow(&body, q), body.ClientID}] = x.Asked
	}
}

func (x *Exchange) refusesLocks(body *wire.LockBatchRequest) {
	x.writesAsMaster()
	illegal := !isGroupName(body.ConsumerGroup) || body.ClientID == "" || len(body.ClientID) > longestClientID
	x.RefusesIf(Known(illegal), wire.CodeInvalidParameter, "the group or the client id is illegal")
}

func allowsLock(x *Exchange, body *wire.LockBatchRequest) {
	x.refusesLocks(body)
	got, ok := Body[wire.LockBatchResponse](x)
	if !ok {
		return
	}
	for i, q := range got.Locked {
		if !slices.Contains(body.Queues, q) || slices.Contains(got.Locked[:i], q) {
			x.Wrong("it grants %v, which was not asked for", q)
		}
	}
	o := x.options()
	// A master that waits for its disk or a replica admits no record, and grants no lock that a successor could lack.
	if !x.writable || x.groupTroubled(x.Asked) || x.doubtsLocks() || setup.HasFewLocks(o) || setup.HasFewWaiters(o) {
		return
	}
	lasts := int64(o.RebalanceLockMaxLiveTime+o.RebalanceLockMaxLiveTime/5) + int64(time.Second)
	for _, q := range body.Queues {
		row := lockRow(body, q)
		free := Holds(x.values(row), func(owner string) bool {
			renewed := max(x.broker.lockAsked[lockRequest{row, owner}], x.broker.changedAt)
			return owner == "" || owner == body.ClientID || x.Asked > renewed+lasts && x.AllCalm(renewed) && !x.clockDisturbed()
		})
		if free.Always && q.QueueID >= 0 && q.Topic != "" && !slices.Contains(got.Locked, q) {
			x.Wrong("it leaves out queue %d, which no other client holds", q.QueueID)
		}
	}
}

// doubtsLocks reports a new master whose log lacks the epoch before its own. That one may have renewed locks which this log has ended.
func (x *Exchange) doubtsLocks() bool {
	live := x.options().RebalanceLockMaxLiveTime
	if x.truth.Mode() != broker.ModeController || time.Duration(x.Asked-x.broker.changedAt) > 2*live && x.Calm(x.name, x.broker.changedAt) {
		return false
	}
	past := x.truth.Past(x.group(), x.truth.ID(x.name), x.judge.BeginOf(x.group(), x.epoch))
	return x.epoch > 1 && (len(past) == 0 || past[len(past)-1].Epoch < x.epoch-1)
}

// allowsUnlock demands that the log ends the client's locks, unless it has asked for them again.
func allowsUnlock(x *Exchange, body *wire.LockBatchRequest) {
	x.refusesLocks(body)
	if !x.Succeeded() || !x.writable {
		return
	}
	for _, q := range body.Queues {
		row := lockRow(body, q)
		kept := Holds(x.values(row), func(owner string) bool { return owner == body.ClientID })
		if kept.Always && x.broker.lockAsked[lockRequest{row, body.ClientID}] < x.Asked && x.AllCalm(x.Asked) {
			x.Wrong("the log keeps the lock of queue %d", q.QueueID)
		}
	}
}

// drawLock leaves a small table of locks to the workload "locks", whose probe needs room.
func drawLock(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		if setup.HasFewLocks(d.setup.View().Broker(d.Node)) {
			return none
		}
		body := wire.LockBatchRequest{ConsumerGroup: "drill-asker-ordered", ClientID: rarely(d, d.ownClient(), "")}
		for _, id := range setup.Pick(d.Rnd, []int32{0}, []int32{1}, []int32{0, 1, 2}, []int32{-1, 3}) {
			body.Queues = append(body.Queues, wire.MessageQueue{BrokerName: setup.GroupOf(d.Node), Topic: setup.Topic, QueueID: id})
		}
		return askWithBody(code, body)
	}
}
