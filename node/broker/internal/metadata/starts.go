package metadata

import (
	"slices"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
)

// A group's start in a topic is stored as one log offset, so that it costs the same for any number of queues. In a queue, the
// group begins at the first message after that offset. Only a queue that begins earlier has an entry of its own.
// Below feature.StartByLogOffset, the log offset counts for no queue, and each one that passes over a message has an entry.
// A row keeps the form in which its start was fixed.

// Start is where a group begins in a topic.
type Start struct {
	Log    ha.LogOffset
	Millis int64 // when the group has started, in any broker group
	// Offsets has each queue's first message after Log, or a later one. 0 stands for the queue's first message, wherever that is.
	Offsets []int64
	// Lowered has the queues whose offset may lie before Log.
	Lowered map[int32]bool
}

func (md *Tables) storesStartsByLog() bool { return md.log.GroupLevel() >= feature.StartByLogOffset }

// HasRoomForStart reports whether a group's start in so many queues can be stored.
func (md *Tables) HasRoomForStart(k OffsetKey, queues int32) bool {
	if md.storesStartsByLog() {
		queues = 0
	}
	return md.HasRoomFor(k, Filter{}, queues)
}

// FixStart stores the start of a group that has none. It is written as soon as the log admits that.
func (md *Tables) FixStart(k OffsetKey, start Start) {
	row := md.edit(k)
	var millis int64
	var oldQueues int32
	if md.storesStartsByLog() {
		millis = max(start.Millis, 1)
		oldQueues = int32(len(start.Offsets))
		for oldQueues > 0 && start.Offsets[oldQueues-1] == 0 {
			oldQueues--
		}
	}
	for id := range int32(len(start.Offsets)) {
		q, offset := row.Queue(id), start.Offsets[id]
		needsEntry := offset > 0
		if id < oldQueues {
			needsEntry = start.Lowered[id] || offset == 0 && md.log.QueueEnd(k.Topic, id) > md.firstOffset(k.Topic, id)
		}
		if needsEntry && !q.HasStart && md.Logged(k, id) == NoOffset {
			q.Start, q.HasStart = offset, true
			md.SetQueueState(k, id, q)
		}
	}
	md.edits.bytes += row.setStart(max(start.Log, 1), millis, oldQueues) // No record ends at 1, and 0 means none.
	md.SetFilters(k, row.Filters)
}

// StartOf is where a group begins in a queue in which it has no offset, or NoOffset if that is not fixed.
// Until the start is located, it answers the queue's first offset.
func (md *Tables) StartOf(k OffsetKey, id int32) int64 {
	s := md.Subscription(k)
	q := s.Queue(id)
	start := q.Start
	switch {
	case s == nil || s.Started == 0 && !q.HasStart:
		return NoOffset
	case !md.beginsAtLogOffset(k, s, id):
	case s.located == nil:
		start = 0
	case !q.HasStart || s.located[id] < start:
		start = s.located[id]
	}
	return max(start, md.firstOffset(k.Topic, id))
}

// LatestStart is StartOf, or an upper bound of it while the start is not located.
func (md *Tables) LatestStart(k OffsetKey, id int32) int64 {
	s := md.Subscription(k)
	switch q := s.Queue(id); {
	case md.LocateStart(k) || !md.beginsAtLogOffset(k, s, id):
		return md.StartOf(k, id)
	case q.HasStart:
		return q.Start
	}
	return md.log.QueueEnd(k.Topic, id)
}

func (md *Tables) beginsAtLogOffset(k OffsetKey, s *Subscription, id int32) bool {
	return 0 <= id && id < s.oldQueues && md.Logged(k, id) == NoOffset
}

// HasStarted reports that a group has a start or an offset in a queue of a topic.
func (md *Tables) HasStarted(k OffsetKey) bool {
	if md.meta.Offsets[k] != nil || md.commits.pending[k] != nil {
		return true
	}
	s := md.Subscription(k)
	return s != nil && (s.Started > 0 || slices.ContainsFunc(s.Queues, func(q QueueState) bool { return q.HasStart }))
}

// StartedGroups lists in order the groups that have started a topic, as far as the log says.
func (md *Tables) StartedGroups(topic string) []string {
	groups, table := []string{}, &md.meta.subscriptions
	for _, k := range slices.Concat(md.meta.OffsetKeys(), orderedKeys(&table.order, table.rows, compareRows)) {
		if k.Topic == topic && md.HasStarted(k) {
			groups = append(groups, k.Group)
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups)
}

// CommittedOrStart is a group's offset in a queue, or else its start, or else NoOffset.
func (md *Tables) CommittedOrStart(k OffsetKey, id int32) int64 {
	if committed := md.Committed(k, id); committed != NoOffset {
		return committed
	}
	return md.StartOf(k, id)
}
