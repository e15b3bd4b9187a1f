package costs

import (
	"strconv"
	"strings"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/storage"
)

// A filler's rows have names of their own, so no shared job concerns one of them in particular.

// rowTopic is the topic of the fillers that need one.
const rowTopic = "rows"

// postAll makes n requests on a new connection, which stays open. None may be refused.
func (c *cluster) postAll(addr string, n int, request func(i int) frame) {
	c.t.Helper()
	c.connect(addr).postAll(n, request)
}

func (k *client) postAll(n int, request func(i int) frame) {
	const window = 200
	k.cluster.t.Helper()
	for i := range n {
		k.post(request(i))
		if i%window == window-1 {
			k.cluster.pass(answerTime)
		}
	}
	k.cluster.pass(10 * time.Millisecond)
	if k.refusal != "" {
		k.cluster.t.Fatalf("a filler's request gets %s", k.refusal)
	}
}

// addTopics creates topics whose queues have a message each.
func (c *cluster) addTopics(topics []string, queues int) {
	c.postAll(brokerAddr, len(topics), func(i int) frame { return createTopic(topics[i], queues, "") })
	c.postAll(brokerAddr, len(topics)*queues, func(i int) frame { return sendTo(topics[i/queues], i%queues, "TAGS\x01other\x02") })
}

// addBallast keeps a table of retry topics from crossing the size above which a name server decodes each registration
// again. That step is no growth.
func (c *cluster) addBallast() {
	c.postAll(brokerAddr, 250, func(i int) frame { return createTopic(nth("ballast", i), 1, "") })
}

func fillTopics(attributes string) func(*cluster, int) {
	return func(c *cluster, rows int) {
		c.postAll(brokerAddr, rows, func(i int) frame { return createTopic(nth(rowTopic, i), 4, attributes) })
	}
}

func fillQueues(c *cluster, rows int) { c.addTopics([]string{rowTopic}, rows) }

func fillSends(message func(i int) frame) func(*cluster, int) {
	return func(c *cluster, rows int) {
		c.addTopics([]string{rowTopic}, 1)
		c.postAll(brokerAddr, rows, message)
	}
}

func keyed(i int) frame { return sendTo(rowTopic, 0, "KEYS\x01"+nth("key", i)+"\x02") }

func timer(i int) frame {
	return sendTo(rowTopic, 0, "TIMER_DELAY_SEC\x01"+strconv.Itoa(80_000+i)+"\x02")
}

func halfMessage(i int) frame {
	properties := "TRAN_MSG\x01true\x02PGROUP\x01rows\x02CHECK_IMMUNITY_TIME_IN_SECONDS\x0180000\x02UNIQ_KEY\x01" + nth("half", i) + "\x02"
	return wire.NewRequest(wire.ReqSendMessageV2, 0, &wire.SendMessageRequest{ProducerGroup: "rows", Topic: rowTopic, SysFlag: storage.FlagPrepared,
		Properties: properties}, []byte("body"))
}

func fillGroups(c *cluster, rows int) {
	c.postAll(brokerAddr, rows, func(i int) frame { return createGroup(nth("rows", i)) })
}

// topicsOfGroup is how many topics a group reads where a row is a pair of group and topic.
const topicsOfGroup = 20

func fillOffsets(c *cluster, rows int) {
	topics := names(rowTopic, topicsOfGroup)
	c.addTopics(topics, 1)
	c.postAll(brokerAddr, rows, func(i int) frame { return commit(nth("rows", i/topicsOfGroup), topics[i%topicsOfGroup], 0, 1) })
}

// fillStarts adds groups that subscribe topics which are older than they are, and leave.
func fillStarts(c *cluster, rows int) {
	topics := names(rowTopic, topicsOfGroup)
	c.addBallast()
	c.addTopics(topics, 32)
	c.pass(time.Minute)
	k := c.connect(brokerAddr)
	for _, group := range names("rows", rows/topicsOfGroup) {
		k.postAll(1, func(int) frame { return heartbeat("rows", consumer(group, "*", topics...)) })
	}
	c.pass(time.Second)
	k.close()
}

