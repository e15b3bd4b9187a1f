package model

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

func allQueues(t *wire.TopicConfig) int32 { return max(t.ReadQueueNums, t.WriteQueueNums) }

// timeOf demands the store time of a message in a span of offsets. A broker shows absent for one that it cannot read now.
func (x *Exchange) timeOf(what string, got int64, q queue, offsets Span, absent int64) {
	if got != absent || !x.broker.limited && !x.harmed() {
		OneOf(x, what, got, q.storeTimes(offsets, absent)...)
	}
}

func allowsTopicStats(x *Exchange, h *wire.TopicRequest) {
	topic := x.topic(h.Topic)
	x.RefusesIf(absent(topic), wire.CodeTopicNotExist, "the topic does not exist")
	got, ok := Body[wire.TopicStats](x)
	if !ok {
		return
	}
	n := listsQueues(x, got.OffsetTable, h.Topic)
	OneOf(x, "the number of queues", n, each(topic, allQueues)...)
	Is(x, "the size of the table", len(got.OffsetTable), int(n))
	for id := range n {
		row, q := got.OffsetTable[x.messageQueue(h.Topic, id)], x.queue(h.Topic, id)
		x.Within("minOffset", row.MinOffset, q.start)
		x.ends("maxOffset", q, row.MaxOffset)
		x.timeOf("the time of the last message", row.LastUpdateTimestamp, q, Span{q.end.Least - 1, row.MaxOffset - 1}, 0)
	}
}

// inFlight reports whether a group has had popped messages of a topic in flight during the exchange.
func (x *Exchange) inFlight(group, topic string) bool {
	return x.reading(group, topic).pops && len(x.tables().Rows("flight "+group+" "+topic+" ", x.from)) > 0
}

// showsProgress judges a group's rows for one topic, and returns their number.
func (x *Exchange) showsProgress(table map[wire.MessageQueue]wire.ConsumeOffset, group, topicName string) int {
	n, topic, flying := listsQueues(x, table, topicName), x.topic(topicName), x.inFlight(group, topicName)
	if !flying { // otherwise removed queues stay
		OneOf(x, "the number of queues of "+topicName, n, each(topic, readQueues)...)
	}
	reading := x.reading(group, topicName)
	f, _ := reading.soleFilter()
	_, connected := x.consumers(group)
	for id := range n {
		row, q, stored := table[x.messageQueue(topicName, id)], x.queue(topicName, id), x.offsetsOf(group, topicName, id)
		if Holds(topic, func(t *wire.TopicConfig) bool { return t == nil || id >= t.ReadQueueNums }).Ever {
			q.end.Least = 0
		}
		x.ends("brokerOffset", q, row.BrokerOffset)
		if offset := row.ConsumerOffset - row.CommitGap; offset != 0 || !stored.none().Ever {
			x.isCommitted("the committed offset", offset, stored)
		}
		// A held poll has passed over what its filter rejects, and popped messages count one by one.
		done := Span{min(q.start.Least, row.BrokerOffset), row.BrokerOffset}
		exact := !flying && !stored.none().Ever && (len(reading.filters) == 0 || f.takesAll())
		if offset := row.ConsumerOffset - row.CommitGap; exact {
			done = Span{min(max(offset, q.start.Least), row.BrokerOffset), min(max(offset, q.start.Most), row.BrokerOffset)}
		}
		x.Within("consumerOffset", row.ConsumerOffset, done)
		x.Within("pullOffset", row.PullOffset, Span{row.ConsumerOffset, row.BrokerOffset})
		if exact && len(connected) == 0 {
			Is(x, "pullOffset of a group without members", row.PullOffset, row.ConsumerOffset)
		}
		x.timeOf("the time of the last consumed message", row.LastTimestamp, q, Span{row.ConsumerOffset - 1, row.ConsumerOffset - 1}, 0)
	}
	return int(n)
}

func topicsIn(table map[wire.MessageQueue]wire.ConsumeOffset) (topics []string) {
	for q := range table { // tidy:unordered sorted below
		topics = append(topics, q.Topic)
	}
	return sortedSet(topics)
}

