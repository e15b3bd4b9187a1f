// Package inflight is the replicated state of pop consumption: the messages that groups have
// received and not acknowledged. It changes only by updates from the log, so every replica
// has it ready, and a promotion has nothing to load.
package inflight

import (
	"cmp"
	"maps"
	"slices"

	"lockstep/node/wire"
)

// Key names a group's subscription of a topic.
type Key struct{ Group, Topic string }

// Table holds the messages in flight. The zero value is empty.
type Table struct {
	subscriptions map[Key]*subscription
	byGroup       map[string]int
	byOwner       map[OwnerID]int32
	total         int
	latest        Millis
}

type subscription struct {
	queues   map[int32]*Queue
	receives map[ReceiveID]int32 // messages of each
}

// Queue returns nil unless messages are in flight. It is valid until the next change.
func (t *Table) Queue(k Key, id int32) *Queue {
	if s := t.subscriptions[k]; s != nil {
		return s.queues[id]
	}
	return nil
}

// Queues is one more than the highest id of a subscription's queues with messages in flight, or 0.
func (t *Table) Queues(k Key) (n int32) {
	if s := t.subscriptions[k]; s != nil {
		for id := range s.queues { // tidy:unordered a maximum
			n = max(n, id+1)
		}
	}
	return n
}

// Len counts all messages.
func (t *Table) Len() int { return t.total }

// InGroup counts a group's messages.
func (t *Table) InGroup(group string) int { return t.byGroup[group] }

// LargestGroup counts the messages of the group that has most.
func (t *Table) LargestGroup() (most int) {
	for _, n := range t.byGroup { // tidy:unordered a maximum
		most = max(most, n)
	}
	return most
}

// Latest is not before any deadline.
func (t *Table) Latest() Millis { return t.latest }

// Received reports whether messages of a receive are in flight.
func (t *Table) Received(k Key, id ReceiveID) bool {
	s := t.subscriptions[k]
	return s != nil && s.receives[id] > 0
}

// Owns reports whether an owner has messages in flight.
func (t *Table) Owns(id OwnerID) bool { return t.byOwner[id] > 0 }

// Owners counts those that have.
func (t *Table) Owners() int { return len(t.byOwner) }

// Apply makes a change and returns the queue's lowest unacknowledged offset.
func (t *Table) Apply(u *Update) (floor int64) {
	if t.subscriptions == nil {
		t.subscriptions, t.byGroup, t.byOwner = map[Key]*subscription{}, map[string]int{}, map[OwnerID]int32{}
	}
	s := t.subscriptions[u.Key]
	if s == nil {
		s = &subscription{queues: map[int32]*Queue{}, receives: map[ReceiveID]int32{}}
		t.subscriptions[u.Key] = s
	}
	q := s.queues[u.Queue]
	if q == nil {
		q = &Queue{}
		s.queues[u.Queue] = q
	}
	before := q.live
	q.cursor = max(q.cursor, u.Cursor)
	for _, m := range u.Put {
		if old, replaced := q.put(m); replaced {
			t.count(s, &old, -1)
		}
		t.count(s, &m, 1)
		t.latest = max(t.latest, m.Until)
	}
	for _, offset := range u.End {
		if old, ok := q.end(offset); ok {
			t.count(s, &old, -1)
		}
	}
	q.compact()
	t.addMessages(u.Group, q.live-before)
	if q.live == 0 {
		delete(s.queues, u.Queue)
	}
	if len(s.queues) == 0 {
		delete(t.subscriptions, u.Key)
	}
	return q.Floor()
}

func (t *Table) addMessages(group string, n int) {
	t.total += n
	t.byGroup[group] += n
	if t.byGroup[group] == 0 {
		delete(t.byGroup, group)
	}
	if t.total == 0 {
		t.latest = 0
	}
}

func (t *Table) count(s *subscription, m *Message, n int32) {
	addCount(s.receives, m.Receive, n)
	addCount(t.byOwner, m.Owner, n)
}

func addCount[ID ReceiveID | OwnerID](counts map[ID]int32, id ID, n int32) {
	if id == 0 {
		return
	}
	counts[id] += n
	if counts[id] == 0 {
		delete(counts, id)
	}
}

