package inflight

import (
	"cmp"
	"iter"
	"slices"

	"lockstep/node/wire"
)

// Millis is a time on the group clock.
type Millis int64

// Never is after every deadline.
const Never Millis = 1 << 62

// ReceiveID is the hash of a pop's attempt id, or 0 if it had none.
type ReceiveID uint64

// OwnerID is the hash of the group and owner of auto-renewed messages, or 0.
type OwnerID uint64

// Message is a message that a group has received and not acknowledged.
type Message struct {
	Offset    int64
	Until     Millis // invisible before this, and later if its owner renews it
	Owner     OwnerID
	Receive   ReceiveID
	Token     wire.PopToken // 0: no handle is valid
	Attempts  int32
	Period    int32 // milliseconds by which the owner renews it
	Suspended bool  // the next delivery counts as the same attempt
	ended     bool
}

// NextAttempt is the number of the message's next delivery.
func (m *Message) NextAttempt() int32 {
	if m.Suspended || m.Attempts == maxAttempts {
		return m.Attempts
	}
	return m.Attempts + 1
}

// Spare lets the next delivery count as the same attempt, because the latest cannot have been tried.
func (m *Message) Spare() { m.Suspended = m.Attempts > 0 }

// Queue is a group's position in one queue while it has messages in flight. Every other
// message below the cursor is done with. A nil Queue has no messages.
type Queue struct {
	cursor    int64
	messages  []Message // ascending; the first has not ended
	live      int
	deadlines deadlines // may keep outdated ones
}

// Len counts the messages.
func (q *Queue) Len() int {
	if q == nil {
		return 0
	}
	return q.live
}

// Cursor is the first offset that the group has not received.
func (q *Queue) Cursor() int64 { return q.cursor }

// Floor is the lowest unacknowledged offset.
func (q *Queue) Floor() int64 {
	if q.live == 0 {
		return q.cursor
	}
	return q.messages[0].Offset
}

func (q *Queue) search(offset int64) (int, bool) {
	return slices.BinarySearchFunc(q.messages, offset, func(m Message, offset int64) int { return cmp.Compare(m.Offset, offset) })
}

// Find returns the message at an offset, if it is in flight.
func (q *Queue) Find(offset int64) (Message, bool) {
	if q != nil {
		if i, ok := q.search(offset); ok && !q.messages[i].ended {
			return q.messages[i], true
		}
	}
	return Message{}, false
}

// All yields the messages in ascending order.
func (q *Queue) All() iter.Seq[Message] {
	return func(yield func(Message) bool) {
		for i := 0; q != nil && i < len(q.messages); i++ {
			if !q.messages[i].ended && !yield(q.messages[i]) {
				return
			}
		}
	}
}

// Due returns up to limit of the messages that have been visible for longest, in ascending
// order, and a time before which no other is due. renewed gives a message's deadline.
func (q *Queue) Due(now Millis, limit int, renewed func(Message) Millis) (due []Message, next Millis) {
	for next = Never; q != nil && len(q.deadlines) > 0; {
		d := q.deadlines[0]
		m, ok := q.Find(d.offset)
		current := ok && d.at >= m.Until && !slices.Contains(due, m)
		if current && (d.at > now || len(due) == limit) {
			next = d.at
			break
		}
		q.deadlines.pop()
		if !current {
			continue
		}
		d.at = renewed(m)
		if d.at > now {
			q.deadlines.push(d)
		} else {
			due = append(due, m)
		}
	}
	for _, m := range due {
		q.deadlines.push(deadline{m.Until, m.Offset})
	}
	slices.SortFunc(due, func(a, b Message) int { return cmp.Compare(a.Offset, b.Offset) })
	return due, next
}

// put adds a message, or replaces the one at its offset and returns that.
func (q *Queue) put(m Message) (old Message, replaced bool) {
	if n := len(q.messages); n == 0 || q.messages[n-1].Offset < m.Offset {
		q.messages = append(q.messages, m)
	} else if i, ok := q.search(m.Offset); ok {
		old, replaced = q.messages[i], !q.messages[i].ended
		q.messages[i] = m
	} else {
		q.messages = slices.Insert(q.messages, i, m)
	}
	if !replaced {
		q.live++
	}
	q.cursor = max(q.cursor, m.Offset+1)
	q.deadlines.push(deadline{m.Until, m.Offset})
	return old, replaced
}

// end removes a message. Its slot stays until the next compact.
func (q *Queue) end(offset int64) (old Message, ok bool) {
	i, ok := q.search(offset)
	if !ok || q.messages[i].ended {
		return old, false
	}
	q.messages[i].ended = true
	q.live--
	return q.messages[i], true
}

// compact keeps the memory within twice of what the messages need.
func (q *Queue) compact() {
	for len(q.messages) > 0 && q.messages[0].ended {
		q.messages = q.messages[1:]
	}
	if limit := 2*q.live + wire.MaxPopMessages; len(q.messages) <= limit && len(q.deadlines) <= limit {
		return
	}
	q.messages, q.deadlines = slices.AppendSeq(make([]Message, 0, q.live), q.All()), make(deadlines, 0, q.live)
	for _, m := range q.messages {
		q.deadlines.push(deadline{m.Until, m.Offset})
	}
}

type deadline struct {
	at     Millis
	offset int64
}

func (d deadline) before(e deadline) bool { return d.at < e.at || d.at == e.at && d.offset < e.offset }

// deadlines is a binary heap that does not box its values.
type deadlines []deadline

func (h *deadlines) push(d deadline) {
	*h = append(*h, d)
	for all, i := *h, len(*h)-1; i > 0 && all[i].before(all[(i-1)/2]); i = (i - 1) / 2 {
		all[i], all[(i-1)/2] = all[(i-1)/2], all[i]
	}
}

func (h *deadlines) pop() {
	all := *h
	n := len(all) - 1
	all[0], *h = all[n], all[:n]
	for i, child := 0, 1; child < n; i, child = child, 2*child+1 {
		if child+1 < n && all[child+1].before(all[child]) {
			child++
		}
		if !all[child].before(all[i]) {
			return
		}
		all[i], all[child] = all[child], all[i]
	}
}
