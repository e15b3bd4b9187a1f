package peerstarts

import (
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/wire"
)

// Routes asks the name servers.
type Routes interface {
	// Lookup asks for a route. done gets nil if no name server gives one in time, and at once if none is connected.
	Lookup(topic string, done func(*wire.RouteData))
}

// Consumers is what this package needs of the parts that serve consumers.
type Consumers interface {
	// SeekHot looks among the messages in memory for the first that was stored at a time or later. ok is false if an older
	// message may qualify too.
	SeekHot(que *commitlog.Queue, millis int64) (offset int64, ok bool)
	// BroadcasterOf describes a connected member.
	BroadcasterOf(k metadata.OffsetKey, clientID string) Member
	// PulledAt is when a group that chooses its own offsets began, by the wall clock, or 0 if that is not known.
	PulledAt(k metadata.OffsetKey) int64
	// AdoptStart fixes the start of a group that has none here. See Found.Start.
	AdoptStart(k metadata.OffsetKey, start *metadata.Start)
}
