package traffic

import (
	"maps"
	"strings"
	"time"

	"lockstep/node"
)

// maxFlows bounds the table. Further flows go uncounted until others have been idle for a day.
const maxFlows = 50_000

// Key names a group's pulls from a topic or, without a group, the sends to it.
type Key struct {
	Topic, Group string
	SentBack     bool // the group's retries and dead letters instead
}

// Flow is the traffic of one Key.
type Flow struct {
	Counter
	pulled []int64 // by queue id
	// Assigned is the group's latest request for the topic, if no member had subscribed the topic then.
	Assigned Reader
}

// Reader is a consumer that names a topic only in its requests for messages. The zero value is none.
type Reader struct {
	Session node.SessionID
	Until   node.Time // it counts as a reader at least so long
}

// Pulled records where a pull has ended. f may be nil.
func (f *Flow) Pulled(queue int32, next int64) {
	if f == nil {
		return
	}
	if missing := int(queue) + 1 - len(f.pulled); missing > 0 {
		f.pulled = append(f.pulled, make([]int64, missing)...)
	}
	f.pulled[queue] = next
}

// Table holds the flows. The zero value is empty.
type Table struct {
	In, Out   Counter // of the whole broker
	Dead      DeadLetterCounts
	flows     map[Key]*Flow
	nextSweep node.Time
}

// Open finds or adds a flow. It returns nil if the table is full.
func (t *Table) Open(now node.Time, k Key) *Flow {
	if f := t.flows[k]; f != nil {
		return f
	}
	if now >= t.nextSweep {
		t.nextSweep = now.Add(time.Hour)
		maps.DeleteFunc(t.flows, func(_ Key, f *Flow) bool { return now.Sub(f.at) > 24*time.Hour })
	}
	if t.Full() {
		return nil
	}
	if t.flows == nil {
		t.flows = map[Key]*Flow{}
	}
	f := &Flow{}
	f.advance(now)
	t.flows[Key{strings.Clone(k.Topic), strings.Clone(k.Group), k.SentBack}] = f // a frame's text would keep its buffer alive
	return f
}

// Sent records a stored send.
func (t *Table) Sent(now node.Time, topic string, messages, bytes int) {
	t.In.Add(now, messages, bytes)
	t.Dead.stored(now, topic, messages)
	if f := t.Open(now, Key{Topic: topic}); f != nil {
		f.Add(now, messages, bytes)
	}
}

// Find returns a flow, or nil.
func (t *Table) Find(k Key) *Flow { return t.flows[k] }

// Full reports whether Open adds no more flows.
func (t *Table) Full() bool { return len(t.flows) >= maxFlows }

// Counter returns a flow's counter, or nil.
func (t *Table) Counter(k Key) *Counter {
	if f := t.flows[k]; f != nil {
		return &f.Counter
	}
	return nil
}

// PullOffset is where the latest pull from a queue ended, or 0.
func (t *Table) PullOffset(k Key, queue int32) int64 {
	if f := t.flows[k]; f != nil && int(queue) < len(f.pulled) {
		return f.pulled[queue]
	}
	return 0
}

// ForgetTopic drops the flows of a deleted topic.
func (t *Table) ForgetTopic(topic string) {
	maps.DeleteFunc(t.flows, func(k Key, _ *Flow) bool { return k.Topic == topic })
}
