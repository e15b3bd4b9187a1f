package model

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
)

// groupQueue is a consumer group's queue in one broker group.
type groupQueue struct {
	brokers string
	subscription
	id int32
}

// commit is an offset that a broker may hold in memory, before its log has it.
type commit struct {
	node   string
	number int
	at     int64
	offset int64
	// lowerable marks a stock consumer's commit, of which a master takes only what was certainly consumed.
	lowerable bool
	// replacedBy is the number of the first request after the success of a later commit, or 0.
	replacedBy int
}

func (x *Exchange) commitArrives(group, topic string, queue int32, offset int64, lowerable bool) {
	k := groupQueue{x.group(), subscription{group, topic}, queue}
	list := x.commits[k]
	if n := len(list) - 1; n >= 0 && list[n].offset == offset && list[n].node == x.name && list[n].replacedBy == 0 && lowerable {
		list[n].at, list[n].lowerable = x.Asked, true
		return
	}
	x.commits[k] = append(list, commit{node: x.name, number: x.Number, at: x.Asked, offset: offset, lowerable: lowerable})
}

func isStockCommit(f *wire.Frame) bool {
	return f.Head.Oneway() || wire.ClientOf(&f.Head).OmitsOneWayFlag
}

func noteCommit(x *Exchange) {
	var h wire.UpdateOffsetRequest
	if x.Request.Header(&h) == nil {
		x.reading(h.ConsumerGroup, h.Topic).positioned = true
		x.commitArrives(h.ConsumerGroup, h.Topic, h.QueueID, h.CommitOffset, isStockCommit(x.Request))
	}
}

func noteOffsetQuery(x *Exchange) {
	var h wire.QueryOffsetRequest
	if x.Request.Header(&h) == nil && !h.KeepUnset {
		x.reading(h.ConsumerGroup, h.Topic).positioned = true
	}
}

func noteReset(x *Exchange) {
	var h wire.ResetOffsetRequest
	if x.Request.Header(&h) == nil {
		r := x.reading(h.Group, h.Topic)
		r.reset, r.resetAt = true, x.Asked
	}
}

// offsets is what a group's offset in a queue may have been during an exchange. The value -1 stands for none.
type offsets struct {
	values []int64
	// lowered says that it may also have been less than one of them.
	lowered bool
}

func (o offsets) has(n int64) bool {
	return slices.Contains(o.values, n) || o.lowered && 0 <= n && n < slices.Max(o.values)
}

func (o offsets) none() Fact { return Holds(o.values, func(n int64) bool { return n < 0 }) }

// offsetsOf has the offsets of the log, and the commits that may not have reached it. Classic slaves keep
// commits in memory, and hand them to their master.
func (x *Exchange) offsetsOf(group, topic string, queue int32) offsets {
	o := offsets{values: x.numbers(promise.QueueRow("offset", group, topic, queue), -1)}
	flushed := x.Asked - int64(2*x.options().CommitOffsetInterval+time.Second)
	classic := x.truth.Mode() == broker.ModeClassic
	for _, c := range x.commits[groupQueue{x.group(), subscription{group, topic}, queue}] {
		written := c.at < flushed && x.broker.writableSince < flushed && x.Calm(x.name, flushed) || c.replacedBy != 0 && c.replacedBy <= x.Number
		if c.number <= x.Until && c.offset >= 0 && (classic && c.node != x.masterOf(setup.GroupIndex(x.group())) || c.node == x.name && c.at >= x.started && !written) {
			o.values, o.lowered = append(o.values, c.offset), o.lowered || c.lowerable
		}
	}
	return o
}

func (x *Exchange) isCommitted(what string, got int64, allowed offsets) {
	if !allowed.has(got) {
		x.Wrong("%s is %d, and allowed is %v", what, got, slices.Compact(slices.Sorted(slices.Values(allowed.values))))
	}
}

// wasResetTo reports whether the log has, or may have had, a reset of a queue to an offset.
func (x *Exchange) wasResetTo(group, topic string, queue int32, offset int64) bool {
	log := x.tables()
	first, _ := log.Range()
	return first > 0 || slices.Contains(log.Values(promise.QueueRow("reset", group, topic, queue), 0), strconv.FormatInt(offset, 10))
}

