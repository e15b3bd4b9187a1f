package consumequeue

import (
	"fmt"
	"strconv"

	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
)

// PendingTopic holds messages that wait for their time or for a commit. The tag of each
// queue entry is the number in the record's PropTicket.
const (
	PendingTopic = "rmq_sys_LOCKSTEP_PENDING"
	PropTicket   = "LOCKSTEP_TICKET"
)

// The queues of PendingTopic.
const (
	TimerQueue = 0
	HalfQueue  = 1
)

// maxEntriesRead bounds the answer to one OpEntries.
const maxEntriesRead = 1 << 16

// TicketOf returns the ticket of a record of PendingTopic, and 0 for any other.
func TicketOf(r *record.Record) int64 {
	text, _ := record.Property(r.Properties, PropTicket)
	ticket, err := strconv.ParseInt(string(text), 10, 64)
	if err != nil || string(r.Topic) != PendingTopic {
		return 0
	}
	return ticket
}

// entries returns consecutive entries of a queue as they are in its files, unverified.
func (s *Set) entries(a PullArgs) ([]QueueEntry, error) {
	q := s.Lookup(a.Topic, a.Queue)
	if q == nil {
		return nil, fmt.Errorf("%w: no queue %s/%d", storefs.ErrRange, a.Topic, a.Queue)
	}
	lo, hi := q.Bounds()
	if a.Offset < lo || a.Offset >= hi {
		return nil, fmt.Errorf("%w: queue offset %d, %s/%d holds [%d, %d)", storefs.ErrRange, a.Offset, a.Topic, a.Queue, lo, hi)
	}
	units := make([]byte, min(hi-a.Offset, int64(max(a.MaxMsgs, 1)), maxEntriesRead)*UnitBytes)
	n, err := q.read(units, a.Offset)
	if err != nil {
		return nil, err
	}
	out := make([]QueueEntry, n)
	for i := range out {
		u := decodeUnit(units[i*UnitBytes:])
		out[i] = QueueEntry{Topic: q.Topic, Queue: q.ID, Offset: a.Offset + int64(i), Log: storefs.LogOff(u.Log), Size: u.Size, Tag: u.Tag}
	}
	return out, nil
}
