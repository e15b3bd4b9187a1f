package checker

import (
	"hash/crc32"
	"math"
)

// OpKind is what a client did.
type OpKind uint8

// The operations of a client history.
const (
	Send OpKind = iota + 1
	Read        // one message delivered by a pull
)

// Status is how an operation ended for its client. Unknown is never failed.
type Status uint8

// The outcomes.
const (
	Done    Status = iota + 1
	Unknown        // may or may not have happened, now or later
	Refused        // definitely did not happen and never will
)

// Open is the Return of an operation that may still act.
const Open int64 = math.MaxInt64

// Op is one operation of one client, in world time (never a node's clock).
type Op struct {
	Client int
	Kind   OpKind
	Status Status
	OneWay bool   // a send that asks for no answer, and so is never Done
	Key    string // unique per logical message
	Queue  string // broker group, topic and queue with '/' between them: one append-only log
	Offset int64  // queue offset: result of a Done send, place of a Read
	Invoke int64  // nanoseconds
	Return int64  // nanoseconds; Open while unknown
	// Ended is when the client waited no longer, nanoseconds: an unknown outcome stays
	// open, its client does not. 0: with Return.
	Ended int64
	// UnknownTries is how many tries of a send ended unknown: each may have left
	// one copy.
	UnknownTries int
	Sum          uint64 // of the body sent or read, see Sum; 0 when nobody kept it
}

// ended is when the client waited no longer.
func (op *Op) ended() int64 {
	if op.Ended > 0 {
		return op.Ended
	}
	return op.Return
}

// Sum is a checksum of a message's body, never 0.
func Sum(body []byte) uint64 { return 1<<32 | uint64(crc32.Checksum(body, castagnoli)) }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Entry is one place of a queue at the end of a run.
type Entry struct {
	Offset int64
	Key    string
	Sum    uint64 // of its body, see Sum; 0 when nobody looked
	// GivenUp says that an operator has replaced it by a placeholder, which consumers pass.
	GivenUp bool
}

// History is everything the queue judges look at.
type History struct {
	Ops []Op
	// Final is each queue as the last master serves it, ascending offsets.
	Final map[string][]Entry
	// LossAllowed says that the ledger accepts the loss of this key.
	LossAllowed func(key string) bool
	// MinClients and MinOverlap guard against histories that cannot show anything:
	// fewer clients than that, or fewer pairs of overlapping operations, is vacuous.
	MinClients int
	MinOverlap int
	// Expires says that retention may have removed the beginning of a queue; otherwise
	// each begins at offset 0.
	Expires bool
	// FromFirst says that consumers read each queue from its beginning and had the chance
	// to read all of it.
	FromFirst bool
	// MayHaveExpired says that some broker has let the message of a key expire, so a consumer may pass it.
	MayHaveExpired func(key string) bool
	// Excused is not used: this judge has no excuse.
	Excused *Excused
	// Tally counts what CheckLinear accepts. It may be nil.
	Tally *Tally
	// NoShortcut makes CheckLinear ask porcupine also about operations that overlap no other, which takes longer.
	NoShortcut bool
}

func (h *History) allowed(key string) bool { return h.LossAllowed != nil && h.LossAllowed(key) }
