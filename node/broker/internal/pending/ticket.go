package pending

import "lockstep/node/broker/internal/metadata"

// Seq is the offset of a message in the queue that holds it.
type Seq = metadata.Seq

// Ticket is a due time (42 bits), the low bits of the message's first Seq (10) and a
// checksum (11). It is the tag of the consume queue entry, so a new master builds its
// schedule without reading messages. It stays the same when the message is moved.
type Ticket int64

const (
	serialBits = 10
	checkBits  = 11
	maxDue     = 1<<42 - 1
)

func newTicket(due Millis, seq Seq) Ticket {
	payload := uint64(min(due, maxDue))<<serialBits | uint64(seq)%(1<<serialBits)
	const prime = 2039 // below 1<<checkBits; any flipped bit alters the remainder
	return Ticket(payload<<checkBits | (payload%prime + 1))
}

// Due is when the message is delivered, or first checked.
func (t Ticket) Due() Millis { return Millis(t >> (serialBits + checkBits)) }

// Valid reports whether the checksum fits. Consume queue files have none of their own.
func (t Ticket) Valid() bool { return t > 0 && t == newTicket(t.Due(), Seq(t.serial())) }

func (t Ticket) serial() uint16 { return uint16(t>>checkBits) % (1 << serialBits) }
