package consume

import (
	"lockstep/node"
	"lockstep/node/wire"
)

// Confirmer calls then once, and says whether this master has proved since the call that it has no successor.
type Confirmer func(then func(confirmed bool))

// Overview is what only the whole broker knows about itself and a connection.
type Overview interface {
	// IsCurrent reports whether a replica's log may answer for the group (Q2).
	IsCurrent() bool
	// HasSeenLiveLog reports that this process has served as a master, or has caught up with one.
	HasSeenLiveLog() bool
	// KnowsCaller reports whether the users that have admitted a caller are up to date on this broker.
	KnowsCaller(caller wire.Caller) bool
	// ServeAgain takes a client's request that has waited as if it had just arrived.
	ServeAgain(s node.SessionID, f *wire.Frame)
	// Revoked returns the remark that refuses a waiting pull whose user has lost the right to it, or "".
	Revoked(s node.SessionID, user wire.Caller, group, topic string) string
}
