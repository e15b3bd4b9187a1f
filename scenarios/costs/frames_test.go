package costs

import (
	"fmt"
	"strconv"
	"time"

	"lockstep/node/wire"
)

// This file builds the requests of stories and fillers.

const (
	fifoType = "+message.type=FIFO"
	longPoll = 10 * time.Minute // the longest that a broker holds
)

func nth(prefix string, i int) string { return prefix + "-" + strconv.Itoa(i) }

func names(prefix string, n int) (all []string) {
	for i := range n {
		all = append(all, nth(prefix, i))
	}
	return all
}

func createTopic(topic string, queues int, attributes string) frame {
	return wire.NewRequest(wire.ReqCreateTopic, 0, &wire.CreateTopicRequest{Topic: topic, ReadQueueNums: int32(queues), WriteQueueNums: int32(queues),
		Perm: wire.PermRead | wire.PermWrite, TopicFilterType: wire.FilterTypeSingleTag, Attributes: attributes}, nil)
}

func createGroup(group string) frame {
	return wire.NewRequest(wire.ReqUpdateGroup, 0, nil, wire.MarshalBody(wire.SubscriptionGroupConfig{GroupName: group, ConsumeEnable: true,
		RetryQueueNums: 1, RetryMaxTimes: 16}))
}

func sendTo(topic string, queue int, properties string) frame {
	return wire.NewRequest(wire.ReqSendMessageV2, 0, &wire.SendMessageRequest{ProducerGroup: "G0", Topic: topic, QueueID: int32(queue),
		Properties: properties}, []byte("body"))
}

func commit(group, topic string, queue int, offset int64) frame {
	return wire.NewRequest(wire.ReqUpdateConsumerOffset, 0, &wire.UpdateOffsetRequest{ConsumerGroup: group, Topic: topic, QueueID: int32(queue),
		CommitOffset: offset}, nil)
}

func pull(group, topic string, queue int, offset int64) frame {
	return wire.NewRequest(wire.ReqPull, 0, &wire.PullRequest{ConsumerGroup: group, Topic: topic, QueueID: int32(queue), QueueOffset: offset,
		MaxMsgNums: 32, SysFlag: wire.PullSubscription | wire.PullSuspend, SuspendTimeoutMillis: longPoll.Milliseconds(),
		Subscription: "*", ExpressionType: wire.ExpressionTag}, nil)
}

// pop is of a group that starts at the end.
func pop(group, topic, tags string, wait time.Duration) frame {
	return wire.NewRequest(wire.ReqPop, 0, &wire.PopRequest{ConsumerGroup: group, Topic: topic, QueueID: wire.AllQueues, MaxMsgNums: 32,
		InvisibleTime: (24 * time.Hour).Milliseconds(), PollTime: wait.Milliseconds(), InitMode: wire.PopFromLast,
		ExpType: wire.ExpressionTag, Exp: tags}, nil)
}

// consumer is a push consumer that starts at the end.
func consumer(group, tags string, topics ...string) wire.ConsumerData {
	c := wire.ConsumerData{GroupName: group, ConsumeType: wire.ConsumePassively, MessageModel: wire.ModelClustering, ConsumeFromWhere: wire.ConsumeFromLast}
	for _, topic := range topics {
		c.Subscriptions = append(c.Subscriptions, wire.SubscriptionData{Topic: topic, SubString: tags, ExpressionType: wire.ExpressionTag,
			SubVersion: int64(len(tags))})
	}
	return c
}

func heartbeat(clientID string, consumers ...wire.ConsumerData) frame {
	return wire.NewRequest(wire.ReqHeartbeat, 0, nil, wire.MarshalBody(wire.HeartbeatData{ClientID: clientID, ConsumerDataSet: consumers}))
}

// otherBroker is the address of the i-th broker that exists only in a table.
func otherBroker(i int) string { return fmt.Sprintf("10.1.%d.%d:10911", i/250, 1+i%250) }

func registration(group string, id, address int, topics []string) frame {
	table := map[string]wire.TopicConfig{}
	for _, topic := range topics {
		table[topic] = wire.TopicConfig{TopicName: topic, ReadQueueNums: 4, WriteQueueNums: 4, Perm: wire.PermRead | wire.PermWrite}
	}
	return wire.NewRequest(wire.ReqRegisterBroker, 0, &wire.RegisterBrokerRequest{ClusterName: "Others", BrokerName: group, BrokerID: int64(id),
		BrokerAddr: otherBroker(address), HeartbeatTimeoutMillis: (24 * time.Hour).Milliseconds()},
		wire.MarshalBody(wire.RegisterBrokerBody{Topics: wire.TopicConfigWrapper{TopicConfigTable: table}}))
}

func aboutUser(code int32, field, name string, body any) frame {
	f := wire.NewRequest(code, 0, nil, wire.MarshalBody(body))
	f.Head.Ext.Set(field, name)
	return f
}