// allowsOffsetQuery demands the committed offset. Without one, a consumer begins at the start of a young queue.
// A push consumer is told its group's start, and one whose group has several filters that of its filter.
// The workloads "group" and "application" judge those by the messages that the consumers get.
func allowsOffsetQuery(x *Exchange, h *wire.QueryOffsetRequest) {
	stored, q := x.offsetsOf(h.ConsumerGroup, h.Topic, h.QueueID), x.queue(h.Topic, h.QueueID)
	young := q.start.Most == 0 && len(x.broker.expiries) == 0 && int64(x.to)+x.setup.SegmentBytes < x.options().YoungTopicBytes
	unset := stored.none()
	x.noteNoOffset(h)
	x.RefusesIf(Fact{unset.Ever && (h.KeepUnset || !young || x.began() > 0), unset.Always && h.KeepUnset}, wire.CodeQueryNotFound, "the group has no offset")
	got, ok := Header[wire.OffsetResponse](x)
	if !ok {
		return
	}
	_, members := x.consumers(h.ConsumerGroup)
	_, sole := x.reading(h.ConsumerGroup, h.Topic).soleFilter()
	switch pushes := func(r *membership) bool { return enumName(r.ConsumeType, consumeTypes) == wire.ConsumePassively }; {
	case h.KeepUnset || sole && !unset.Ever:
		x.isCommitted("the offset", got.Offset, stored)
	case stored.has(got.Offset) && got.Offset >= 0:
	case !unset.Ever:
		x.Within("the offset of the filter", got.Offset, Span{0, max(slices.Max(stored.values), q.stored.Most)})
	case slices.ContainsFunc(members, pushes) || x.Request.Member() != nil || absent(x.topic(h.Topic)).Ever || h.Topic != setup.Topic,
		x.reading(h.ConsumerGroup, h.Topic).asks:
		x.Within("the group's start", got.Offset, Span{0, q.stored.Most})
	default:
		if chosen := (Span{1, min(x.reading(h.ConsumerGroup, h.Topic).pulledTo, q.stored.Most)}); !chosen.Has(got.Offset) {
			x.Within("the start of the queue", got.Offset, q.start)
		}
	}
}

// began is where the part of the log begins that the model has read.
func (x *Exchange) began() int64 {
	first, _ := x.log().Range()
	return int64(first)
}

func allowsCommit(x *Exchange, h *wire.UpdateOffsetRequest) {
	classic := x.truth.Mode() == broker.ModeClassic
	if classic {
		x.writes()
	} else {
		x.writesAsMaster()
	}
	x.RefusesIf(absent(x.usableGroup(h.ConsumerGroup)), wire.CodeGroupNotExist, "the group does not exist")
	x.RefusesIf(absent(x.topic(h.Topic)), wire.CodeTopicNotExist, "the topic does not exist")
	q := x.queue(h.Topic, h.QueueID)
	beyond := Fact{h.CommitOffset > q.stored.Least, h.CommitOffset > q.stored.Most && x.epoch != 0}
	x.RefusesIf(beyond.Or(Known(h.CommitOffset < 0 || h.QueueID < 0)), wire.CodeInvalidParameter, "the offset is outside the queue")
	reset := x.reading(h.ConsumerGroup, h.Topic).reset
	x.RefusesIf(Maybe(reset || isStockCommit(x.Request) || x.guarded()), wire.CodeInvalidParameter, "")
	if !x.Succeeded() || reset || classic || x.world.Now() != x.Answered {
		return
	}
	list := x.commits[groupQueue{x.group(), subscription{h.ConsumerGroup, h.Topic}, h.QueueID}]
	for i := range list {
		if c := &list[i]; c.number < x.Number && c.at <= x.Asked && c.node == x.name {
			c.replacedBy = cmp.Or(c.replacedBy, x.Until+1)
		}
	}
}

// groupQueues lists in order the queues in which some group has had an offset, or may have.
func (x *Exchange) groupQueues() (all []groupQueue) {
	_, rows := x.names("offset ")
	for _, row := range rows {
		words := strings.Fields(row)
		id, _ := strconv.ParseInt(words[2], 10, 32)
		all = append(all, groupQueue{x.group(), subscription{words[0], words[1]}, int32(id)})
	}
	for k := range x.commits { // tidy:unordered sorted below
		if k.brokers == x.group() {
			all = append(all, k)
		}
	}
	slices.SortFunc(all, func(a, b groupQueue) int {
		return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.topic, b.topic), cmp.Compare(a.id, b.id))
	})
	return slices.Compact(all)
}

// withOffsets lists a name for each queue that matches: for those that must have an offset, and for those that may.
// name returns "" for a queue that does not match.
func (x *Exchange) withOffsets(name func(groupQueue) string) (must, may []string) {
	for _, k := range x.groupQueues() {
		n := name(k)
		if n == "" {
			continue
		}
		unset := x.offsetsOf(k.group, k.topic, k.id).none()
		if !unset.Always {
			may = append(may, n)
		}
		if !unset.Ever {
			must = append(must, n)
		}
	}
	return must, may
}

