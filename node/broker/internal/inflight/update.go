package inflight

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"lockstep/internal/varint"
	"lockstep/node/broker/internal/names"
	"lockstep/node/wire"
)

// Update is one change of a queue: the cursor advances, then Put and End apply in this order.
// Its encoding is a stored format, in varints:
//
//	group, topic, queue, cursor
//	count, and for each message: offset less the previous one, flags, and unless the
//	       flags say that they repeat: deadline, receive id, token, attempts, owner, period
//	count, and for each end: offset less the previous one
type Update struct {
	Key
	Queue  int32
	Cursor int64
	Put    []Message
	End    []int64
}

const (
	flagRepeats = 1 << iota
	flagSuspended

	maxOffset   = 1 << 62
	maxAttempts = math.MaxInt32
	// maxEnds and wire.MaxPopMessages keep an update within the smallest segment.
	maxEnds = 128
)

// Split divides an update into those that can be encoded. Each may be the last that a log keeps,
// so an update that advances the cursor must have no more messages than one pop.
func (u *Update) Split() (parts []Update) {
	if len(u.Put) <= wire.MaxPopMessages && len(u.End) <= maxEnds {
		return []Update{*u}
	}
	for put := range slices.Chunk(u.Put, wire.MaxPopMessages) {
		parts = append(parts, Update{Key: u.Key, Queue: u.Queue, Cursor: u.Cursor, Put: put})
	}
	for end := range slices.Chunk(u.End, maxEnds) {
		parts = append(parts, Update{Key: u.Key, Queue: u.Queue, Cursor: u.Cursor, End: end})
	}
	return parts
}

// Append encodes a result of Split.
func (u *Update) Append(b []byte) []byte {
	for _, name := range [...]string{u.Group, u.Topic} {
		b = append(binary.AppendUvarint(b, uint64(len(name))), name...)
	}
	b = appendNumbers(b, uint64(u.Queue), uint64(u.Cursor), uint64(len(u.Put)))
	last := &Message{Offset: u.Cursor}
	for i := range u.Put {
		m := &u.Put[i]
		b = binary.AppendVarint(b, m.Offset-last.Offset)
		var flags byte
		if m.Suspended {
			flags = flagSuspended
		}
		if m.repeats(last) {
			b = append(b, flags|flagRepeats)
		} else {
			b = appendNumbers(append(b, flags), uint64(m.Until), uint64(m.Receive), uint64(m.Token), uint64(m.Attempts), uint64(m.Owner), uint64(m.Period))
		}
		last = m
	}
	b = appendNumbers(b, uint64(len(u.End)))
	previous := u.Cursor
	for _, offset := range u.End {
		b, previous = binary.AppendVarint(b, offset-previous), offset
	}
	return b
}

// repeats reports whether the numbers that flagRepeats stands for are those of another message.
func (m *Message) repeats(o *Message) bool {
	return m.Until == o.Until && m.Receive == o.Receive && m.Token == o.Token && m.Attempts == o.Attempts && m.Owner == o.Owner && m.Period == o.Period
}

func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

// Decode reads what Append wrote.
func Decode(b []byte) (*Update, error) {
	r := varint.Reader{Rest: b}
	step := func(from int64) int64 {
		from += r.Int()
		if from < 0 || from >= maxOffset {
			r.Fail()
		}
		return from
	}
	u := &Update{Key: Key{string(r.Bytes(names.MaxSystemTopicName)), string(r.Bytes(names.MaxSystemTopicName))}}
	u.Queue, u.Cursor = int32(r.Uint(names.MaxQueues-1)), int64(r.Uint(maxOffset))
	m, count := Message{Offset: u.Cursor}, r.Uint(wire.MaxPopMessages)
	u.Put = slices.Grow(u.Put, int(count))
	for range count {
		m.Offset = step(m.Offset)
		flags := r.Uint(flagRepeats | flagSuspended)
		m.Suspended = flags&flagSuspended != 0
		if flags&flagRepeats == 0 {
			m.Until, m.Receive = Millis(r.Uint(uint64(Never))), ReceiveID(r.Uint(math.MaxUint64))
			m.Token, m.Attempts = wire.PopToken(r.Uint(math.MaxInt32)), int32(r.Uint(maxAttempts))
			m.Owner, m.Period = OwnerID(r.Uint(math.MaxUint64)), int32(r.Uint(math.MaxInt32))
		}
		u.Put = append(u.Put, m)
	}
	offset := u.Cursor
	for range r.Uint(maxEnds) {
		offset = step(offset)
		u.End = append(u.End, offset)
	}
	if r.Err != nil || len(r.Rest) > 0 || u.Group == "" || u.Topic == "" {
		return nil, errors.New("an update of messages in flight is cut short or out of bounds")
	}
	return u, nil
}
