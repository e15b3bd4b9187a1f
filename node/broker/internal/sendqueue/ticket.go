package sendqueue

import (
	"lockstep/node/broker/internal/overload"
	"lockstep/node/wire"
)

// Kind says whether a send's client reads the answer.
type Kind uint8

// The kinds of send.
const (
	// Awaited sends have a client that reads the answer. They can be refused.
	Awaited Kind = iota
	// OneWay sends have none. A refusal would lose them unnoticed, so they never expire.
	OneWay
	// Ambiguous sends are from a client that sets no flag on a one-way send. They are answered in time, and never dropped.
	Ambiguous
)

// KindOf returns the kind of a send.
func KindOf(f *wire.Frame) Kind {
	switch {
	case !f.MayBeUnheard():
		return Awaited
	case f.OneWaySend():
		return OneWay
	}
	return Ambiguous
}

func (k Kind) mayBeUnheard() bool { return k != Awaited }

func (k Kind) mayBeAwaited() bool { return k != OneWay }

// Ticket is what the queue knows of a send. It stays with the send until that is stored or forwarded.
type Ticket struct {
	// Size is what the send adds to the log, or keeps in memory if it is malformed.
	Size overload.Bytes
	// Copies is what it keeps in memory beyond that and the fixed overhead.
	Copies overload.Bytes

	kind       Kind  // at its arrival
	hadTurn    bool  // it has passed the window
	superseded bool  // its repeat has come
	call       *call // while it is queued, if it arrived as Ambiguous
}

// HadTurn reports that the send has passed the window, so that its wait is no reason to refuse it.
func (t *Ticket) HadTurn() bool { return t.hadTurn }

// KindOf returns the kind of the ticket's send. An early answer has set the one-way flag of an Ambiguous one.
func (t *Ticket) KindOf(f *wire.Frame) Kind {
	if t.kind == Ambiguous {
		return Ambiguous
	}
	return KindOf(f)
}

// MayBeUnheard reports that the send's client may not hear a refusal. Without a window, no send is treated so.
func (t *Ticket) MayBeUnheard() bool { return t.kind.mayBeUnheard() }
