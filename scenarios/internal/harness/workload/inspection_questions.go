package workload

import (
	"math"
	"slices"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node/controller"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// inspector is the inspection's client id, group, topic and key.
const inspector = "drill-inspector"

func (in *inspection) questions() []question {
	master := setup.Addr(in.master, setup.BrokerPort)
	return slices.Concat(in.aboutMessages(master), in.aboutOffsets(master), aboutClients(master), in.aboutTopics(master), in.aboutControllers())
}

func headerRequest[H any](code int32, header H) wire.Frame {
	return wire.NewRequest(code, 0, &header, nil)
}

// inHeader judges an answer by its header, and inBody by its JSON body.
func inHeader[H any](right func(H) bool) func(*wire.Frame) bool {
	return func(f *wire.Frame) bool {
		var h H
		return f.Header(&h) == nil && right(h)
	}
}

func inBody[B any](right func(B) bool) func(*wire.Frame) bool {
	return func(f *wire.Frame) bool {
		var body B
		return wire.UnmarshalBody(f.Body, &body) == nil && right(body)
	}
}

func (in *inspection) messageQueue() wire.MessageQueue {
	return wire.MessageQueue{BrokerName: setup.GroupName(0), Topic: setup.Topic, QueueID: in.queue}
}

func (in *inspection) aboutMessages(master string) []question {
	m, queue := in.message, wire.QueueOffsetRequest{Topic: setup.Topic, QueueID: in.queue}
	indexed := master
	if in.Setup.LeavesOut("queries by key", noKeyIndex(in.Setup.View())) {
		indexed = ""
	}
	isMessage := func(f *wire.Frame) bool {
		r, err := checker.ParseRecord(f.Body)
		return err == nil && r.Log == m.log && r.Key() == m.key
	}
	return []question{{
		about: "the end of a queue", addr: master,
		request: headerRequest(wire.ReqGetMaxOffset, queue),
		right:   inHeader(func(h wire.OffsetResponse) bool { return in.isEnd(h.Offset) }),
	}, {
		about: "the start of a queue", addr: master,
		request: headerRequest(wire.ReqGetMinOffset, queue),
		right:   inHeader(func(h wire.OffsetResponse) bool { return h.Offset <= in.first.offset }),
	}, {
		about: "the earliest store time", addr: master,
		request: headerRequest(wire.ReqGetEarliestStoreTime, queue),
		right:   inHeader(func(h wire.TimestampResponse) bool { return slices.Contains(in.earliest, h.Timestamp) }),
	}, {
		about: "the offset at a time", addr: master,
		request: headerRequest(wire.ReqSearchOffset, wire.SearchOffsetRequest{Topic: setup.Topic, QueueID: in.queue, Timestamp: m.stored}),
		right:   inHeader(func(h wire.OffsetResponse) bool { return h.Offset == m.offset }),
	}, {
		about: "a message by its offset", addr: master,
		request: headerRequest(wire.ReqViewMessage, wire.ViewMessageRequest{Topic: setup.Topic, Offset: int64(m.log)}),
		right:   isMessage,
	}, {
		about: "a message by its key", addr: indexed,
		request: headerRequest(wire.ReqQueryMessage, wire.QueryMessageRequest{
			Topic: setup.Topic, Key: m.key, MaxNum: 1, EndTimestamp: math.MaxInt64, Unique: in.Rnd.Chance(1, 2),
		}),
		right: isMessage,
	}, {
		about: "a consume queue's entries", addr: master,
		request: headerRequest(wire.ReqQueryConsumeQueue, wire.ConsumeQueueRequest{Topic: setup.Topic, QueueID: in.queue, Index: m.offset, Count: 1}),
		right: inBody(func(p wire.ConsumeQueuePage) bool {
			return len(p.Entries) == 1 && p.Entries[0].LogOffset == int64(m.log) && int(p.Entries[0].Size) == m.size
		}),
	}, {
		about: "a topic's statistics", addr: master,
		request: headerRequest(wire.ReqGetTopicStats, wire.TopicRequest{Topic: setup.Topic}),
		right: inBody(func(s wire.TopicStats) bool {
			row := s.OffsetTable[in.messageQueue()]
			return row.MinOffset <= in.first.offset && in.isEnd(row.MaxOffset)
		}),
	}}
}

func (in *inspection) aboutOffsets(master string) []question {
	offset := in.message.offset
	commit := func() *wire.Frame {
		h := wire.UpdateOffsetRequest{ConsumerGroup: inspector, Topic: setup.Topic, QueueID: in.queue, CommitOffset: offset}
		return new(headerRequest(wire.ReqUpdateConsumerOffset, h))
	}
	return []question{{
		about: "a committed offset", addr: master, before: commit(),
		request: headerRequest(wire.ReqQueryConsumerOffset, wire.QueryOffsetRequest{
			ConsumerGroup: inspector, Topic: setup.Topic, QueueID: in.queue, KeepUnset: true,
		}),
		right: inHeader(func(h wire.OffsetResponse) bool { return h.Offset == offset }),
	}, {
		about: "all offsets", addr: master, before: commit(),
		request: request(wire.ReqGetAllConsumerOffset, nil),
		right: inBody(func(all wire.ConsumerOffsets) bool {
			listed, ok := all.OffsetTable[setup.Topic+"@"+inspector][in.queue]
			return ok && listed == offset
		}),
	}, {
		about: "a group's progress", addr: master, before: commit(),
		request: headerRequest(wire.ReqGetConsumeStats, wire.ConsumeStatsRequest{ConsumerGroup: inspector}),
		right: inBody(func(s wire.ConsumeStats) bool {
			row := s.OffsetTable[in.messageQueue()]
			return row.ConsumerOffset == offset && in.isEnd(row.BrokerOffset)
		}),
	}, {
		about: "a topic's groups", addr: master, before: commit(),
		request: headerRequest(wire.ReqTopicConsumeByWho, wire.TopicRequest{Topic: setup.Topic}),
		right:   inBody(func(l wire.GroupList) bool { return slices.Contains(l.GroupList, inspector) }),
	}}
}

func aboutClients(master string) []question {
	heartbeat := func() *wire.Frame {
		consumer := wire.ConsumerData{
			GroupName: inspector, ConsumeType: "CONSUME_ACTIVELY", MessageModel: "CLUSTERING", ConsumeFromWhere: "CONSUME_FROM_FIRST_OFFSET",
			Subscriptions: []wire.SubscriptionData{{Topic: setup.Topic, SubString: "*", ExpressionType: "TAG"}},
		}
		data := wire.HeartbeatData{
			ClientID:        inspector,
			ProducerDataSet: []wire.ProducerData{{GroupName: inspector}},
			ConsumerDataSet: []wire.ConsumerData{consumer},
		}
		return new(request(wire.ReqHeartbeat, wire.MarshalBody(data)))
	}
	alone := func(all []wire.Connection) bool { return len(all) == 1 && all[0].ClientID == inspector }
	return []question{{
		about: "a group's consumers", addr: master, before: heartbeat(),
		request: headerRequest(wire.ReqGetConsumerList, wire.ConsumerGroupRequest{ConsumerGroup: inspector}),
		right:   inBody(func(l wire.ConsumerList) bool { return slices.Equal(l.ConsumerIDs, []string{inspector}) }),
	}, {
		about: "a consumer's connection", addr: master, before: heartbeat(),
		request: headerRequest(wire.ReqGetConsumerConnections, wire.ConsumerGroupRequest{ConsumerGroup: inspector}),
		right: inBody(func(c wire.ConsumerConnection) bool {
			return alone(c.ConnectionSet) && c.SubscriptionTable[setup.Topic].SubString == "*"
		}),
	}, {
		about: "a producer's connection", addr: master, before: heartbeat(),
		request: headerRequest(wire.ReqGetProducerConnections, wire.ProducerGroupRequest{ProducerGroup: inspector}),
		right:   inBody(func(c wire.ProducerConnection) bool { return alone(c.ConnectionSet) }),
	}}
}

func (in *inspection) aboutTopics(master string) []question {
	topic := wire.TopicConfig{TopicName: inspector, ReadQueueNums: 3, WriteQueueNums: 2, Perm: wire.PermRead | wire.PermWrite, TopicFilterType: "SINGLE_TAG"}
	create := request(wire.ReqCreateTopicList, wire.MarshalBody(wire.TopicConfigList{Topics: []wire.TopicConfig{topic}}))
	namesrv, value := setup.Pick(in.Rnd, in.Setup.NamesrvAddrs()...), in.message.key
	return []question{{
		about: "a new topic", addr: master, before: &create,
		request: headerRequest(wire.ReqGetTopicConfig, wire.TopicRequest{Topic: inspector}),
		right: inBody(func(c wire.TopicConfig) bool {
			return c.ReadQueueNums == topic.ReadQueueNums && c.WriteQueueNums == topic.WriteQueueNums && c.Perm == topic.Perm
		}),
	}, {
		about: "a new topic's route", addr: namesrv,
		request: headerRequest(wire.ReqGetRoute, wire.RouteRequest{Topic: inspector}),
		right: inBody(func(r wire.RouteData) bool {
			alone := len(r.QueueDatas) == 1 && len(r.BrokerDatas) == 1
			return alone && r.QueueDatas[0].ReadQueueNums == topic.ReadQueueNums && r.BrokerDatas[0].BrokerAddrs[0] == master
		}),
	}, {
		about: "a name server's key", addr: namesrv,
		before:  new(headerRequest(wire.ReqPutKV, wire.KVRequest{Namespace: inspector, Key: inspector, Value: value})),
		request: headerRequest(wire.ReqGetKV, wire.KVRequest{Namespace: inspector, Key: inspector}),
		right:   inHeader(func(h wire.KVResponse) bool { return h.Value == value }),
	}}
}

func (in *inspection) aboutControllers() []question {
	if in.Setup.Controllers == 0 || in.One("@leader") == "" {
		return nil
	}
	leader, group := setup.Addr(in.One("@leader"), setup.ControllerPort), setup.GroupName(0)
	isRecord := func(master ha.BrokerID, epoch ha.MasterEpoch, set ha.IDs) bool {
		rec := in.Truth.Refresh(group)
		return master == rec.Master && epoch == rec.Epoch && set.Equal(rec.Set)
	}
	return []question{{
		about: "a SyncStateSet", addr: leader,
		request: request(wire.ReqGetSyncStateData, wire.MarshalBody([]string{group})),
		right: inBody(func(data wire.SyncStateData) bool {
			info := data.ReplicasInfoTable[group]
			var set ha.IDs
			for _, replica := range info.InSync {
				set = set.With(replica.BrokerID)
			}
			return isRecord(info.MasterBrokerID, info.MasterEpoch, set)
		}),
	}, {
		about: "a backup of the controllers", addr: leader,
		request: request(wire.ReqBackupControllers, nil),
		right: func(f *wire.Frame) bool {
			backup, err := controller.DecodeBackup(f.Body)
			return err == nil && slices.ContainsFunc(backup.State.Groups, func(r controller.Record) bool {
				return r.Group == group && isRecord(r.Master, r.Epoch, r.Set)
			})
		},
	}}
}