func fillResets(c *cluster, rows int) {
	const queues = 20
	c.addTopics([]string{rowTopic}, queues)
	fillGroups(c, rows/queues)
	c.postAll(brokerAddr, rows/queues, func(i int) frame {
		return wire.NewRequest(wire.ReqResetOffset, 0, &wire.ResetOffsetRequest{Topic: rowTopic, Group: nth("rows", i), Force: true}, nil)
	})
}

// fillClients adds consumers with a connection each.
func fillClients(addr string, groupSize int) func(*cluster, int) {
	return func(c *cluster, rows int) {
		c.addBallast()
		c.addTopics([]string{rowTopic}, 4)
		for i := range rows {
			c.connect(addr).post(heartbeat(nth("rows", i), consumer(nth("rows", i/groupSize), "*", rowTopic)))
			if i%100 == 0 {
				c.pass(time.Millisecond)
			}
		}
	}
}

func fillMemberships(c *cluster, rows int) {
	c.addTopics([]string{rowTopic}, 4)
	var groups []wire.ConsumerData
	for _, group := range names("rows", rows) {
		groups = append(groups, consumer(group, "*", rowTopic))
	}
	c.postAll(brokerAddr, 1, func(int) frame { return heartbeat("rows", groups...) })
}

func fillSubscriptions(c *cluster, rows int) {
	c.postAll(brokerAddr, 1, func(int) frame { return heartbeat("rows", consumer("rows", "*", names(rowTopic, rows)...)) })
}

// tenants is a filter of n short tags.
func tenants(n int) string {
	tags := make([]string, n)
	for i := range tags {
		tags[i] = strconv.Itoa(1000 + i)
	}
	return strings.Join(tags, "||")
}

// earlierLists is how often the group of fillTags has added a tag.
const earlierLists = 10

func fillTags(c *cluster, rows int) {
	c.addTopics([]string{rowTopic}, 4)
	k := c.connect(brokerAddr)
	for added := range earlierLists {
		k.postAll(1, func(int) frame { return heartbeat("rows", consumer("rows", tenants(rows+added), rowTopic)) })
	}
}

func addTag(k *client, _ *fixtures, i int) outcome {
	return k.succeed(heartbeat("rows", consumer("rows", tenants(k.cluster.rows+earlierLists+i), rowTopic)))
}

// fillFilters lets many pops of a group wait, whose earlier deployments had other filters.
func fillFilters(c *cluster, rows int) {
	const queues, pops = 16, 500
	c.addTopics([]string{rowTopic}, queues)
	k := c.connect(brokerAddr)
	for former := range rows - 1 {
		k.ask(pop("rows", rowTopic, "a||"+nth("former", former), 0))
	}
	c.postAll(brokerAddr, pops, func(int) frame { return pop("rows", rowTopic, "a||b", longPoll) })
}

func sendToManyPops(k *client, _ *fixtures, _ int) outcome {
	return k.succeed(sendTo(rowTopic, 3, "TAGS\x01a\x02"))
}

// queuesOfReader is how many queues a connection reads where a row is a pair of connection and queue.
const queuesOfReader = 100

func fillPulls(addr string) func(*cluster, int) {
	return func(c *cluster, rows int) {
		c.addTopics([]string{rowTopic}, queuesOfReader)
		for _, group := range names("rows", rows/queuesOfReader) {
			c.postAll(addr, queuesOfReader, func(queue int) frame { return pull(group, rowTopic, queue, 1) })
		}
	}
}

// fillFirstPulls adds consumers that have asked for the end of each queue, and have pulled its message.
func fillFirstPulls(language, model string) func(*cluster, int) {
	return func(c *cluster, rows int) {
		c.addTopics([]string{rowTopic}, queuesOfReader)
		for _, group := range names("rows", rows/queuesOfReader) {
			k, member := c.connect(brokerAddr), consumer(group, "*", rowTopic)
			k.language, member.MessageModel = language, model
			k.postAll(1, func(int) frame { return heartbeat(group, member) })
			k.postAll(queuesOfReader, func(queue int) frame {
				return wire.NewRequest(wire.ReqGetMaxOffset, 0, &wire.QueueOffsetRequest{Topic: rowTopic, QueueID: int32(queue)}, nil)
			})
			k.postAll(queuesOfReader, func(queue int) frame { return pull(group, rowTopic, queue, 0) })
		}
	}
}