// owesProgress reports whether a group's offsets in a topic must be shown. A group that broadcasts, or whose members
// read only other topics, has no lag there.
func (x *Exchange) owesProgress(group, topic string) bool {
	_, connected := x.consumers(group)
	other := func(r *membership) bool { return r.broadcasts() || r.subscription(topic) == nil }
	empty := Holds(x.topic(topic), func(t *wire.TopicConfig) bool { return t == nil || t.ReadQueueNums == 0 })
	return !empty.Ever && !slices.ContainsFunc(connected, other)
}

func allowsProgress(x *Exchange, h *wire.ConsumeStatsRequest) {
	got, ok := Body[wire.ConsumeStats](x)
	if !ok {
		return
	}
	must, may := x.topicsOf(h.ConsumerGroup)
	may = append(may, wire.RetryPrefix+h.ConsumerGroup)
	for _, topic := range topicsIn(got.OffsetTable) {
		if x.hasStarted(h.ConsumerGroup, topic).Ever {
			may = append(may, topic)
		}
	}
	if h.TopicList != "" {
		must, may = strings.Split(h.TopicList, ";"), nil
	} else if h.Topic != "" {
		must, may = []string{h.Topic}, nil
	}
	may = append(may, must...)
	must = slices.DeleteFunc(must, func(topic string) bool { return !x.owesProgress(h.ConsumerGroup, topic) })
	Lists(x, "the table", topicsIn(got.OffsetTable), must, may)
	x.showsAllProgress(got.OffsetTable, h.ConsumerGroup)
}

func (x *Exchange) showsAllProgress(table map[wire.MessageQueue]wire.ConsumeOffset, group string) {
	rows := 0
	for _, topic := range topicsIn(table) {
		rows += x.showsProgress(table, group, topic)
	}
	Is(x, "the size of the table", len(table), rows)
}

func allowsAllProgress(x *Exchange, h *wire.BrokerConsumeStatsRequest) {
	got, ok := Body[wire.BrokerConsumeStats](x)
	if !ok {
		return
	}
	var listed []string
	var lag, inFlight int64
	for _, entry := range got.Groups {
		Is(x, "the number of groups in an entry", len(entry), 1)
		for _, group := range slices.Sorted(maps.Keys(entry)) {
			x.Within("the number of topics of "+group, int64(len(entry[group])), Span{1, mostQueues})
			for _, stats := range entry[group] {
				x.showsAllProgress(stats.OffsetTable, group)
				listed = append(listed, strings.Join(topicsIn(stats.OffsetTable), ",")+"@"+group)
				for _, row := range stats.OffsetTable { // tidy:unordered only sums are made
					lag, inFlight = lag+row.BrokerOffset-row.ConsumerOffset, inFlight+row.PullOffset-row.ConsumerOffset
				}
			}
		}
	}
	must, may := x.withOffsets(func(k groupQueue) string { return k.topic + "@" + k.group })
	may = append(may, must...)
	for _, name := range listed { // a group may have a start, and no offset yet
		if topic, group, _ := strings.Cut(name, "@"); x.hasStarted(group, topic).Ever {
			may = append(may, name)
		}
	}
	must = slices.DeleteFunc(must, func(name string) bool {
		topic, group, _ := strings.Cut(name, "@")
		return h.OrderedOnly || !x.owesProgress(group, topic) || absent(x.storedGroup(group)).Ever
	})
	Lists(x, "the list", listed, must, may)
	Is(x, "the total lag", got.TotalLag, lag)
	Is(x, "the total in flight", got.TotalInflight, inFlight)
	Is(x, "the address", got.BrokerAddr, x.options().Address)
}

func allowsTimeSpans(x *Exchange, h *wire.GroupTopicRequest) {
	topic := x.topic(h.Topic)
	x.RefusesIf(absent(topic), wire.CodeTopicNotExist, "the topic does not exist")
	got, ok := Body[wire.ConsumeTimeSpans](x)
	if !ok {
		return
	}
	OneOf(x, "the number of queues", int32(len(got.Spans)), each(topic, allQueues)...)
	reading := x.reading(h.Group, h.Topic)
	f, _ := reading.soleFilter()
	for i, span := range got.Spans {
		q, stored := x.queue(h.Topic, int32(i)), x.offsetsOf(h.Group, h.Topic, int32(i))
		Is(x, "the queue", span.Queue, x.messageQueue(h.Topic, int32(i)))
		x.timeOf("the first time", span.First, q, q.start, -1)
		x.timeOf("the last time", span.Last, q, Span{q.end.Least - 1, q.end.Most - 1}, -1)
		next := Span{q.start.Least, q.end.Most}
		if !stored.none().Ever && !stored.lowered && !reading.pops && (len(reading.filters) == 0 || f.takesAll()) && h.Topic == setup.Topic {
			next = Span{min(slices.Min(stored.values), q.end.Least), min(slices.Max(stored.values), q.end.Most)}
		}
		x.timeOf("the time of the last consumed message", span.Consumed, q, Span{max(next.Least-1, q.start.Least), max(next.Most-1, q.start.Most)}, -1)
		oldest := x.wall().Most
		for _, stored := range q.storeTimes(Span{max(next.Least, q.start.Least), max(next.Most, q.start.Most)}, oldest) {
			oldest = min(oldest, stored)
		}
		x.Within("the delay", span.DelayMillis, Span{0, x.wall().Most - oldest})
	}
}

