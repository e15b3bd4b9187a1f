package recovery

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/invariant"
)

// Action is what a broker does next.
type Action uint8

// The actions. Cut, Clear, Expire, Drop and StartOver cannot be undone, and neither can a classic master's Proceed.
const (
	// Wait changes nothing. The broker goes on asking.
	Wait Action = iota
	// Proceed takes the role, or follows the master.
	Proceed
	// Recover opens the store again, now that it has more records.
	Recover
	// Pass opens the store again, and leaves damaged messages in the log for a later repair.
	Pass
	// Cut salvages and removes the log from Plan.At on.
	Cut
	// Clear salvages and removes stale records from Plan.At on. The store still knows what it should hold there.
	Clear
	// Expire removes the segments up to and including that of the hole.
	Expire
	// LeaveGap starts without the oldest segments, and remembers that they are missing.
	LeaveGap
	// Drop forgets missing oldest segments for good.
	Drop
	// Copy appends the next records of the peer Plan.From.
	Copy
	// Move lets an empty log begin at Plan.At.
	Move
	// Sample asks the master for its first records, from Plan.At, and keeps the log meanwhile.
	Sample
	// StartOver salvages and empties the log, which then begins at Plan.At.
	StartOver
	// Refuse keeps the store, and takes no part until an operator has acted.
	Refuse
	// AdviseEmpty tells the operator to empty the store.
	AdviseEmpty
)

// Plan is the decision for one piece of evidence.
type Plan struct {
	Action Action
	Reason Reason
	// Deadline is the value of Evidence.Waited at which the plan ends by itself, or 0 if only new evidence ends it.
	Deadline time.Duration
	// At is the offset of a Cut, Move, Sample or StartOver, or where two logs part.
	At ha.LogOffset
	// From is the peer that the plan is about, if there is one.
	From *Peer
}

// row is one case of the table.
type row struct {
	reason Reason
	holds  func(*Evidence) bool
	action Action
	// limit is the time after which the row no longer applies, or 0. The rows behind it then act on silence.
	limit time.Duration
}

// Decide returns the plan of the first row of the stage that applies.
func Decide(e *Evidence) Plan {
	for _, r := range table[e.Stage] {
		timedOut := r.limit > 0 && e.Waited >= r.limit
		if !timedOut && r.holds(e) {
			return Plan{Action: r.action, Reason: r.reason, Deadline: r.limit, At: e.offsetFor(r.action), From: e.peerFor(r)}
		}
	}
	invariant.That(false, "no row of stage %d applies", e.Stage)
	return Plan{}
}

func (e *Evidence) offsetFor(a Action) ha.LogOffset {
	switch {
	case e.Stage == AtHole:
		return e.Own.Hole.Damage.Log
	case e.Stage != Joining:
		return e.Own.End
	case a == Move || a == Sample || a == StartOver:
		return e.Join.Master.First
	}
	at, _ := e.joinsAt()
	return at
}

func (e *Evidence) peerFor(r row) *Peer {
	switch {
	case e.Stage != BeforeLeading:
		return nil
	case r.reason == SecondMaster:
		return e.runningMaster()
	case r.action == Copy:
		return e.source()
	}
	return e.furthestAhead()
}
