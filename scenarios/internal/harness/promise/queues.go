package promise

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// This file has what package model reads of a log.

// QueueKey names a queue of one broker group.
type QueueKey struct {
	Topic string
	ID    int32
}

// Queue is the messages of one queue that a log has held since it was last read from its start.
type Queue struct {
	Messages []Message // in the order of the log
	// Continues is where the newest checkpoint says that the queue has ended.
	Continues int64
}

// Message is one record of a queue.
type Message struct {
	At, End ha.LogOffset
	Offset  int64
	Stored  int64 // in milliseconds, by its master's wall clock
	Skipped bool  // it is an operator's placeholder
}

func (l *Log) enter(rec *checker.Record) {
	q := l.queues[QueueKey{string(rec.Topic), rec.Queue}]
	if q == nil {
		q = &Queue{}
		l.queues[QueueKey{string(rec.Topic), rec.Queue}] = q
	}
	q.Messages = append(q.Messages, Message{rec.Log, rec.Log + ha.LogOffset(rec.Size), rec.QueueOffset, rec.StoreMillis, rec.Skipped})
}

// Queue returns a queue, which is empty if the log knows nothing of it.
func (l *Log) Queue(k QueueKey) Queue {
	q := Queue{Continues: l.tables.ends[k]}
	if known := l.queues[k]; known != nil {
		q.Messages = known.Messages
	}
	return q
}

// Queues lists the queues that have messages, in order.
func (l *Log) Queues() []QueueKey {
	return slices.SortedFunc(maps.Keys(l.queues), func(a, b QueueKey) int { return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.ID, b.ID)) })
}

// At finds the message at a queue offset.
func (q Queue) At(offset int64) (m Message, found bool) {
	i, found := slices.BinarySearchFunc(q.Messages, offset, func(m Message, offset int64) int { return cmp.Compare(m.Offset, offset) })
	if found {
		m = q.Messages[i]
	}
	return m, found
}

// OffsetAt is the offset of the first message that ends after a place in the log, or else the queue's end.
func (q Queue) OffsetAt(at ha.LogOffset) int64 {
	i, _ := slices.BinarySearchFunc(q.Messages, at+1, func(m Message, at ha.LogOffset) int { return cmp.Compare(m.End, at) })
	switch {
	case i < len(q.Messages):
		return q.Messages[i].Offset
	case i > 0:
		return q.Messages[i-1].Offset + 1
	}
	return q.Continues
}

// plain is where a message of the plain load lies, or -1.
func (l *Log) plain(queue int32, offset int64) ha.LogOffset {
	if m, found := l.Queue(QueueKey{setup.Topic, queue}).At(offset); found {
		return m.At
	}
	return -1
}

// Range is the part of the log that has been read. Retention may have removed its beginning since.
func (l *Log) Range() (first, end ha.LogOffset) { return l.first, l.end }

// Raw is the record that begins at an offset, as it was written. It is nil if the disk no longer has it.
func (l *Log) Raw(at ha.LogOffset) []byte { return l.raw(at) }

// Complete reports whether the log has given every row of the tables.
func (l *Log) Complete() bool { return l.tables.complete }

// Values lists the values that a row has had since the log ended at an offset, oldest first. An absent row has the value "".
func (l *Log) Values(row Row, since ha.LogOffset) []string {
	var values []string
	for _, c := range slices.Backward(l.Changes) {
		if c.At < since {
			break
		}
		if c.Row == row {
			values = append(values, c.Value)
		}
	}
	if values == nil {
		return []string{l.tables.rows[row]}
	}
	before := ""
	for _, c := range slices.Backward(l.Changes) {
		if c.At < since && c.Row == row {
			before = c.Value
			break
		}
	}
	values = append(values, before)
	slices.Reverse(values)
	return values
}

// Rows lists in order the rows with a prefix that have existed since the log ended at an offset.
func (l *Log) Rows(prefix string, since ha.LogOffset) (all []Row) {
	for row := range l.tables.rows { // tidy:unordered sorted below
		if strings.HasPrefix(string(row), prefix) {
			all = append(all, row)
		}
	}
	for _, c := range slices.Backward(l.Changes) {
		if c.At < since {
			break
		}
		if strings.HasPrefix(string(c.Row), prefix) {
			all = append(all, c.Row)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Released finds the first record that has ended a pending message. The change's value names its copy, if it has one.
func (l *Log) Released(queue int32, offset int64) (c Change, ended bool) {
	row := releaseRow(storage.PendingTopic, queue, offset)
	if i := slices.IndexFunc(l.Changes, func(c Change) bool { return c.Row == row }); i >= 0 {
		return l.Changes[i], true
	}
	return c, false
}
