package costs

import (
	"strconv"
	"time"

	"lockstep/node/wire"
)

type frame = wire.Frame

const (
	topicName  = "T"
	storedUser = "app"
)

// fixtures is what a cluster holds before a request is tried, so that the request gets far into its handler.
type fixtures struct {
	handle     string                   // of a message that the group G0 has popped
	token      wire.PopToken            // of that handle
	stored     wire.SendMessageResponse // an ordinary message
	recall     string                   // of a timer
	filterType string
	secret     string // of gRPC tokens
}

// withSQL returns the fixtures for a request whose filter is SQL92.
func (f fixtures) withSQL(sql bool) *fixtures {
	if sql {
		f.filterType = wire.ExpressionSQL92
	}
	return &f
}

// storedMessages have a property that takes long to read as a number.
const storedMessages = 200

func (c *cluster) addFixtures() *fixtures {
	k := c.connect(brokerAddr)
	k.keeps = true
	succeed := func(f frame) {
		if got := k.ask(f); got.code != wire.CodeSuccess {
			c.t.Fatalf("the fixture %s got %+v", wire.RequestName(f.Head.Code), got)
		}
	}
	succeed(wire.NewRequest(wire.ReqCreateTopic, 0, &wire.CreateTopicRequest{Topic: topicName, ReadQueueNums: 4, WriteQueueNums: 4,
		Perm: wire.PermRead | wire.PermWrite, TopicFilterType: wire.FilterTypeSingleTag}, nil))
	var batch []byte
	for i := range storedMessages {
		batch = must(wire.AppendBatchEntry(batch, wire.BatchEntry{Body: []byte("body"), Properties: "n\x014.9e-324\x02KEYS\x01N" + strconv.Itoa(i) + "\x02"}))
	}
	succeed(wire.NewRequest(wire.ReqSendBatch, 0, &wire.SendMessageRequest{ProducerGroup: "G0", Topic: topicName, Batch: true}, batch))
	send := func(properties string) wire.SendMessageResponse {
		succeed(wire.NewRequest(wire.ReqSendMessageV2, 0, &wire.SendMessageRequest{ProducerGroup: "G0", Topic: topicName, Properties: properties}, []byte("body")))
		return must(k.answer.SendResponse())
	}
	stored, timer := send(""), send("TIMER_DELAY_SEC\x013600\x02")
	user := wire.NewRequest(wire.ReqCreateUser, 0, nil, wire.MarshalBody(wire.UserInfo{Password: "a password"}))
	user.Head.Ext.Set("username", storedUser)
	succeed(user)
	succeed(wire.NewRequest(wire.ReqHeartbeat, 0, nil, wire.MarshalBody(wire.HeartbeatData{ClientID: "x", ProducerDataSet: []wire.ProducerData{{GroupName: "G0"}},
		ConsumerDataSet: []wire.ConsumerData{{GroupName: "G0", Subscriptions: []wire.SubscriptionData{{Topic: topicName, SubString: "*"}}}}})))
	succeed(popFirst("G0"))
	var popped wire.PopResponse
	must(0, k.answer.Header(&popped))
	k.keeps, k.answer = false, nil
	c.pass(time.Second) // the name server learns of the topic
	return &fixtures{handle: popped.Handle(brokerName, 0, 0).String(), token: popped.Token, stored: stored, recall: timer.RecallHandle,
		filterType: wire.ExpressionTag, secret: string(userSecret)}
}

// popFirst asks for the first message that a group has not received.
func popFirst(group string) frame {
	return wire.NewRequest(wire.ReqPop, 0, &wire.PopRequest{ConsumerGroup: group, Topic: topicName, QueueID: wire.AllQueues, MaxMsgNums: 1,
		InvisibleTime: time.Hour.Milliseconds(), InitMode: wire.PopFromFirst}, nil)
}
