package topicchange

import (
	"maps"
	"slices"

	"lockstep/cmd/lockstep/internal/compare"
	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

// queues returns the bounds of a topic's queues, by id.
func (g Group) queues(topic string) (map[int32]wire.TopicOffset, error) {
	stats, err := remoting.Body[wire.TopicStats](g.Master.Call(wire.NewRequest(wire.ReqGetTopicStats, 0, wire.TopicRequest{Topic: topic}, nil)))
	queues := map[int32]wire.TopicOffset{}
	for q, bounds := range stats.OffsetTable {
		queues[q.QueueID] = bounds
	}
	return queues, err
}

// progress returns a consumer group's offsets in a topic, or with "" in all of its topics.
func (g Group) progress(reader, topic string) (wire.ConsumeStats, error) {
	header := wire.ConsumeStatsRequest{ConsumerGroup: reader, Topic: topic, TopicList: topic}
	return remoting.Body[wire.ConsumeStats](g.Master.Call(wire.NewRequest(wire.ReqGetConsumeStats, 0, header, nil)))
}

// topicsOf returns the users' topics in which a consumer group has offsets.
func (g Group) topicsOf(reader string, state *compare.State) (map[string]bool, error) {
	list, err := remoting.Body[wire.TopicList](g.Master.Call(wire.NewRequest(wire.ReqTopicsByConsumer, 0, wire.GroupConfigRequest{Group: reader}, nil)))
	if remoting.Unsupported(err) { // by Lockstep before 0.6.0
		var stats wire.ConsumeStats
		stats, err = g.progress(reader, "")
		for q := range stats.OffsetTable {
			list.TopicList = append(list.TopicList, q.Topic)
		}
	}
	topics := map[string]bool{}
	for _, topic := range list.TopicList {
		if state.UserTopic(topic) {
			topics[topic] = true
		}
	}
	return topics, err
}

// commits reports whether a consumer group keeps offsets on the broker. In doubt it gets start offsets, with which it misses nothing.
// The statistics of earlier releases omit a group while only broadcasting members are connected, so its offsets in the topic are asked for too.
func (g Group) commits(reader string, topic wire.TopicConfig, state *compare.State) bool {
	if topics, err := g.topicsOf(reader, state); err != nil || len(topics) > 0 {
		return true
	}
	var queries []wire.Frame
	for id := range topic.ReadQueueNums {
		queries = append(queries, position{reader, id}.query(topic.TopicName))
	}
	answers, err := g.Master.CallAll(queries)
	return err != nil || slices.ContainsFunc(answers, func(a remoting.Answer) bool { return !remoting.HasCode(a.Err, wire.CodeQueryNotFound) })
}

// readers lists the consumer groups that subscribe to a topic or have offsets in it. Some may be deleted.
func (g Group) readers(topic string) ([]string, error) {
	list, err := remoting.Body[wire.GroupList](g.Master.Call(wire.NewRequest(wire.ReqTopicConsumeByWho, 0, wire.TopicRequest{Topic: topic}, nil)))
	return slices.DeleteFunc(list.GroupList, compare.SystemGroup), err
}

// ends returns for each group a number that grows with every message of the topic. A group that does not answer has none.
func (c *Change) ends() map[string]int64 {
	ends := map[string]int64{}
	for _, g := range c.in(c.Stored) {
		queues, _ := g.queues(c.Topic) // evidence reports the failure
		for _, q := range queues {
			ends[g.Name] += q.MaxOffset
		}
	}
	return ends
}

// evidence asks the groups that have the topic.
func (c *Change) evidence() Evidence {
	e := Evidence{Readers: map[string]bool{}}
	for _, g := range c.in(c.Stored) {
		b := Backlog{Group: g.Name, Unread: map[string]int64{}, Hidden: map[string]bool{}}
		if err := g.measure(c.Topic, &b, e.Readers); err != nil {
			b = Backlog{Group: g.Name, Unknown: err.Error(), Denied: remoting.Denied(err)}
		}
		e.Backlogs = append(e.Backlogs, b)
	}
	return e
}

// measure fills a backlog in, and adds the topic's readers to fifo.
func (g Group) measure(topic string, b *Backlog, fifo map[string]bool) error {
	queues, err := g.queues(topic)
	if err != nil {
		return err
	}
	b.Stored = unread(queues, wire.ConsumeStats{})
	readers, err := g.readers(topic)
	if err != nil {
		return err
	}
	for _, reader := range readers {
		request := wire.NewRequest(wire.ReqGetGroupConfig, 0, wire.GroupConfigRequest{Group: reader}, nil)
		config, err := remoting.Body[wire.SubscriptionGroupConfig](g.Master.Call(request))
		if remoting.HasCode(err, wire.CodeGroupNotExist) {
			continue
		}
		if err != nil && !remoting.Unsupported(err) && !remoting.Denied(err) {
			return err
		}
		fifo[reader] = fifo[reader] || config.ConsumeMessageOrderly
		stats, err := g.progress(reader, topic)
		switch {
		case remoting.Denied(err):
			b.Hidden[reader] = true
		case err != nil:
			return err
		default:
			b.Unread[reader] = unread(queues, stats)
		}
	}
	return nil
}

// unread counts a reader's unacknowledged messages. A queue that its statistics leave out counts whole.
func unread(queues map[int32]wire.TopicOffset, stats wire.ConsumeStats) (n int64) {
	unlisted := maps.Clone(queues)
	for q, row := range stats.OffsetTable {
		n += max(0, row.BrokerOffset-max(row.ConsumerOffset, queues[q.QueueID].MinOffset)-row.AckedAhead)
		delete(unlisted, q.QueueID)
	}
	for _, q := range unlisted {
		n += q.MaxOffset - q.MinOffset
	}
	return n
}