// traffic counts the messages of the plain load at one incarnation of a broker.
type traffic struct {
	offered, stored int64            // the sends that have arrived, and those that it has acknowledged
	pulled          map[string]int64 // by group
}

// allowsTraffic demands that the day's count of the plain load's messages lies between what the broker has answered and what it was asked.
func allowsTraffic(x *Exchange, h *wire.BrokerStatsRequest) {
	topic, group, ofGroup := strings.Cut(h.Key, "@")
	known := map[string]bool{
		"TOPIC_PUT_NUMS": !ofGroup, "TOPIC_PUT_SIZE": !ofGroup, "GROUP_GET_NUMS": ofGroup, "GROUP_GET_SIZE": ofGroup, "SNDBCK_PUT_NUMS": ofGroup,
		"BROKER_PUT_NUMS": h.Key == setup.ClusterName, "BROKER_GET_NUMS": h.Key == setup.ClusterName,
	}
	x.RefusesIf(Known(!known[h.Name]), wire.CodeSystemError, "there is no such figure")
	got, ok := Body[wire.BrokerStats](x)
	if !ok {
		return
	}
	const plenty = 1 << 50
	t, sum := &x.broker.traffic, Span{0, plenty}
	switch {
	case h.Name == "BROKER_PUT_NUMS", h.Name == "TOPIC_PUT_SIZE" && topic == setup.Topic:
		sum.Least = t.stored
	case h.Name == "BROKER_GET_NUMS":
		sum.Least = t.pulled[setup.WatchGroup]
	case h.Name == "TOPIC_PUT_NUMS" && topic == setup.Topic:
		sum = Span{t.stored, t.offered}
	case h.Name == "GROUP_GET_NUMS" && topic == setup.Topic && group == setup.WatchGroup:
		sum.Least = t.pulled[group]
	}
	x.SkipIf(x.broker.limited || x.clockDisturbed())
	x.Within("the sum of the day", got.Day.Sum, sum)
	x.Within("the sum of the hour", got.Hour.Sum, Span{got.Minute.Sum, got.Day.Sum})
}

func drawProgress(d *Draw) wire.Frame {
	group, topic := d.subscription()
	h := wire.ConsumeStatsRequest{ConsumerGroup: group, Topic: setup.Pick(d.Rnd, "", topic), TopicList: rarely(d, "", topic+";"+absentTopic)}
	return ask(wire.ReqGetConsumeStats, h)
}

func drawTraffic(d *Draw) wire.Frame {
	watched := setup.Topic + "@" + setup.WatchGroup
	return ask(wire.ReqViewBrokerStats, setup.Pick(d.Rnd,
		wire.BrokerStatsRequest{Name: "TOPIC_PUT_NUMS", Key: setup.Topic}, wire.BrokerStatsRequest{Name: "TOPIC_PUT_SIZE", Key: setup.Topic},
		wire.BrokerStatsRequest{Name: "GROUP_GET_NUMS", Key: watched}, wire.BrokerStatsRequest{Name: "TOPIC_PUT_NUMS", Key: watched},
		wire.BrokerStatsRequest{Name: "BROKER_PUT_NUMS", Key: setup.ClusterName}, wire.BrokerStatsRequest{Name: "BROKER_GET_NUMS", Key: setup.ClusterName},
		wire.BrokerStatsRequest{Name: "COLOUR" + strconv.Itoa(d.Rnd.Intn(2)), Key: setup.Topic}))
}