func fillLocks(c *cluster, rows int) {
	c.addTopics([]string{rowTopic}, queuesOfReader)
	var queues []wire.MessageQueue
	for queue := range int32(queuesOfReader) {
		queues = append(queues, wire.MessageQueue{Topic: rowTopic, BrokerName: brokerName, QueueID: queue})
	}
	c.postAll(brokerAddr, rows/queuesOfReader, func(i int) frame {
		return wire.NewRequest(wire.ReqLockBatch, 0, nil, wire.MarshalBody(wire.LockBatchRequest{ConsumerGroup: nth("rows", i), ClientID: "rows", Queues: queues}))
	})
}

func fillInFlight(c *cluster, rows int) {
	const queues = 32 // one pop takes the message of each
	c.addTopics([]string{rowTopic}, queues)
	c.postAll(brokerAddr, rows/queues, func(i int) frame {
		return wire.NewRequest(wire.ReqPop, 0, &wire.PopRequest{ConsumerGroup: nth("rows", i), Topic: rowTopic, QueueID: wire.AllQueues,
			MaxMsgNums: queues, InvisibleTime: (24 * time.Hour).Milliseconds(), InitMode: wire.PopFromFirst}, nil)
	})
}

func fillPops(groupSize int) func(*cluster, int) {
	return func(c *cluster, rows int) {
		c.addTopics([]string{rowTopic}, 4)
		c.postAll(brokerAddr, rows, func(i int) frame { return pop(nth("rows", i/groupSize), rowTopic, "a", longPoll) })
	}
}

func fillUsers(c *cluster, rows int) {
	c.postAll(brokerAddr, rows, func(i int) frame {
		return aboutUser(wire.ReqCreateUser, "username", nth("rows", i), wire.UserInfo{Password: "a password"})
	})
}

func fillRules(c *cluster, rows int) {
	fillUsers(c, 1)
	var rules []wire.PolicyEntry
	for _, topic := range names(rowTopic, rows) {
		rules = append(rules, wire.PolicyEntry{Resource: "Topic:" + topic, Actions: []string{"Pub"}, Decision: "Allow"})
	}
	subject := "User:" + nth("rows", 0)
	c.postAll(brokerAddr, 1, func(int) frame {
		return aboutUser(wire.ReqCreateACL, "subject", subject, wire.ACLInfo{Subject: subject, Policies: []wire.PolicyInfo{{Entries: rules}}})
	})
}

func fillConnections(addr string) func(*cluster, int) {
	return func(c *cluster, rows int) {
		for range rows {
			c.connect(addr)
		}
	}
}

func fillBrokerGroups(c *cluster, rows int) {
	for i := range rows {
		c.connect(namesrvAddr).post(registration(nth("rows", i), 0, 1+i, names(nth(rowTopic, i), 2)))
	}
}

func fillBrokers(c *cluster, rows int) {
	for i := range rows {
		c.postAll(namesrvAddr, 1, func(int) frame { return registration("rows", i, 1+i, names(rowTopic, 2)) })
	}
}

func fillRoutes(c *cluster, rows int) {
	const groups = 10
	for i := range groups {
		c.postAll(namesrvAddr, 1, func(int) frame { return registration(nth("rows", i), 0, 1+i, names(rowTopic, rows/groups)) })
	}
}

func fillKV(c *cluster, rows int) {
	c.postAll(namesrvAddr, rows, func(i int) frame {
		return wire.NewRequest(wire.ReqPutKV, 0, &wire.KVRequest{Namespace: "rows", Key: nth("rows", i), Value: "value"}, nil)
	})
}

