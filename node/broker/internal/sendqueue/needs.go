package sendqueue

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/overload"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// Log is the part of replog.Log that tells the state of the group. Each stored send changes it, so the queue asks anew for each.
type Log interface {
	Admit(now node.Now) *replog.Refusal
	IsMaster() bool
	CurrentEpoch() ha.MasterEpoch
	DiskBehind() bool
	WaitTimeout() time.Duration
	End() ha.LogOffset
	Durable() ha.LogOffset
	EssentialEnd() ha.LogOffset
	ProvenEnd() ha.LogOffset
}

// Producer knows what is in a send, and carries out what the queue decides. Each frame is one that it has offered.
type Producer interface {
	// AwaitsIndex reports a send that has to wait until this broker knows what it stored before its start.
	AwaitsIndex(f *wire.Frame) bool
	// Sheddable reports a producer's new message that could time out.
	Sheddable(f *wire.Frame) bool
	// Store appends a send whose turn has come, or refuses it.
	Store(s node.SessionID, f *wire.Frame)
	// Refuse answers a send that will not be stored.
	Refuse(s node.SessionID, f *wire.Frame, why *replog.Refusal)
	// AnswerEarly tells a client that its send still waits.
	AnswerEarly(s node.SessionID, f *wire.Frame)
}

// Router is what this package needs of the broker's connections and its forwarder.
type Router interface {
	// Forward passes on or refuses a send whose turn has come if this broker must not store it, and reports whether it did.
	Forward(s node.SessionID, f *wire.Frame) bool
	// Forwarded is the size of the forwarded sends that have no answer yet, and of all that a master has accepted.
	Forwarded() (owed, accepted overload.Bytes)
	// Forwards reports whether this broker would forward a connection's one-way or other sends once it is no master.
	Forwards(s node.SessionID, oneWay bool) bool
	// HandingOver reports a healthy master that refuses writes because it passes its role on.
	HandingOver() bool
	// TakingOver reports that a master has only just begun to serve. It may refuse writes until its slaves have joined.
	TakingOver() bool
	// Stopping reports that a clean stop has begun.
	Stopping() bool
	// Slow makes a connection's sender pause, or go on.
	Slow(s node.SessionID, on bool)
}
