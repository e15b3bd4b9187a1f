package core

import (
	"slices"
	"strconv"

	"lockstep/node"
	"lockstep/node/broker/internal/budget"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

// handler is one row of the dispatch table.
type handler struct {
	code    int32
	name    string
	by      answerer
	right   acl.Right
	serve   func(now node.Now, s node.SessionID, f *wire.Frame)
	prepare func(now node.Now, f *wire.Frame, p node.Peer) // may be nil; see Prepare
}

// row is a handler with the rule for its body.
type row struct {
	handler
	body bodyRule
}

// handlerTable lists every request that the remoting port serves.
func (b *broker) handlerTable() []handler {
	getBoth := acl.Topic("topic", acl.Get).And(acl.Group("group", acl.Get))
	return slices.Concat([]handler{
		{wire.ReqSendMessage, "send", byMasterViaFollower, acl.Send, b.produce.ServeSend, b.produce.Prepare},
		{wire.ReqSendMessageV2, "send, short header", byMasterViaFollower, acl.Send, b.produce.ServeSend, b.produce.Prepare},
		{wire.ReqSendBatch, "send a batch", byMasterViaFollower, acl.Send, b.produce.ServeSend, b.produce.Prepare},
		{wire.ReqSendBack, "send back for a retry", byMasterViaEither, acl.Group("group", acl.Sub), b.produce.ServeSendBack, nil},
		{wire.ReqReplayDeadLetter, "replay a dead letter to its group", byMaster, acl.Group("group", acl.Update), b.produce.ServeSendBack, nil},
		{wire.ReqRelayHello, "mark the connection of a proxy or former master", byAny, acl.Relay, b.forward.serveHello, nil},
		{wire.ReqGetHealth, "health report", byAny, acl.Cluster(acl.Get), b.serveHealth, nil},
		{wire.ReqGetUsage, "largest topics and consumer lags", byAny, acl.Cluster(acl.Get), b.serveUsage, nil},
		{wire.ReqGetNotices, "warnings and parked messages", byAny, acl.Cluster(acl.Get), b.serveNotices, nil},
		{wire.ReqGetGroupNotices, "a group's parked messages", byAny, acl.Group("consumerGroup", acl.Sub|acl.Get), b.serveGroupNotices, nil},
		{wire.ReqReadLog, "read the log, to repair or compare another replica's", byAny, acl.Node, b.repair.ServeRead, nil},
		{wire.ReqSkipDamaged, "skip a record that no replica can read", byAny, acl.DataLoss, b.repair.ServeSkip, nil},
		{wire.ReqGetStart, "when a group has started, for another broker group's master", byMaster, acl.Node, b.peers.ServeStart, nil},
		{wire.ReqGetStartedGroups, "which groups have started, for another broker group's master", byMaster, acl.Node, b.peers.ServeStartedGroups, nil},

		{wire.ReqPull, "pull", byReader, acl.Consume, b.consume.ServePull, b.consume.Prepare},
		{wire.ReqLitePull, "lite pull", byReader, acl.Consume, b.consume.ServePull, b.consume.Prepare},
		{wire.ReqHeartbeat, "heartbeat", byMembership, acl.Heartbeat, b.members.ServeHeartbeat, b.members.Prepare},
		{wire.ReqUnregisterClient, "unregister a client", byMembership, acl.Unregister, b.members.ServeUnregister, nil},
		{wire.ReqGetConsumerList, "list a group's consumers", byMemberList, acl.Group("consumerGroup", acl.Sub|acl.Get), b.members.ServeConsumerList, nil},
		{wire.ReqCheckClientConfig, "check a subscription", byRunning, acl.CheckSubscription, b.members.ServeCheckClient, nil},
		{wire.ReqGetConsumerConnections, "consumer connections", byAny, acl.Group("consumerGroup", acl.Sub|acl.Get), b.members.ServeConsumerConnections, nil},
		{wire.ReqGetProducerConnections, "producer connections", byAny, acl.Cluster(acl.Get), b.members.ServeProducerConnections, nil},
		{wire.ReqAllProducerInfo, "all producers", byAny, acl.Cluster(acl.Get), b.members.ServeAllProducers, nil},
		{wire.ReqGetConsumerRunningInfo, "ask a consumer for its status", byAny, acl.Group("consumerGroup", acl.Get), b.members.ServeRunningInfo, nil},
		{wire.ReqConsumeDirectly, "hand a readable message to one consumer", byAnyWithUsers, acl.Group("consumerGroup", acl.Sub), b.consume.ServeConsumeDirectly, nil},
		{wire.ReqQueryConsumeQueue, "consume queue entries", byAny, acl.Topic("topic", acl.Get).And(acl.Cluster(acl.Get)), b.consume.ServeConsumeQueue, nil},
		{wire.ReqSendReply, "reply to a request", byMasterViaFormer, acl.Send, b.members.ServeReply, b.members.PrepareReply},
		{wire.ReqSendReplyV2, "reply to a request, short header", byMasterViaFormer, acl.Send, b.members.ServeReply, b.members.PrepareReply},
		{wire.ReqLockBatch, "lock queues", byMasterForConsumers, acl.Lock, b.serveLock, nil},
		{wire.ReqUnlockBatch, "unlock queues", byMasterViaAny, acl.Lock, b.serveUnlock, nil},
		{wire.ReqQueryConsumerOffset, "query a consumer offset", byOffsetHolder, acl.Topic("topic", acl.Sub|acl.Get).And(acl.Group("consumerGroup", acl.Sub|acl.Get)), b.consume.ServeQueryOffset, nil},
		{wire.ReqGetMaxOffset, "end of a queue", byCurrent, acl.Topic("topic", acl.Sub|acl.Get), b.consume.ServeQueueOffset, nil},
		{wire.ReqGetMinOffset, "start of a queue", byCurrent, acl.Topic("topic", acl.Sub|acl.Get), b.consume.ServeQueueOffset, nil},
		{wire.ReqGetEarliestStoreTime, "earliest store time", byCurrent, acl.Topic("topic", acl.Sub|acl.Get), b.consume.ServeQueueOffset, nil},
		{wire.ReqSearchOffset, "search an offset by time", byCurrent, acl.Topic("topic", acl.Sub|acl.Get), b.consume.ServeSearchOffset, nil},
		{wire.ReqViewMessage, "view a message by offset", byCurrent, acl.Topic("topic", acl.Sub|acl.Get), b.consume.ServeViewMessage, nil},
		{wire.ReqQueryMessage, "query messages by key", byKeyIndex, acl.Topic("topic", acl.Sub|acl.Get), b.keys.ServeQuery, nil},
		{wire.ReqQueryPending, "query delayed and half messages by key", byKeyIndex, acl.Topic("topic", acl.Get), b.keys.ServeQuery, nil},
		{wire.ReqResetOffset, "reset consumer offsets", byMasterViaFormer, acl.Topic("topic", acl.Update).And(acl.Group("group", acl.Update)), b.consume.ServeResetOffset, nil},

		{wire.ReqUpdateConsumerOffset, "commit a consumer offset", byMasterForConsumers, acl.Topic("topic", acl.Sub|acl.Update).And(acl.Group("consumerGroup", acl.Sub|acl.Update)), b.metadata.ServeUpdateOffset, nil},
		{wire.ReqGetAllConsumerOffset, "all consumer offsets", byAny, acl.Cluster(acl.Get | acl.List), b.metadata.ServeAllOffsets, nil},

		{wire.ReqCreateTopic, "create or update a topic", byMaster, acl.Topic("topic", acl.Create), b.admin.ServeCreateTopic, nil},
		{wire.ReqCreateTopicList, "create or update topics", byMaster, acl.CreateTopics, b.admin.ServeCreateTopics, nil},
		{wire.ReqCleanUnusedTopic, "delete the messages of queues without a topic", byMaster, acl.Cluster(acl.Update), b.admin.ServeCleanUnusedTopics, nil},
		{wire.ReqDeleteTopicInBroker, "delete a topic", byMaster, acl.Topic("topic", acl.Delete), b.admin.ServeDeleteTopic, nil},
		{wire.ReqGetAllTopicConfig, "all topics", byAny, acl.Cluster(acl.Get | acl.List), b.admin.ServeAllTopics, nil},
		{wire.ReqGetTopicConfig, "one topic", byCurrent, acl.Topic("topic", acl.Get), b.admin.ServeTopicConfig, nil},
		{wire.ReqBrokerSystemTopics, "system topics", byAny, acl.Cluster(acl.Get | acl.List), b.admin.ServeSystemTopics, nil},
		{wire.ReqTopicConsumeByWho, "groups of a topic", byAny, acl.Topic("topic", acl.Get), b.admin.ServeTopicGroups, nil},
		{wire.ReqUpdateGroup, "create or update a group", byMaster, acl.CreateGroup, b.admin.ServeUpdateGroup, nil},
		{wire.ReqUpdateGroupList, "create or update groups", byMaster, acl.CreateGroups, b.admin.ServeUpdateGroups, nil},
		{wire.ReqDeleteGroup, "delete a group", byMaster, acl.Group("groupName", acl.Delete), b.admin.ServeDeleteGroup, nil},
		{wire.ReqGetAllGroupConfig, "all groups", byAny, acl.Cluster(acl.Get | acl.List), b.admin.ServeAllGroups, nil},
		{wire.ReqGetGroupConfig, "one group", byCurrent, acl.Group("group", acl.Get), b.admin.ServeGroupConfig, nil},
		{wire.ReqGetTopicStats, "topic statistics", byAny, acl.Topic("topic", acl.Get), b.admin.ServeTopicStats, nil},
		{wire.ReqGetConsumeStats, "consumer progress on readable topics", byAny, acl.Group("consumerGroup", acl.Get), b.admin.ServeConsumeStats, nil},
		{wire.ReqConsumeTimeSpan, "store times around a group's offsets", byAny, getBoth, b.admin.ServeTimeSpans, nil},
		{wire.ReqTopicsByConsumer, "readable topics of a group", byAny, acl.Group("group", acl.Get), b.admin.ServeGroupTopics, nil},
		{wire.ReqSubscriptionByConsumer, "a group's subscription", byAny, getBoth, b.admin.ServeGroupSubscription, nil},
		{wire.ReqBrokerConsumeStats, "progress of all groups", byAny, acl.Cluster(acl.Get), b.admin.ServeBrokerConsumeStats, nil},
		{wire.ReqViewBrokerStats, "traffic of a topic or group", byAny, acl.Cluster(acl.Get), b.admin.ServeBrokerStats, nil},
		{wire.ReqCleanExpiredQueue, "delete expired consume queue files", byAny, acl.Cluster(acl.Update), b.admin.ServeExpire, nil},
		{wire.ReqDeleteExpiredLog, "delete expired segments", byAny, acl.Cluster(acl.Update), b.admin.ServeExpire, nil},
		{wire.ReqUpdateBrokerConfig, "change the group's configuration", byMasterViaSlave, acl.Cluster(acl.Update), b.admin.ServeUpdateConfig, nil},
		{wire.ReqGetBrokerConfig, "broker configuration", byAny, acl.Cluster(acl.Get), b.admin.ServeBrokerConfig, nil},
		{wire.ReqGetBrokerRuntimeInfo, "runtime information", byAny, acl.Cluster(acl.Get), b.admin.ServeRuntimeInfo, nil},
		{wire.ReqGetAllDelayOffset, "delay offsets (empty)", byAny, acl.Cluster(acl.Get), b.admin.ServeDelayOffsets, nil},
	}, b.popHandlers(), b.userHandlers(), b.mode.handlers(), []handler{
		{wire.ReqEndTransaction, "end a transaction", byMasterViaFollower, acl.AnyUser, b.transactions.ServeEnd, nil},
		{wire.ReqRecallMessage, "recall a timer message", byMasterViaFormer, acl.Topic("topic", acl.Pub), b.timers.ServeRecall, nil},
	})
}

// Requests lists the rows of the dispatch table.
//
//go:noinline
func Requests() []acl.Request {
	var out []acl.Request
	for _, h := range allHandlers() {
		out = append(out, acl.Request{Code: h.code, Name: h.name, Right: h.right})
	}
	return out
}

// allHandlers is the dispatch table of controller mode, which has every row.
func allHandlers() []handler {
	b := new(broker)
	b.mode = controllerMode{masterSlave{b}}
	return b.handlerTable()
}

// Prepare does the work of a request that needs no state of the machine on the
// session's goroutine: decoding, checksums, and the layout of the stored record.
// It reads only fixed options (node.Preparer). What is wrong with a request is
// kept with it and answered by the machine, in the order of RocketMQ's checks.
func (b *broker) Prepare(now node.Now, f *wire.Frame, p node.Peer) {
	if f.Link != wire.Remoting || f.Head.Response() {
		return
	}
	switch h := b.handlers[f.Head.Code]; {
	case h == nil || h.oversized(f):
	case h.prepare != nil:
		h.prepare(now, f, p)
	case h.body.decode != nil:
		h.body.decode(f)
	}
}

// serve answers one request of a client or an admin tool. Whatever is wrong with
// a request is answered with RocketMQ's code and a remark, and changes nothing.
func (b *broker) serve(now node.Now, s node.SessionID, f *wire.Frame) {
	switch h := b.handlers[f.Head.Code]; {
	case f.Head.Response():
		if !b.members.ClientAnswered(s, f) {
			b.forward.returnAnswer(s, f)
		}
	case h == nil:
		b.env.Reject(s, f, wire.CodeRequestCodeNotSupported, notSupported(f.Head.Code))
	case b.refusesMisrouted(s, f):
	case !b.members.DeliversReply(f) && b.divert(h.by, s, f):
	default:
		if b.audit != nil {
			b.audit.asked(now.Mono, s, &f.Head)
		}
		if b.env.Totals != nil {
			b.timeRequest(now, s, f)
		}
		if lists(h.code) {
			b.serveList(h, s, f)
		} else {
			h.serve(now, s, f)
		}
	}
}

// divert forwards or refuses a request that this broker should not answer, and reports whether it did.
func (b *broker) divert(by answerer, s node.SessionID, f *wire.Frame) bool {
	if _, isCopy := b.metadata.CopiedOffset(s, f); isCopy { // no other broker would recognise it
		return false
	}
	standing := b.standingFor(f.Caller)
	standing.holdsOffset = by == byOffsetHolder && b.holdsLastOffset(f)
	standing.lacksOffset = by == byOffsetHolder && !standing.serving && b.lacksOffset(f)
	standing.oneWay = f.Head.Oneway() && b.forward.passesOn()
	if standing.forwardsForConsumers() && b.forward.accepts(s) {
		standing.stranded = b.forward.followStay(s, f.Head.Code)
		standing.unloggedFilter = b.members.HasUnloggedFilter(s, f)
	}
	route := by.route(standing)
	forward := route != toHandler || b.forward.wouldOvertake(s, f.Head.Code)
	if forward && wire.CommitsWhateverFollows(&f.Head) {
		b.doubtForwardedSendBack(f)
	}
	switch {
	case forward && b.forward.take(by, s, f):
	case b.refusesRead(s, f):
	case route == forwardOrRefuse:
		b.env.Reject(s, f, wire.CodeServiceNotAvailable, "service not available: this broker is no master, and may not know its group's present state: ask the master")
	default:
		return false
	}
	return true
}

// doubtForwardedSendBack assumes the worst, because a slave without a master takes commits (Q11).
func (b *broker) doubtForwardedSendBack(f *wire.Frame) {
	var h wire.SendBackRequest
	if f.Header(&h) == nil {
		b.consume.SendBackFailed(&replog.SendBack{Group: h.Group})
	}
}

// listBytes is assumed of the answer to a list request before it is built.
const listBytes = 1 << 20

// listOverhead is what a list request keeps while it waits, beside its texts.
const listOverhead = 512

// lists reports a request that changes nothing, and whose answer grows with a table that clients fill.
func lists(code int32) bool {
	switch code {
	case wire.ReqGetAllTopicConfig, wire.ReqGetAllGroupConfig, wire.ReqGetAllConsumerOffset, wire.ReqAllProducerInfo, wire.ReqBrokerConsumeStats,
		wire.ReqGetConsumeStats, wire.ReqGetTopicStats, wire.ReqListUsers, wire.ReqListACLs, wire.ReqGetAllMessageRequestMode,
		wire.ReqGetConsumerConnections, wire.ReqGetProducerConnections, wire.ReqTopicConsumeByWho, wire.ReqGetStartedGroups,
		wire.ReqConsumeTimeSpan, wire.ReqTopicsByConsumer, wire.ReqSubscriptionByConsumer:
		return true
	}
	return false
}

// serveList answers a list request within the budgets.
func (b *broker) serveList(h *row, s node.SessionID, f *wire.Frame) {
	if b.env.Budget.Full(s) {
		b.env.Reject(s, f, wire.CodeSystemBusy, budget.Busy)
		return
	}
	f = f.Detached()
	kept := listOverhead + f.HeaderBytes() + len(f.Body)
	b.env.Budget.Keep(s, kept)
	b.env.Budget.Do(s, listBytes, func() {
		b.env.Budget.Keep(s, -kept)
		if b.env.KindOf(s) != env.SessionClient {
			return
		}
		before := b.env.Budget.Unsent()
		h.serve(b.env.Now, s, f)
		b.env.Budget.Spend(budget.Answer + budget.JSONByte*int(b.env.Budget.Unsent()-before))
	})
}

// notSupported is RocketMQ's remark for a request code without a handler.
func notSupported(code int32) string {
	return " request type " + strconv.Itoa(int(code)) + " not supported"
}
