package position

import (
	"lockstep/node/broker/internal/metadata"
)

// memberMarks is a queue's marks as they concern one connection.
type memberMarks struct {
	marks
	key    metadata.OffsetKey
	queue  int32
	state  metadata.QueueState
	member claimant
	own    int // the index of its filter
}

// marksFor returns nil while a group has one filter. It also does if the group has no position in the queue, and the
// caller knows none either.
func (t *Tracker) marksFor(from Origin, q metadata.GroupQueue, position int64) *memberMarks {
	k, queue := keyOf(q), q.Queue
	sub := t.tables.Subscription(k)
	if !sub.Differs() {
		return nil
	}
	state := sub.Queue(queue)
	if len(state.Marks) == 0 {
		position = t.firstMark(k, queue, position)
		if position == metadata.NoOffset {
			return nil
		}
	}
	m := &memberMarks{marks: newMarks(sub.Filters, state, position), key: k, queue: queue, state: state, own: unknownFilter}
	m.member = t.claimantOf(from, k, queue)
	if m.member.known() {
		m.own = m.index(m.member.Filter)
	}
	return m
}

// firstMark is the group's position in a queue that nobody has read since the filters began to differ.
func (t *Tracker) firstMark(k metadata.OffsetKey, queue int32, otherwise int64) int64 {
	stored := t.tables.Committed(k, queue)
	if !t.log.IsMaster() {
		stored = t.tables.Logged(k, queue) // What a slave holds may have passed a filter's messages.
	}
	if stored != metadata.NoOffset || otherwise == metadata.NoOffset {
		return stored
	}
	if start := t.tables.StartOf(k, queue); start != metadata.NoOffset {
		return min(start, otherwise)
	}
	return otherwise
}

func (t *Tracker) storeMarks(m *memberMarks) {
	m.state.Marks = m.logged()
	t.tables.SetQueueState(m.key, m.queue, m.state)
}

// noteReading follows a member's pull that a master will serve. It comes before the pull's commit.
func (t *Tracker) noteReading(p *Pull) {
	if p.Offset < 0 || p.Offset > t.broker.Bounds(p.Queue.Topic, p.Queue.Queue).End {
		return
	}
	if m := t.marksFor(p.Origin, p.Queue, p.Offset); m != nil {
		begins := m.begins(m.state.Readers, m.member, p.Offset)
		m.state.Readers = m.afterPull(m.state.Readers, m.member, p.Offset)
		t.storeMarks(m)
		if begins {
			t.noteBegun(m, p.Session)
		}
	}
}

// planReplay narrows a member's pull at a master to what the group has missed. It comes after the pull's commit.
func (t *Tracker) planReplay(p *Pull) Verdict {
	m := t.marksFor(p.Origin, p.Queue, metadata.NoOffset)
	if m == nil {
		return Verdict{Action: Pass}
	}
	replay := Replay{AtMaster: true}
	ordered := t.broker.Ordered(p.Queue)
	if ordered && t.tables.Subscription(m.key).End > t.log.Confirm() {
		return Verdict{Action: Stall, Replay: replay} // A successor might lack the record of StartInOrder.
	}
	had, end := m.ahead(p.Offset)
	seeks := p.Progress == metadata.NoOffset && p.Offset < m.of(m.own)
	if len(had) > 0 && !seeks {
		replay = Replay{AtMaster: true, Except: had, End: end, InOrder: ordered}
	}
	return Verdict{Action: Pass, Replay: replay}
}

// StartInOrder takes the offset of the first message that an orderly consumer has missed, and reports whether the consumer
// goes on there. From there on the group gets every message again, so each key's messages end in order.
func (t *Tracker) StartInOrder(p *Pull, missed int64) bool {
	m := t.marksFor(p.Origin, p.Queue, metadata.NoOffset)
	if m == nil || !t.log.IsMaster() {
		return false
	}
	m.startAgain(missed)
	t.storeMarks(m)
	sub := t.tables.Subscription(m.key)
	t.tables.SetFilters(m.key, sub.Filters) // so that Subscription.End follows the marks
	t.tables.StoreSubscriptions(t.broker.Now())
	return true
}
