package pending

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/node/broker/internal/overload"
)

// Handler decides what becomes of the messages of one kind.
type Handler interface {
	// Due is called when a message's time has come.
	Due(m *Message) Outcome
	// Adopt is called for a message that a Java broker left pending.
	Adopt(m *Message) Outcome
}

// Outcome is a Handler's decision: Next replaces the message, or it is due Again later.
type Outcome struct {
	Next  *Message
	Again time.Duration
}

// Window is what this package needs of the send window.
type Window interface {
	// ReleaseRoom is how many bytes of messages may be appended now, after a batch that ended there.
	ReleaseRoom(lastBatch ha.LogOffset) overload.Bytes
}

// Disk is what this package needs of the local commit log.
type Disk interface {
	// FullWhilePinned reports that sends are refused until the pinned segment is deleted, although the allocated segments
	// have room for its messages.
	FullWhilePinned() bool
	// LostForGood reports that a read has failed on a pinned segment which was removed, and which no replica supplies.
	LostForGood(err error) bool
	// Pinned is the end of a segment that only pending messages keep from retention, or 0. The master must copy them to
	// the log's end.
	Pinned() ha.LogOffset
	// Written is the end of what a disk read can find.
	Written() ha.LogOffset
}
