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
	Answer(now node.Now, w replog.Waiter, v replog.Verdict)
}

// Authority is what this package needs of whoever decides the role.
type Authority interface {
	Advised() bool
	EndProlongation()
	Floor() int
	HandoverMoves() bool
	LeaseHeld() bool
	Successor() ha.BrokerID
	View() *authority.View
}

// Holes is what this package needs of the repair of the log.
type Holes interface {
	DamagedBelow(end ha.LogOffset) bool
}

// Controllers is what this package needs of the link to the controllers.
type Controllers interface {
	BelieveAnswer(v authority.View)
	Hurry()
	LeaderDenies()
	LeaderSession() node.SessionID
	PollNow()
	RequestTimeout() time.Duration
	SuspectLeader()
	Withholds() bool
}
