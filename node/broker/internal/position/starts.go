package position

import "lockstep/node/broker/internal/metadata"

// A stock client begins a queue without an offset at the end that the queue has when the client gains it, and commits
// nothing until it has finished a message. So a master fixes where the group starts (Q7). The start is no offset: it
// answers offset queries, but gives a group that never reads no lag.
//
// The group may have started earlier in another broker group. So a start in an old queue is first open: the broker asks
// the topic's other masters, and the group's requests wait. Nothing is stored meanwhile, because a failover would make it final.

// maxOpenStarts bounds the open starts. A further one is fixed without a question.
const maxOpenStarts = 4096

// openStart is where a group starts unless it has started earlier elsewhere.
type openStart struct {
	metadata.Start
	// ofMember says that the group has a consumer here. The query of a tool or an application only takes over a start.
	ofMember bool
}

// needStart fixes or opens the start of a group that has none, and reports whether it is open.
func (t *Tracker) needStart(k metadata.OffsetKey, ofMember bool) (open bool) {
	if s := t.openStarts[k]; s != nil {
		s.ofMember = s.ofMember || ofMember
		return true
	}
	if !t.mayFixStart(k) {
		return false
	}
	s, skips := t.startHere(k)
	s.ofMember = ofMember
	k = k.Detached()
	if skips && len(t.openStarts) < maxOpenStarts && t.broker.AskForStart(k) {
		t.openStarts[k] = s
		return true
	}
	if ofMember {
		t.fixStart(k, s, nil)
	}
	return false
}

func (t *Tracker) isFixed(k metadata.OffsetKey) bool {
	sub := t.tables.Subscription(k)
	return sub != nil && sub.Started > 0
}

func (t *Tracker) mayFixStart(k metadata.OffsetKey) bool {
	return !t.isFixed(k) && t.log.IsMaster() && remembered(k) && t.tables.HasRoomForStart(k, t.queuesOf(k))
}

// queuesOf is 0 for an unknown topic. All its queues will start at their first messages.
func (t *Tracker) queuesOf(k metadata.OffsetKey) int32 {
	topic, _ := t.tables.Topic(k.Topic)
	return topic.ReadQueueNums
}

// startHere is the start of a group that is new everywhere. It also reports whether that passes over any message.
func (t *Tracker) startHere(k metadata.OffsetKey) (s *openStart, skips bool) {
	s = &openStart{Log: t.logEndForNewGroup(), Millis: t.broker.Now().Wall, Offsets: make([]int64, t.queuesOf(k))}
	for id := range t.queuesOf(k) {
		young := t.wholeLogIsYoung() && !t.broker.BeginningExpired(k.Topic, id)
		if !young && t.lacksPosition(k, id) {
			s.Offsets[id] = t.endForNewGroup(k.Topic, id)
			skips = skips || s.Offsets[id] > t.broker.Bounds(k.Topic, id).First
		}
	}
	return s, skips
}

// lacksPosition reports a queue with neither an offset nor a start. An earlier release has fixed starts in single queues.
func (t *Tracker) lacksPosition(k metadata.OffsetKey, id int32) bool {
	return !t.tables.Subscription(k).Queue(id).HasStart && t.tables.Committed(k, id) == metadata.NoOffset
}

// CloseStart takes the outcome of Broker.AskForStart. elsewhere says that another broker group has a start. earlier is
// from where the group may be owed messages, or nil.
func (t *Tracker) CloseStart(k metadata.OffsetKey, elsewhere bool, earlier *metadata.Start) {
	s := t.openStarts[k]
	delete(t.openStarts, k)
	if s != nil && (s.ofMember || elsewhere) && t.mayFixStart(k) {
		t.fixStart(k, s, earlier)
	}
}

// AdoptStart takes over the start of another broker group, without a request of the group. earlier is as for CloseStart.
func (t *Tracker) AdoptStart(k metadata.OffsetKey, earlier *metadata.Start) {
	if t.openStarts[k] != nil {
		t.CloseStart(k, true, earlier)
	} else if t.mayFixStart(k) {
		s, _ := t.startHere(k)
		t.fixStart(k, s, earlier)
	}
}

// fixStart fixes the start of every queue of a topic.
func (t *Tracker) fixStart(k metadata.OffsetKey, s *openStart, earlier *metadata.Start) {
	start := s.Start
	start.Offsets = make([]int64, min(int32(len(s.Offsets)), t.queuesOf(k)))
	for id := range int32(len(start.Offsets)) {
		offset := s.Offsets[id]
		if earlier != nil && int(id) < len(earlier.Offsets) {
			offset = min(offset, earlier.Offsets[id])
		}
		if offset > t.broker.Bounds(k.Topic, id).First && t.lacksPosition(k, id) {
			start.Offsets[id] = offset
		}
	}
	if earlier != nil {
		start.Log = min(start.Log, earlier.Log)
		start.Millis = min(start.Millis, earlier.Millis)
	}
	t.tables.FixStart(k, start)
}

// awaitsSearch reports that a request has to wait until the broker has located its group's start.
func (t *Tracker) awaitsSearch(k metadata.GroupQueue) bool {
	return t.storedOffset(k) == metadata.NoOffset && !t.tables.LocateStart(keyOf(k))
}

// awaitsStart reports that a request has to wait, because its consumer may begin at the end of a queue without a position.
func (t *Tracker) awaitsStart(c *Consumer, k metadata.GroupQueue, ofMember bool) bool {
	key := keyOf(k)
	if !c.FromLast || c.Broadcasts || t.isFixed(key) || !t.lacksPosition(key, k.Queue) {
		return false
	}
	open := t.needStart(key, ofMember)
	if t.isFixed(key) {
		t.tables.StoreSubscriptions(t.broker.Now()) // before any message that is sent from now on
	}
	return open || t.awaitsSearch(k)
}

// startFor is the group's start in a queue, or metadata.NoOffset if there is none or the consumer has its own idea.
func (t *Tracker) startFor(c *Consumer, k metadata.GroupQueue) int64 {
	if !c.FromLast {
		return metadata.NoOffset
	}
	return t.tables.StartOf(keyOf(k), k.Queue)
}

// lowerStart follows a member's pull in a queue where its group has no offset, and lowers the start to it.
func (t *Tracker) lowerStart(k metadata.GroupQueue, offset int64) {
	key := keyOf(k)
	if s := t.openStarts[key]; s != nil && int(k.Queue) < len(s.Offsets) && offset < s.Offsets[k.Queue] {
		if s.Lowered == nil {
			s.Lowered = map[int32]bool{}
		}
		s.Lowered[k.Queue] = true
		s.Offsets[k.Queue] = offset
	}
	if t.storedOffset(k) == metadata.NoOffset && offset < t.tables.LatestStart(key, k.Queue) {
		t.setStart(k, offset)
	}
}

func (t *Tracker) setStart(k metadata.GroupQueue, offset int64) {
	q := t.tables.Subscription(keyOf(k)).Queue(k.Queue)
	q.Start, q.HasStart = offset, true
	t.tables.SetQueueState(keyOf(k), k.Queue, q)
}
