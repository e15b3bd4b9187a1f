package workload

import (
	"math"
	"slices"
	"strconv"
	"time"

	"lockstep/node/broker"
	"lockstep/node/namesrv"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/scenarios/internal/harness/setup"
)

// A tool sends every request of the brokers' and name servers' dispatch tables, so a new one is tried without an edit here.
// The headers name a topic and a group that nothing else uses. The broker must keep its invariants and
// its promises.
var _ = register(Workload{Name: "requests", Probe: probePull, SetUp: withRoot, Start: func(c *Client) {
	codes, routeCodes := forTools(broker.Requests()), forTools(namesrv.Requests())
	if c.Setup.LeavesOut("delay levels and send-backs", slowLevels(c.Setup.View(), 1)) {
		codes = slices.DeleteFunc(codes, func(code int32) bool { return code == wire.ReqSendBack })
	}
	c.Every(2*time.Second, func() {
		addr := c.Broker()
		c.Ask(addr, topicUpdate(toolTopic, 2), nil)
		for _, code := range []int32{wire.ReqHeartbeat, wire.ReqSendMessage} {
			c.Ask(addr, anyRequest(c, code), nil)
		}
		c.Ask(setup.Pick(c.Rnd, c.Setup.NamesrvAddrs()...), anyRequest(c, setup.Pick(c.Rnd, routeCodes...)), nil)
		for range 10 {
			// Each new master gives the owners of messages in flight a full period (C6), so the switches end with the faults.
			f := anyRequest(c, setup.Pick(c.Rnd, codes...))
			if f.Head.Code != wire.ReqSwitchMaster || !c.Healing {
				c.Ask(addr, f, nil)
			}
		}
	})
}})

const (
	toolTopic = "DrillTool"
	toolGroup = "drill-tool"
)

// forTools leaves out what only another server may send, and what would end the plain load.
func forTools(requests []acl.Request) (codes []int32) {
	leftOut := []int32{wire.ReqRelayHello, wire.ReqRoleChanged, wire.ReqExchangeHAInfo, wire.ReqRegisterBroker, wire.ReqUnregisterBroker,
		wire.ReqBrokerHeartbeat, wire.ReqWipeWritePerm}
	for _, r := range requests {
		if !slices.Contains(leftOut, r.Code) {
			codes = append(codes, r.Code)
		}
	}
	return codes
}

// anyRequest has the fields of all requests, each with a plausible value.
func anyRequest(c *Client, code int32) wire.Frame {
	small := func() string { return strconv.Itoa(c.Rnd.Intn(3)) }
	var wall int64
	if c.Rnd.Chance(1, 2) {
		wall = math.MaxInt64 / 2
	}
	fields := []string{
		"defaultTopic", "TBW102", "defaultTopicQueueNums", "2",
		"readQueueNums", "2", "writeQueueNums", "2", "perm", "6", "topicFilterType", "SINGLE_TAG",
		"topic", toolTopic, "brokerName", setup.GroupName(0), "clusterName", setup.ClusterName,
		"username", "tool", "subject", acl.SubjectPrefix + "tool",
		"queueId", "0", "offset", small(), "queueOffset", small(), "commitOffset", small(), "index", small(),
		"delayLevel", "1", "count", "8", "maxNum", "8", "maxMsgNums", "8",
		"timestamp", strconv.FormatInt(wall, 10), "beginTimestamp", "0", "endTimestamp", strconv.FormatInt(math.MaxInt64, 10),
		"isForce", strconv.FormatBool(c.Rnd.Chance(1, 2)),
		"sysFlag", "0", "flag", "0", "bornTimestamp", "0", "subVersion", "0", "suspendTimeoutMillis", "0",
		"key", "tool", "namespace", "tool", "value", small(),
		"statsName", "TOPIC_PUT_NUMS", "statsKey", toolTopic,
	}
	for _, name := range []string{"consumerGroup", "producerGroup", "group", "groupName", "clientId", "clientID"} {
		fields = append(fields, name, toolGroup)
	}
	return signed(request(code, anyBody(code), fields...))
}

func anyBody(code int32) []byte {
	switch code {
	case wire.ReqHeartbeat:
		consumer := wire.ConsumerData{
			GroupName: toolGroup, ConsumeType: "CONSUME_PASSIVELY", MessageModel: "CLUSTERING", ConsumeFromWhere: "CONSUME_FROM_FIRST_OFFSET",
			Subscriptions: []wire.SubscriptionData{{Topic: toolTopic, SubString: "*", ExpressionType: "TAG"}},
		}
		return wire.MarshalBody(wire.HeartbeatData{
			ClientID:        toolGroup,
			ProducerDataSet: []wire.ProducerData{{GroupName: toolGroup}},
			ConsumerDataSet: []wire.ConsumerData{consumer},
		})
	case wire.ReqUpdateBrokerConfig:
		return nil
	}
	return []byte("{}")
}