// Commit follows an offset that was committed by other means than pop. The messages below it
// are done with. If it lies below the floor, the group starts again from there.
// It returns the lowest unacknowledged offset, as a checkpoint would give it.
func (t *Table) Commit(k Key, id int32, offset int64) (floor int64) {
	switch q := t.Queue(k, id); {
	case q == nil:
	case offset < q.Floor():
		t.Forget(k, id)
	default:
		t.endBelow(k, id, offset)
	}
	if q := t.Queue(k, id); q != nil {
		offset = q.Floor()
	}
	return offset
}

// Forget ends all messages of a queue.
func (t *Table) Forget(k Key, id int32) {
	if q := t.Queue(k, id); q != nil {
		t.endBelow(k, id, q.cursor)
	}
}

func (t *Table) endBelow(k Key, id int32, offset int64) {
	u := Update{Key: k, Queue: id}
	for m := range t.Queue(k, id).All() {
		if m.Offset >= offset {
			break
		}
		u.End = append(u.End, m.Offset)
	}
	t.Apply(&u)
}

// ForgetAll ends all messages of a subscription.
func (t *Table) ForgetAll(k Key) {
	s := t.subscriptions[k]
	if s == nil {
		return
	}
	ended := 0
	for _, q := range s.queues { // tidy:unordered only counts change
		ended += q.live
		for i := 0; len(t.byOwner) > 0 && i < len(q.messages); i++ {
			if m := &q.messages[i]; !m.ended {
				addCount(t.byOwner, m.Owner, -1)
			}
		}
	}
	delete(t.subscriptions, k)
	t.addMessages(k.Group, -ended)
}

func (t *Table) queueIDs(k Key) []int32 {
	if s := t.subscriptions[k]; s != nil {
		return slices.Sorted(maps.Keys(s.queues)) // tidy:allow the keys are sorted
	}
	return nil
}

// Select lists the messages that match as updates, in canonical order.
func (t *Table) Select(match func(Message) bool) []Update { return t.SelectOf("", match) }

// keys lists the subscriptions of a group in order. "" stands for all groups.
func (t *Table) keys(group string) (keys []Key) {
	for k := range t.subscriptions { // tidy:unordered sorted below
		if group == "" || k.Group == group {
			keys = append(keys, k)
		}
	}
	slices.SortFunc(keys, func(a, b Key) int { return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Topic, b.Topic)) })
	return keys
}

// Each visits all messages in canonical order, as updates that can be encoded. An update is valid during the call.
func (t *Table) Each(visit func(*Update)) {
	u, gathered := new(Update), make([]Message, 0, wire.MaxPopMessages)
	for _, k := range t.keys("") {
		for _, id := range t.queueIDs(k) {
			q := t.Queue(k, id)
			*u = Update{Key: k, Queue: id, Cursor: q.cursor}
			for rest := q.messages; len(rest) > 0; {
				u.Put, rest = nextLive(rest, gathered)
				if len(u.Put) > 0 {
					visit(u)
				}
			}
		}
	}
}

// nextLive splits off as many messages that have not ended as one pop may have. It copies them only if it must.
func nextLive(all, buffer []Message) (live, rest []Message) {
	n := min(len(all), wire.MaxPopMessages)
	unbroken := 0
	for unbroken < n && !all[unbroken].ended {
		unbroken++
	}
	if unbroken == n {
		return all[:n], all[n:]
	}
	for live = buffer[:0]; len(all) > 0 && len(live) < n; all = all[1:] {
		if !all[0].ended {
			live = append(live, all[0])
		}
	}
	return live, all
}

// SelectOf is Select among the messages of a group. "" stands for all groups.
func (t *Table) SelectOf(group string, match func(Message) bool) (out []Update) {
	for _, k := range t.keys(group) {
		for _, id := range t.queueIDs(k) {
			q := t.Queue(k, id)
			u := Update{Key: k, Queue: id, Cursor: q.cursor}
			for m := range q.All() {
				if match(m) {
					u.Put = append(u.Put, m)
				}
			}
			if len(u.Put) > 0 {
				out = append(out, u)
			}
		}
	}
	return out
}