func allowsAllOffsets(x *Exchange) {
	got, ok := Body[wire.ConsumerOffsets](x)
	if !ok {
		return
	}
	var listed []string
	for _, key := range slices.Sorted(maps.Keys(got.OffsetTable)) {
		topic, group, _ := strings.Cut(key, "@")
		x.Within("the number of queues of "+key, int64(len(got.OffsetTable[key])), Span{1, mostQueues})
		for _, id := range slices.Sorted(maps.Keys(got.OffsetTable[key])) {
			listed = append(listed, key+" "+strconv.Itoa(int(id)))
			x.isCommitted("the offset of "+key, got.OffsetTable[key][id], x.offsetsOf(group, topic, id))
		}
	}
	must, may := x.withOffsets(func(k groupQueue) string { return k.topic + "@" + k.group + " " + strconv.Itoa(int(k.id)) })
	Lists(x, "the table", listed, must, may)
	OneOf(x, "the version", got.DataVersion, x.versions(promise.OffsetsVersionRow)...)
}

func allowsTopicsOfGroup(x *Exchange, h *wire.GroupConfigRequest) {
	if got, ok := Body[wire.TopicList](x); ok {
		must, may := x.topicsOf(h.Group)
		Lists(x, "the list", got.TopicList, must, may)
		Is(x, "the address", got.BrokerAddr, x.options().Address)
	}
}

func (x *Exchange) topicsOf(group string) (must, may []string) {
	return x.withOffsets(func(k groupQueue) string {
		if k.group != group {
			return ""
		}
		return k.topic
	})
}

func (x *Exchange) groupsOf(topic string) (must, may []string) {
	return x.withOffsets(func(k groupQueue) string {
		if k.topic != topic {
			return ""
		}
		return k.group
	})
}

func allowsGroupsOfTopic(x *Exchange, h *wire.TopicRequest) {
	got, ok := Body[wire.GroupList](x)
	if !ok {
		return
	}
	must, may := x.groupsOf(h.Topic)
	must = slices.DeleteFunc(must, func(group string) bool { return absent(x.storedGroup(group)).Ever }) // it may be deleted
	sure, connected := x.members(func(r *membership) bool { return r.subscription(h.Topic) != nil })
	groupOf := func(r *membership) string { return r.GroupName }
	Lists(x, "the list", got.GroupList, append(must, each(sure, groupOf)...), append(may, each(connected, groupOf)...))
}

func readQueues(t *wire.TopicConfig) int32 { return t.ReadQueueNums }

func (x *Exchange) messageQueue(topic string, id int32) wire.MessageQueue {
	return wire.MessageQueue{BrokerName: x.group(), Topic: topic, QueueID: id}
}

// listsQueues demands that a table has the queues of a topic from 0 on, and returns their number.
func listsQueues[Value any](x *Exchange, table map[wire.MessageQueue]Value, topic string) (n int32) {
	for ; ; n++ {
		if _, listed := table[x.messageQueue(topic, n)]; !listed {
			return n
		}
	}
}

func allowsReset(x *Exchange, h *wire.ResetOffsetRequest) {
	x.writesAsMaster()
	topic, one := x.topic(h.Topic), h.QueueID != nil && *h.QueueID >= 0
	x.RefusesIf(absent(topic), wire.CodeTopicNotExist, "the topic does not exist")
	sure, connected := x.consumers(h.Group)
	used, mayBeUsed := x.topicsOf(h.Group)
	unknown := absent(x.storedGroup(h.Group)).And(nobody(sure, connected)).And(Fact{len(used) == 0, len(mayBeUsed) == 0})
	x.RefusesIf(unknown, wire.CodeGroupNotExist, "the group does not exist")
	noQueue := Holds(topic, func(t *wire.TopicConfig) bool {
		return t != nil && (t.ReadQueueNums == 0 || one && *h.QueueID >= t.ReadQueueNums)
	})
	x.RefusesIf(noQueue, wire.CodeSystemError, "there is no such queue")
	if one && h.Offset != nil && *h.Offset != -1 {
		q := x.queue(h.Topic, *h.QueueID)
		outside := Fact{*h.Offset < q.start.Most || *h.Offset > q.end.Least+1, *h.Offset < q.start.Least || *h.Offset > q.end.Most+1}
		x.RefusesIf(outside, wire.CodeSystemError, "the offset is outside the queue")
	}
	x.RefusesIf(Maybe(x.broker.limited), wire.CodeSystemError, "") // its searches have met maxDiskReads
	got, ok := Body[wire.ResetOffsets](x)
	if !ok {
		return
	}
	first, n := int32(0), listsQueues(x, got.OffsetTable, h.Topic)
	if one {
		first, n = *h.QueueID, 1
	} else {
		OneOf(x, "the number of queues", n, each(topic, readQueues)...)
	}
	Is(x, "the size of the table", len(got.OffsetTable), int(n))
	for id := first; id < first+n; id++ {
		target, listed := got.OffsetTable[x.messageQueue(h.Topic, id)]
		Is(x, "the presence of the queue", listed, true)
		x.Within("the offset of queue "+strconv.Itoa(int(id)), target, x.resetTarget(h, id))
	}
}