// fillController adds groups whose only broker is their live master.
func fillController(c *cluster, rows int) {
	const cluster, id = "Others", 1
	var confirm []func()
	for i := range rows {
		group, k := nth("rows", i), c.connect(controllerAddr)
		report := wire.ReplicaReport{Identity: wire.Identity{Store: ha.StoreID(group), Boot: 1, Nonce: 1}, Level: feature.Supported,
			Claim: ha.ClaimHolds, Ready: wire.ReadyYes, MinInSync: 1, TotalReplicas: 1}
		beat := func(epoch ha.MasterEpoch) frame {
			report.LastEpoch, report.HighestEpoch = epoch, epoch
			return wire.NewRequest(wire.ReqBrokerHeartbeat, 0, &wire.BrokerHeartbeat{ClusterName: cluster, BrokerName: group, BrokerID: id, Epoch: epoch,
				BrokerAddr: otherBroker(i), HeartbeatTimeoutMillis: longPoll.Milliseconds(), ReplicaReport: report}, nil)
		}
		got := k.succeed(
			wire.NewRequest(wire.ReqApplyBrokerID, 0, &wire.ApplyBrokerIDRequest{ClusterName: cluster, BrokerName: group, AppliedBrokerID: id,
				RegisterCheckCode: otherBroker(i) + ";1", Identity: report.Identity}, nil),
			wire.NewRequest(wire.ReqRegisterToController, 0, &wire.RegisterToControllerRequest{ClusterName: cluster, BrokerName: group, BrokerID: id,
				BrokerAddress: otherBroker(i), ReplicaReport: report}, nil),
			beat(0))
		if got.code != wire.CodeSuccess {
			c.t.Fatalf("a filler's request gets %+v", got)
		}
		confirm = append(confirm, func() { k.post(beat(1)) })
	}
	c.pass(5 * time.Second) // the elections
	for _, asMaster := range confirm {
		asMaster()
	}
	c.pass(time.Second)
	if n := gauge(c.daemon("controller").machine, "controller_groups_without_master"); n > 0 {
		c.t.Fatalf("%v groups of a filler have no master", n)
	}
}

func call(method wire.Method, clientID string, in proto.Message) frame {
	c := wire.Call{Method: method, ClientID: clientID}
	return c.Frame(0, must(proto.Marshal(in)))
}

// settings is the first message of a simple consumer's stream.
func settings(clientID, group string, topics []string) frame {
	subscription := &pb.Subscription{Group: &pb.Resource{Name: group}}
	for _, topic := range topics {
		subscription.Subscriptions = append(subscription.Subscriptions, &pb.SubscriptionEntry{Topic: &pb.Resource{Name: topic},
			Expression: &pb.FilterExpression{Type: pb.FilterType_TAG, Expression: "*"}})
	}
	return call(wire.MethodTelemetry, clientID, &pb.TelemetryCommand{Command: &pb.TelemetryCommand_Settings{Settings: &pb.Settings{
		ClientType: pb.ClientType_SIMPLE_CONSUMER.Enum(), PubSub: &pb.Settings_Subscription{Subscription: subscription}}}})
}

func fillCallers(c *cluster, rows int) {
	const groupSize = 10
	c.addBallast()
	c.addTopics([]string{rowTopic}, 4)
	for i := range rows {
		c.connect(lookupAddr).post(settings(nth("rows", i), nth("rows", i/groupSize), []string{rowTopic}))
		if i%100 == 0 {
			c.pass(time.Millisecond)
		}
	}
}

func fillCallerSubscriptions(c *cluster, rows int) {
	c.postAll(lookupAddr, 1, func(int) frame { return settings("rows", "rows", names(rowTopic, rows)) })
}

// fillReceives adds calls that are made again when they end, because a proxy holds one only briefly.
func fillReceives(c *cluster, rows int) {
	const groupSize = 20
	c.addTopics([]string{rowTopic}, 4)
	for _, group := range names("rows", rows/groupSize) {
		k := c.connect(lookupAddr)
		k.repeats = new(call(wire.MethodReceiveMessage, group, &pb.ReceiveMessageRequest{Group: &pb.Resource{Name: group}, BatchSize: 32,
			MessageQueue:      &pb.MessageQueue{Topic: &pb.Resource{Name: rowTopic}, Broker: &pb.Broker{Name: brokerName}},
			FilterExpression:  &pb.FilterExpression{Type: pb.FilterType_TAG, Expression: "a"},
			InvisibleDuration: durationpb.New(time.Hour), LongPollingTimeout: durationpb.New(longPoll)}))
		k.postAll(groupSize, func(int) frame { return *k.repeats })
	}
}
