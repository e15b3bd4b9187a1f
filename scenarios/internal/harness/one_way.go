package harness

import (
	"math"
	"time"

	"lockstep/checker"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness/faultmodel"
)

// OneWaySettles is how long a group without a fault or a limit needs to store the one-way sends that wait.
const OneWaySettles = 3 * time.Second

// OneWayJudged marks a run in which some one-way sends had to be stored.
const OneWayJudged = "one-way sends were judged"

// oneWayDue is the instant before which every one-way send must be stored. A limit on the capacity only delays such a send, and so
// does a planned switch. Any other fault may take those that still wait.
func (r *Run) oneWayDue() int64 {
	const settles = int64(OneWaySettles)
	due := int64(math.MaxInt64)
	for _, s := range r.Judge.Struck {
		if !faultmodel.LimitsCapacity(s.Fault) {
			due = min(due, s.At-settles)
		}
	}
	for i := len(r.Judge.Struck) - 1; i >= 0; i-- {
		s := r.Judge.Struck[i]
		if endless := s.Fault.For == 0; s.At < due && (endless || max(s.At+s.Fault.For, s.Fault.Drained) > due) {
			due = s.At - settles
		}
	}
	return due
}

// AwaitOneWay runs until the one-way sends that a limit has delayed must be stored. A later fault is then no excuse for their loss.
func (r *Run) AwaitOneWay() {
	drained := r.World.Now()
	for _, s := range r.Judge.Struck {
		drained = max(drained, s.Fault.Drained)
	}
	r.World.Run(drained + int64(OneWaySettles))
}

// judgeOneWay looks for the one-way sends that have left their clients, and that no fault can have taken.
func (r *Run) judgeOneWay() {
	if r.Setup.OneWayClients == 0 {
		return
	}
	// Only the window promises this. It does not pace a master that acknowledges alone, whose slaves can then fall so far behind
	// that minInSyncReplicas stops writes for longer than sends wait.
	o := r.Setup.View().Broker(BrokerNode(0, 0))
	outrunsFloor := o.Mode != broker.ModeDLedger && o.Policy().Kind == broker.LocalDurable && o.MinInSync() > 1
	// A later fault that takes acknowledged messages, and retention, can also remove one that was stored and not yet read.
	mayBeRemoved := r.Queue.Lost > 0 || r.Setup.DeletesSegments()
	if r.Judge.Checks.Skips(checker.OneWaySends, !o.HasSendWindow() || outrunsFloor || mayBeRemoved) {
		return
	}
	due, lost := r.oneWayDue(), []*checker.Op(nil)
	for _, s := range r.Queue.Sends {
		if op := s.Op; op.OneWay && op.Status == checker.Unknown && op.Invoke >= Ready && op.Ended != 0 && op.Ended < due {
			r.Mark(OneWayJudged)
			if s.Failed() {
				lost = append(lost, op)
			}
		}
	}
	if len(lost) > 0 {
		r.Fail("one-way", "lost", "%d one-way sends are lost without a fault; the first is %s, at %s", len(lost), lost[0].Key, Instant(lost[0].Invoke))
	}
}