// resetTarget is where a reset takes a queue. Only a forced one goes forward.
func (x *Exchange) resetTarget(h *wire.ResetOffsetRequest, id int32) Span {
	q := x.queue(h.Topic, id)
	target := q.end
	switch explicit := h.Offset != nil && *h.Offset >= 0; {
	case explicit:
		target = Span{*h.Offset, *h.Offset}
	case h.Timestamp >= 0:
		target = q.firstFrom(h.Timestamp)
		fallthrough
	default:
		if !h.Force {
			target = x.notForward(target, h, id)
		}
	}
	return Span{max(q.start.Least, min(target.Least, q.end.Least)), max(q.start.Most, min(target.Most, q.end.Most))}
}

// notForward bounds a target by the offsets that the group had before the reset's own record.
func (x *Exchange) notForward(target Span, h *wire.ResetOffsetRequest, id int32) Span {
	stored, logged := x.offsetsOf(h.Group, h.Topic, id), x.numbers(promise.QueueRow("offset", h.Group, h.Topic, id), -1)
	resets := x.values(promise.QueueRow("reset", h.Group, h.Topic, id))
	if len(logged) == 2 && len(resets) == 2 && !x.reading(h.Group, h.Topic).pops { // the one change is its own
		stored.values = slices.Delete(stored.values, 1, 2)
	}
	if !stored.none().Ever {
		target.Most = min(target.Most, slices.Max(stored.values))
	}
	for _, offset := range stored.values {
		if offset >= 0 {
			target.Least = min(target.Least, offset)
		}
	}
	if stored.lowered {
		target.Least = 0
	}
	return target
}

// ownQueue draws a queue of one of the client's groups.
func (d *Draw) ownQueue() (group string, k promise.QueueKey, q promise.Queue) {
	k, q = d.readTopic()
	return rarely(d, d.ownGroup(), "a b"), k, q
}

func drawCommit(d *Draw) wire.Frame {
	group, k, q := d.ownQueue()
	return ask(wire.ReqUpdateConsumerOffset, wire.UpdateOffsetRequest{ConsumerGroup: group, Topic: k.Topic, QueueID: k.ID, CommitOffset: d.offset(q)})
}

// drawOffsetQuery asks for other groups only as a tool does, because a consumer's query may fix a group's start.
func drawOffsetQuery(d *Draw) wire.Frame {
	group, k, _ := d.ownQueue()
	h := wire.QueryOffsetRequest{ConsumerGroup: group, Topic: k.Topic, QueueID: k.ID, KeepUnset: d.Rnd.Chance(1, 2)}
	if h.KeepUnset && d.Rnd.Chance(2, 3) {
		h.ConsumerGroup, h.Topic = d.subscription()
	}
	return ask(wire.ReqQueryConsumerOffset, h)
}

// resetShare: in one world of so many, the client also resets the groups that the judges follow. Package promise
// makes fewer demands of a group's offsets after that.
const resetShare = 5

func drawReset(d *Draw) wire.Frame {
	group, k, q := d.ownQueue()
	h := wire.ResetOffsetRequest{Group: rarely(d, group, absentGroup), Topic: k.Topic, Timestamp: setup.Pick(d.Rnd, -1, d.time(q), d.time(q)), Force: d.Rnd.Chance(1, 2)}
	switch {
	case d.seed%resetShare == 0 && !d.Healing && d.Rnd.Chance(1, 3): // never forward, so they must still get every message
		h.Group, h.Topic, h.Force = setup.Pick(d.Rnd, setup.WatchGroup, setup.RebalancingGroup), setup.Topic, false
		h.Timestamp = d.time(d.log().Queue(promise.QueueKey{Topic: setup.Topic}))
		if !d.hasEveryOffset(h.Group) { // A queue without an offset goes to that time, even forward.
			h.Timestamp = 0
		}
	case d.Rnd.Chance(1, 3):
		h.QueueID, h.Offset = &k.ID, new(d.offset(q)+int64(d.Rnd.Intn(2)))
	}
	return ask(wire.ReqResetOffset, h)
}

// hasEveryOffset reports that a group has committed in each queue of the drill's topic.
func (d *Draw) hasEveryOffset(group string) bool {
	for id := range int32(d.setup.Queues) {
		_, end := d.log().Range()
		values := d.log().Values(promise.QueueRow("offset", group, setup.Topic, id), end)
		if len(values) == 0 || slices.Contains(values, "") {
			return false
		}
	}
	return true
}
