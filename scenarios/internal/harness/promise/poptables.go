package promise

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/internal/varint"
	"lockstep/node/wire"
)

// The judge's own model of messages in flight. Each is a row whose value starts with its token.

// popQueue is a consumer group's queue.
type popQueue struct {
	group, topic string
	id           int32
}

func (q popQueue) row(kind string, offset int64) Row {
	return QueueRow(kind, q.group, q.topic, q.id) + Row(" "+strconv.FormatInt(offset, 10))
}

// flightRow is a message in flight.
func (q popQueue) flightRow(offset int64) Row { return q.row("flight", offset) }

// endRow says how a message last stopped being in flight. Its value is the token that the message had. For a
// dead letter, "dead" and the offset of the copy follow.
func (q popQueue) endRow(offset int64) Row { return q.row("end", offset) }

// ModeRow has the JSON of the mode in which a group reads a topic.
func ModeRow(group, topic string) Row { return Row("mode " + group + " " + topic) }

func hasToken(token wire.PopToken) func(string) bool {
	prefix := strconv.Itoa(int(token)) + " "
	return func(value string) bool { return strings.HasPrefix(value, prefix) }
}

// ownedBy accepts the row of this delivery if it names that owner.
func (h popHandle) ownedBy(owner string) func(string) bool {
	const ownerField = 4
	id := "0"
	if owner != "" {
		id = fmt.Sprint(prng.Hash(prng.HashString(h.group), prng.HashString(owner)) | 1)
	}
	return func(value string) bool { return hasToken(h.token)(value) && strings.Fields(value)[ownerField] == id }
}

// attemptsBefore is how often a message had been delivered before a record, if it was in flight then.
func (v View) attemptsBefore(h popHandle, record ha.LogOffset) (attempts int32, inFlight bool) {
	row := h.flightRow(h.offset)
	for _, c := range slices.Backward(v.Changes) {
		if c.At < record && c.Row == row {
			var token, until, receive uint64
			_, err := fmt.Sscan(c.Value, &token, &until, &receive, &attempts)
			return attempts, err == nil
		}
	}
	return 0, false
}

// popUpdate applies an entryPop, or an entryDeadLetters if dead is set. Each lists the messages that it puts in
// flight or makes dead letters, and then those that it ends.
func (t *tables) popUpdate(payload []byte, dead bool) {
	r, copyAt := fields{varint.Reader{Rest: payload}}, int64(0)
	if dead {
		copyAt = r.offset()
	}
	q, cursor := popQueue{r.text(), r.text(), r.queue()}, r.offset()
	offset, value := cursor, "0 0 0 0 0 0" // the first message may repeat these values, as a replayed dead letter does
	for range r.Uint(wire.MaxPopMessages) {
		offset += r.Int()
		flags := r.Byte()
		if flags&1 == 0 { // otherwise the message has the values of the one before
			number := func() uint64 { return r.Uint(math.MaxUint64) }
			until, receive, token := number(), number(), number()
			value = fmt.Sprint(token, until, receive, number(), number(), number())
		}
		if dead {
			t.endFlight(q, offset, fmt.Sprint(" dead ", copyAt))
			copyAt++
		} else {
			t.putFlight(q, offset, fmt.Sprint(value, " ", flags>>1))
		}
	}
	offset = cursor
	for n := r.offset(); n > 0 && r.Err == nil; n-- {
		offset += r.Int()
		t.endFlight(q, offset, "")
	}
	if held := t.inFlight[q]; len(held) > 0 {
		cursor = held[0]
	}
	t.set(QueueRow("offset", q.group, q.topic, q.id), strconv.FormatInt(cursor, 10))
}

// putFlight always counts as a change: a request that repeats a value still rests on its record.
func (t *tables) putFlight(q popQueue, offset int64, value string) {
	if i, held := slices.BinarySearch(t.inFlight[q], offset); !held {
		if t.inFlight == nil {
			t.inFlight = map[popQueue][]int64{}
		}
		t.inFlight[q] = slices.Insert(t.inFlight[q], i, offset)
	}
	delete(t.rows, q.flightRow(offset))
	t.set(q.flightRow(offset), value)
}

func (t *tables) endFlight(q popQueue, offset int64, how string) {
	i, held := slices.BinarySearch(t.inFlight[q], offset)
	if held {
		t.inFlight[q] = slices.Delete(t.inFlight[q], i, i+1)
		token, _, _ := strings.Cut(t.rows[q.flightRow(offset)], " ")
		t.changes = append(t.changes, Change{t.at, q.endRow(offset), token + how})
	}
	t.set(q.flightRow(offset), "")
}

// endFlights ends the messages of a queue below an offset.
func (t *tables) endFlights(q popQueue, below int64) {
	for len(t.inFlight[q]) > 0 && t.inFlight[q][0] < below {
		t.endFlight(q, t.inFlight[q][0], "")
	}
}

// commitFlights applies an offset commit to the messages in flight. It ends those below the offset, or all of them
// if it goes back. The first message that remains in flight then gives the group's offset.
func (t *tables) commitFlights(q popQueue, offset int64) {
	if held := t.inFlight[q]; len(held) > 0 && offset < held[0] {
		offset = math.MaxInt64
	}
	t.endFlights(q, offset)
	if len(t.inFlight[q]) > 0 {
		t.set(QueueRow("offset", q.group, q.topic, q.id), strconv.FormatInt(t.inFlight[q][0], 10))
	}
}

func (t *tables) dropModes(gone func(group, topic string) bool) {
	for _, row := range slices.Sorted(maps.Keys(t.rows)) {
		if words := strings.Fields(string(row)); words[0] == "mode" && len(words) == 3 && gone(words[1], words[2]) {
			t.set(row, "")
		}
	}
}
