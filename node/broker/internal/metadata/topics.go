package metadata

import (
	"fmt"
	"strings"

	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/names"
	"lockstep/node/wire"
)

// TopicTable is the table for name server registration and code 21: the
// replicated topics and those that exist by configuration. A table that another
// master of the group registered must not look newer than this one's.
func (md *Tables) TopicTable() wire.TopicConfigWrapper {
	return md.versioned(md.AllTopics())
}

// EmptyTopicTable is TopicTable without its rows, for a Listing to fill.
func (md *Tables) EmptyTopicTable() wire.TopicConfigWrapper { return md.versioned(nil) }

func (md *Tables) versioned(topics map[string]wire.TopicConfig) wire.TopicConfigWrapper {
	out := wire.TopicConfigWrapper{DataVersion: md.meta.TopicsVersion, TopicConfigTable: topics}
	out.DataVersion.StateVersion = max(out.DataVersion.StateVersion, int64(md.log.CurrentEpoch()))
	return out
}

// topicsChanged notes that the table has to be registered again.
func (md *Tables) topicsChanged() {
	md.topicsGen++
	md.topicUpdates = nil
	md.env.News()
}

// OptionsChanged derives the system topics anew, and has the table registered again.
func (md *Tables) OptionsChanged() {
	md.system = nil
	md.topicsChanged()
	md.announce(Change{})
}

// RegistrationGeneration rises whenever the table has to be registered again.
func (md *Tables) RegistrationGeneration() uint64 { return md.topicsGen }

// AllTopics are the replicated topics and those that exist by configuration.
func (md *Tables) AllTopics() map[string]wire.TopicConfig {
	all := make(map[string]wire.TopicConfig, len(md.meta.Topics)+8)
	for name, c := range md.systemTopics() { // tidy:unordered copied into another table
		all[name] = c
	}
	for name, c := range md.meta.Topics { // tidy:unordered copied into another table
		all[name] = c
	}
	return all
}

// CreateTopics writes new topics as one change. The caller admitted.
func (md *Tables) CreateTopics(now node.Now, configs ...wire.TopicConfig) {
	entries := make([]Entry, 0, len(configs)+1)
	for _, c := range configs {
		entries = append(entries, Entry{Kind: PutTopic, Name: c.TopicName, config: c})
	}
	entries = append(entries, Entry{Kind: TopicVersion, Version: md.NextVersion(now, md.meta.TopicsVersion)})
	md.WriteMeta(now, entries)
}

// CheckQueueNums bounds the queues of a topic: statistics and clients go through all.
func CheckQueueNums(read, write int32) string {
	for _, n := range [...]int32{read, write} {
		if n < 0 || n > names.MaxQueues {
			return fmt.Sprintf("%d queues are not in 0..%d", n, names.MaxQueues)
		}
	}
	return ""
}

// FloorsOf marks the present ends of a topic's queues. Queues go on counting from
// there when the topic is created again, and show nothing from below.
func (md *Tables) FloorsOf(topic string) (out []Entry) {
	for _, q := range md.log.Queues() {
		if q.Topic() == topic && q.Next() > 0 && q.ID() < names.MaxQueues {
			out = append(out, Entry{Kind: PutFloor, Name: topic, Queue: q.ID(), offset: q.Next()})
		}
	}
	return out
}

// spentFloors lists the topics whose floors lie below everything still stored.
func (md *Tables) spentFloors() (out []Entry) {
	for _, topic := range names.SortedKeys(md.meta.floors) {
		spent := true
		for id, floor := range md.meta.floors[topic] {
			q := md.log.QueueOf(topic, int32(id))
			spent = spent && (q == nil || q.Min() >= floor)
		}
		if spent {
			out = append(out, Entry{Kind: DropFloors, Name: topic})
		}
	}
	return out
}

// MinOf is the first queue offset consumers may ask for: the first stored one, or
// the topic's floor, never above what they may see.
func (md *Tables) MinOf(q *commitlog.Queue) int64 {
	return max(q.Min(), min(md.meta.Floor(q.Topic(), q.ID()), md.log.Visible(q)))
}

// SystemTopic reports whether clients may neither create nor delete a topic.
func (md *Tables) SystemTopic(name string) bool {
	switch name {
	case names.TemplateTopic, names.SelfTestTopic, names.BenchmarkTopic, names.OffsetMoved, names.ScheduleTopic, names.HalfTopic, names.OpHalfTopic,
		names.TransCheckTopic, names.TraceTopic, md.o.BrokerClusterName, md.o.BrokerName, md.o.BrokerClusterName + "_REPLY_TOPIC":
		return true
	}
	return strings.HasPrefix(name, names.SystemPrefix)
}

// systemTopics are the topics that exist by configuration alone. They are not in
// the log: each broker of a version has the same ones.
func (md *Tables) systemTopics() map[string]wire.TopicConfig {
	if md.system != nil {
		return md.system
	}
	rw := wire.PermRead | wire.PermWrite
	md.system = map[string]wire.TopicConfig{}
	for _, c := range []wire.TopicConfig{
		NewTopic(names.SelfTestTopic, 1, rw),
		NewTopic(names.BenchmarkTopic, 1024, rw),
		NewTopic(names.OffsetMoved, 1, rw),
		NewTopic(md.o.BrokerClusterName+"_REPLY_TOPIC", 1, rw),
		NewTopic(md.o.BrokerClusterName, 16, rw|wire.PermInherit),
		NewTopic(md.o.BrokerName, 1, rw|wire.PermInherit),
	} {
		md.system[c.TopicName] = c
	}
	if md.o.TraceTopicEnable {
		md.system[names.TraceTopic] = NewTopic(names.TraceTopic, 1, rw)
	}
	if md.o.AutoCreateTopicEnable {
		md.system[names.TemplateTopic] = NewTopic(names.TemplateTopic, md.o.DefaultTopicQueueNums, rw|wire.PermInherit)
	}
	return md.system
}

// NewTopic is a topic with equal read and write queues.
func NewTopic(name string, queues, perm int32) wire.TopicConfig {
	return wire.TopicConfig{TopicName: name, ReadQueueNums: queues, WriteQueueNums: queues, Perm: perm,
		TopicFilterType: wire.FilterTypeSingleTag, Attributes: map[string]string{}}
}

// Topic looks a topic up: the replicated table first, then the system topics.
func (md *Tables) Topic(name string) (wire.TopicConfig, bool) {
	if c, ok := md.meta.Topics[name]; ok {
		return c, true
	}
	c, ok := md.systemTopics()[name]
	return c, ok
}

// InGap reports whether a queue's message may lie in segments that this log misses although it has not
// expired them. No consumer is moved past it (R11). q may be nil.
func (md *Tables) InGap(q *commitlog.Queue, offset int64) bool {
	return md.log.Gap() > 0 && q != nil && !q.OutsideGap() && q.Min() > max(offset, md.meta.Floor(q.Topic(), q.ID()))
}
