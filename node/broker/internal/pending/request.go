package pending

import (
	"slices"

	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// Query names the pending message that a client wants to end.
type Query struct {
	Queue  int32
	Seq    Seq    // where it was stored
	Ticket Ticket // if valid, finds the message after a move
	// Match identifies it: after a truncation, another message may have the same Seq.
	Match func(*Message) bool
	// Done gets the message, or nil if it cannot be ended. Without a refusal it may write.
	Done func(*Message, *replog.Refusal)

	tried []Seq
}

// maxLateReads is how many discarded messages are read although the disk is busy. No check-back would
// make up for a refusal.
const maxLateReads = 256

func unavailable(why string) *replog.Refusal {
	return &replog.Refusal{Code: wire.CodeServiceNotAvailable, Remark: "service not available: " + why}
}

// Find answers a query, at once or after reading from the disk.
func (s *Store) Find(q Query) {
	if why := s.admit(); why != nil {
		q.Done(nil, why)
		return
	}
	t := s.term
	l := t.lanes[q.Queue]
	switch seq, found := l.candidate(&q); {
	case !found && l.loading && q.Ticket.Valid():
		q.Done(nil, unavailable("the new master is loading its pending messages"))
	case !found:
		q.Done(nil, nil)
	case s.log.ReadsFull() && (l.has(seq) || t.queries >= maxLateReads):
		q.Done(nil, &replog.Refusal{Code: wire.CodeSystemBusy, Remark: env.Overloaded})
	default:
		t.queries++
		l.read(seq, func(record []byte) {
			t.queries--
			switch m, err := Decode(record); {
			case s.admit() != nil || s.term != t:
				q.Done(nil, unavailable("the broker stopped taking writes"))
			case l.endable(seq) && err != nil:
				q.Done(nil, &replog.Refusal{Code: wire.CodeSystemError, Remark: "the pending message cannot be read from the disk"})
			case l.endable(seq) && q.Match(m) && !s.dropped(m):
				q.Done(m, nil)
			default:
				q.tried = append(q.tried, seq)
				s.Find(q)
			}
		})
	}
}

func (s *Store) admit() *replog.Refusal {
	s.follow()
	why := s.log.Admit(s.env.Now)
	if why != nil && s.log.IsSlave() {
		return &replog.Refusal{Code: wire.CodeSlaveNotAvailable, Remark: why.Remark}
	}
	return why
}

// endable reports whether a client may end a message: it is pending, or was discarded and is still stored.
func (l *lane) endable(seq Seq) bool {
	if l.has(seq) {
		return true
	}
	discarded := l.store.metadata.State().Discarded(l.key, seq)
	return discarded && int64(seq) >= l.queue().Min()
}

// candidate returns the next pending message that may be the one wanted.
func (l *lane) candidate(q *Query) (Seq, bool) {
	untried := func(seq Seq) bool { return l.endable(seq) && !slices.Contains(q.tried, seq) }
	if direct := untried(q.Seq); direct || !q.Ticket.Valid() {
		return q.Seq, direct
	}
	l.load()
	for it := range l.schedule.search(q.Ticket) {
		if it.mayHave(q.Ticket) && untried(it.seq) {
			return it.seq, true
		}
	}
	for _, j := range l.window {
		if j.purpose == toHandle && j.mayHave(q.Ticket) && untried(j.seq) {
			return j.seq, true
		}
	}
	return 0, false
}

// End ends the message that Query.Done was given. next takes its place, unless it is nil.
func (s *Store) End(m, next *Message) {
	s.term.idle = false // a discarded message may become a timer while nothing else is pending
	s.write(s.release(m, next))
}
