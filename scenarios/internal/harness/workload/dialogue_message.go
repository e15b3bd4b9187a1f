package workload

import (
	"cmp"
	"time"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/storage"
)

func groupUpdate(g wire.SubscriptionGroupConfig) wire.Frame {
	return request(wire.ReqUpdateGroup, wire.MarshalBody(g))
}

func heartbeatOf(client, group, topic string) wire.Frame {
	return heartbeatWith(client, group, wire.SubscriptionData{Topic: topic, SubString: "*", ExpressionType: wire.ExpressionTag})
}

func heartbeatWith(client, group string, s wire.SubscriptionData) wire.Frame {
	consumer := wire.ConsumerData{GroupName: group, ConsumeType: "CONSUME_PASSIVELY", MessageModel: "CLUSTERING", ConsumeFromWhere: "CONSUME_FROM_FIRST_OFFSET",
		Subscriptions: []wire.SubscriptionData{s}}
	return request(wire.ReqHeartbeat, wire.MarshalBody(wire.HeartbeatData{ClientID: client, ConsumerDataSet: []wire.ConsumerData{consumer}}))
}

// readPatience is how long a dialogue waits for a message that was acknowledged.
const readPatience = 3 * time.Second

// sentMessage is a message that a dialogue sends to queue 0, and reads back.
type sentMessage struct {
	party
	key, group string
	offset     int64        // in its queue
	log        ha.LogOffset // where it was last read
}

func (m *sentMessage) header(topic string) *wire.SendMessageRequest {
	return &wire.SendMessageRequest{ProducerGroup: m.group, Topic: topic, DefaultTopic: "TBW102", DefaultTopicQueueNums: 1,
		Properties: string(storage.AppendProperty(nil, "UNIQ_KEY", m.key))}
}

func (m *sentMessage) send(about string, h *wire.SendMessageRequest) exchange {
	return m.gets(about, wire.NewRequest(wire.ReqSendMessage, 0, h, []byte(m.key)), func(f *wire.Frame) outcome {
		stored, err := judge.AnswerOf(f)
		m.offset = stored.QueueOffset
		return differs(err, nil)
	})
}

// readFrom waits for the message at its offset of a topic.
func (m *sentMessage) readFrom(topic string) exchange {
	pull := func(wait time.Duration) wire.Frame {
		return headerRequest(wire.ReqPull, wire.PullRequest{ConsumerGroup: m.group, Topic: topic, QueueOffset: m.offset, MaxMsgNums: 1,
			SysFlag: wire.PullSubscription | wire.PullSuspend, SuspendTimeoutMillis: wait.Milliseconds(), Subscription: "*", ExpressionType: wire.ExpressionTag})
	}
	isOwn := ifSuccess(func(f *wire.Frame) outcome {
		rec, _ := checker.ParseRecord(f.Body) // an error leaves no body
		m.log = rec.Log
		return differs(string(rec.Body), m.key)
	})
	return exchange{"the message in " + topic, func(done func(outcome)) {
		m.poll(readPatience, pull, func(answer *wire.Frame) { done(isOwn(answer)) })
	}}
}

// findLast demands that the message is the last of a topic.
func (m *sentMessage) findLast(topic string) []exchange {
	end := headerRequest(wire.ReqGetMaxOffset, wire.QueueOffsetRequest{Topic: topic, Uncommitted: true})
	return []exchange{m.gets("the end of "+topic, end, func(f *wire.Frame) outcome {
		var h wire.OffsetResponse
		err := f.Header(&h)
		m.offset = h.Offset - 1
		return cmp.Or(differs(err, nil), differs(h.Offset > 0, true))
	}), m.readFrom(topic)}
}

// replay gives the dead letter that was read last back to its group.
func (m *sentMessage) replay() exchange {
	return m.asks("the replay of a dead letter", func() wire.Frame {
		return headerRequest(wire.ReqReplayDeadLetter, wire.SendBackRequest{Offset: int64(m.log), Group: m.group})
	}, anySuccess)
}
