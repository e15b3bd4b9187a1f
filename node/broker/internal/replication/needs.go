package replication

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/authority"
	"lockstep/node/broker/internal/replog"
)

// Answerer sends the answer of a request that has waited.
type Answerer interface {
	// Answer is called exactly once for each waiter. Only the verdict Proven may become a success.
	Answer(now node.Now, w replog.Waiter, v replog.Verdict)
	// Overloaded reports that sends are refused for overload, or held back for long.
	Overloaded() bool
}

// Authority is what this package needs of whoever decides the role.
type Authority interface {
	// Advised reports that the controllers judge the replicas' health, and so would order the hand-over of a damaged
	// master.
	Advised() bool
	// EndProlongation shortens the lease to the controllers' last grant. It must come before the proposal of a set that
	// does not prolong it (P27).
	EndProlongation()
	// Floor is minInSyncReplicas, or the group's committed value if that is higher.
	Floor() int
	// HandoverMoves reports that a stopping master need wait no longer for its set, so the step needs another turn.
	HandoverMoves() bool
	// LeaseHeld is always true with writeLease=off. Nothing may be acknowledged while it is false.
	LeaseHeld() bool
	// Successor is the other member that has acknowledged most, or ha.NoBroker.
	Successor() ha.BrokerID
	// View is the controllers' latest word, which may be ahead of the role. The caller must not change it.
	View() *authority.View
}

// Holes is what this package needs of the repair of the log.
type Holes interface {
	// DamagedBelow covers only known damage. The master then lets no slave discard its own copy of that part (P19).
	DamagedBelow(end ha.LogOffset) bool
}

// Controllers is what this package needs of the link to the controllers.
type Controllers interface {
	// BelieveAnswer takes a record from a controller's answer. It may call Quorum.AdoptSet before it returns.
	BelieveAnswer(v authority.View)
	// Hurry brings the next report of this broker's role and health forward.
	Hurry()
	// LeaderDenies follows the answer "not the leader", and begins the search for the new one.
	LeaderDenies()
	// LeaderSession is the connection to the leading controller, or 0. If it changes, an open request has an unknown
	// outcome.
	LeaderSession() node.SessionID
	// PollNow brings the next request for the group's record forward.
	PollNow()
	// RequestTimeout is the time after which a request to the leading controller has an unknown outcome.
	RequestTimeout() time.Duration
	// SuspectLeader asks all controllers who leads, because a request got no answer.
	SuspectLeader()
	// Withholds reports the controllers' order to confirm no master. An election relies on it (P27).
	Withholds() bool
}
