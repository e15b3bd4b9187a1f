package model

import "lockstep/node/wire"

// brokerRows has the order of the broker's dispatch table.
func brokerRows() []Row {
	return []Row{
		{wire.ReqSendMessage, allowsSend, drawSend(wire.ReqSendMessage)},
		{wire.ReqSendMessageV2, allowsSend, drawSend(wire.ReqSendMessageV2)},
		{wire.ReqSendBatch, allowsSend, drawBatch},
		{wire.ReqSendBack, withHeader(allowsSendBack), drawSendBack(wire.ReqSendBack)},
		{wire.ReqReplayDeadLetter, withHeader(allowsSendBack), drawSendBack(wire.ReqReplayDeadLetter)},
		{wire.ReqRelayHello, allowsRelayHello, drawRelayHello},
		{wire.ReqGetHealth, allowsHealth, plain(wire.ReqGetHealth)},
		{wire.ReqGetUsage, allowsUsage, plain(wire.ReqGetUsage)},
		{wire.ReqGetNotices, allowsNotices, plain(wire.ReqGetNotices)},
		{wire.ReqGetGroupNotices, withHeader(allowsGroupNotices), drawAboutGroup(wire.ReqGetGroupNotices)},
		{wire.ReqReadLog, withHeader(allowsLogRead), nil},
		{wire.ReqSkipDamaged, withHeader(allowsSkip), drawSkip},
		{wire.ReqGetStart, withHeader(allowsStart), drawStart(wire.ReqGetStart)},
		{wire.ReqGetStartedGroups, withHeader(allowsStartedGroups), drawStart(wire.ReqGetStartedGroups)},

		{wire.ReqPull, allowsPull, drawPull(wire.ReqPull)},
		{wire.ReqLitePull, allowsPull, drawPull(wire.ReqLitePull)},
		{wire.ReqHeartbeat, withBody(allowsHeartbeat), drawHeartbeat},
		{wire.ReqUnregisterClient, withHeader(allowsUnregister), drawUnregister},
		{wire.ReqGetConsumerList, withHeader(allowsConsumerList), drawAboutGroup(wire.ReqGetConsumerList)},
		{wire.ReqCheckClientConfig, withBody(allowsFilterCheck), drawFilterCheck},
		{wire.ReqGetConsumerConnections, withHeader(allowsConsumerConnections), drawAboutGroup(wire.ReqGetConsumerConnections)},
		{wire.ReqGetProducerConnections, withHeader(allowsProducerConnections), drawProducerConnections},
		{wire.ReqAllProducerInfo, allowsAllProducers, plain(wire.ReqAllProducerInfo)},
		{wire.ReqGetConsumerRunningInfo, withHeader(allowsRunningInfo), drawRunningInfo},
		{wire.ReqConsumeDirectly, withHeader(allowsDirectConsumption), drawDirectConsumption},
		{wire.ReqQueryConsumeQueue, withHeader(allowsQueuePage), drawQueuePage},
		{wire.ReqSendReply, withHeader(allowsReply), drawReply(wire.ReqSendReply)},
		{wire.ReqSendReplyV2, withHeader(allowsReply), drawReply(wire.ReqSendReplyV2)},
		{wire.ReqLockBatch, withBody(allowsLock), drawLock(wire.ReqLockBatch)},
		{wire.ReqUnlockBatch, withBody(allowsUnlock), drawLock(wire.ReqUnlockBatch)},
		{wire.ReqQueryConsumerOffset, withHeader(allowsOffsetQuery), drawOffsetQuery},
		{wire.ReqGetMaxOffset, withHeader(allowsQueueEnd), drawQueueOffset(wire.ReqGetMaxOffset)},
		{wire.ReqGetMinOffset, withHeader(allowsQueueStart), drawQueueOffset(wire.ReqGetMinOffset)},
		{wire.ReqGetEarliestStoreTime, withHeader(allowsEarliestTime), drawQueueOffset(wire.ReqGetEarliestStoreTime)},
		{wire.ReqSearchOffset, withHeader(allowsSearch), drawSearch},
		{wire.ReqViewMessage, withHeader(allowsView), drawView},
		{wire.ReqQueryMessage, withHeader(allowsKeyQuery), drawKeyQuery(wire.ReqQueryMessage)},
		{wire.ReqQueryPending, withHeader(allowsKeyQuery), drawKeyQuery(wire.ReqQueryPending)},
		{wire.ReqResetOffset, withHeader(allowsReset), drawReset},

		{wire.ReqUpdateConsumerOffset, withHeader(allowsCommit), drawCommit},
		{wire.ReqGetAllConsumerOffset, allowsAllOffsets, plain(wire.ReqGetAllConsumerOffset)},

		{wire.ReqCreateTopic, withHeader(allowsTopicUpdate), drawTopicUpdate},
		{wire.ReqCreateTopicList, withBody(allowsTopicsUpdate), drawTopicsUpdate},
		{wire.ReqCleanUnusedTopic, allowsWrite, plain(wire.ReqCleanUnusedTopic)},
		{wire.ReqDeleteTopicInBroker, withHeader(allowsTopicDeletion), drawTopicDeletion},
		{wire.ReqGetAllTopicConfig, withHeader(allowsAllTopics), drawAllTopics},
		{wire.ReqGetTopicConfig, withHeader(allowsTopicConfig), drawAboutTopic(wire.ReqGetTopicConfig)},
		{wire.ReqBrokerSystemTopics, allowsSystemTopics, plain(wire.ReqBrokerSystemTopics)},
		{wire.ReqTopicConsumeByWho, withHeader(allowsGroupsOfTopic), drawAboutTopic(wire.ReqTopicConsumeByWho)},
		{wire.ReqUpdateGroup, withBody(allowsGroupUpdate), drawGroupUpdate},
		{wire.ReqUpdateGroupList, withBody(allowsGroupsUpdate), drawGroupsUpdate},
		{wire.ReqDeleteGroup, withHeader(allowsGroupDeletion), drawGroupDeletion},
		{wire.ReqGetAllGroupConfig, withHeader(allowsAllGroups), drawAllGroups},
		{wire.ReqGetGroupConfig, withHeader(allowsGroupConfig), drawAboutSubscription(wire.ReqGetGroupConfig)},
		{wire.ReqGetTopicStats, withHeader(allowsTopicStats), drawAboutTopic(wire.ReqGetTopicStats)},
		{wire.ReqGetConsumeStats, withHeader(allowsProgress), drawProgress},
		{wire.ReqConsumeTimeSpan, withHeader(allowsTimeSpans), drawAboutSubscription(wire.ReqConsumeTimeSpan)},
		{wire.ReqTopicsByConsumer, withHeader(allowsTopicsOfGroup), drawAboutSubscription(wire.ReqTopicsByConsumer)},
		{wire.ReqSubscriptionByConsumer, withHeader(allowsSubscription), drawAboutSubscription(wire.ReqSubscriptionByConsumer)},
		{wire.ReqBrokerConsumeStats, withHeader(allowsAllProgress), plain(wire.ReqBrokerConsumeStats)},
		{wire.ReqViewBrokerStats, withHeader(allowsTraffic), drawTraffic},
		{wire.ReqCleanExpiredQueue, allowsExpiry, plain(wire.ReqCleanExpiredQueue)},
		{wire.ReqDeleteExpiredLog, allowsExpiry, plain(wire.ReqDeleteExpiredLog)},
		{wire.ReqUpdateBrokerConfig, allowsSettingsUpdate, drawSettingsUpdate},
		{wire.ReqGetBrokerConfig, allowsSettings, plain(wire.ReqGetBrokerConfig)},
		{wire.ReqGetBrokerRuntimeInfo, allowsRuntimeInfo, plain(wire.ReqGetBrokerRuntimeInfo)},
		{wire.ReqGetAllDelayOffset, allowsDelayOffsets, plain(wire.ReqGetAllDelayOffset)},

		{wire.ReqPop, allowsPoll, drawPoll(wire.ReqPop)},
		{wire.ReqPeek, allowsPoll, drawPoll(wire.ReqPeek)},
		{wire.ReqNotification, allowsPoll, drawPoll(wire.ReqNotification)},
		{wire.ReqPollingInfo, withHeader(allowsPollingInfo), drawPoll(wire.ReqPollingInfo)},
		{wire.ReqAck, withHeader(allowsReceipt), drawReceipt(wire.ReqAck)},
		{wire.ReqBatchAck, withBody(allowsBatchAck), drawBatchAck},
		{wire.ReqChangeInvisible, withHeader(allowsInvisibleTime), drawInvisibleTime},
		{wire.ReqDeadLetter, withHeader(allowsReceipt), drawReceipt(wire.ReqDeadLetter)},
		{wire.ReqRenewOwner, withHeader(allowsOwnerRequest), drawOwnerRequest(wire.ReqRenewOwner)},
		{wire.ReqReleaseOwner, withHeader(allowsOwnerRequest), drawOwnerRequest(wire.ReqReleaseOwner)},
		{wire.ReqHandOver, withHeader(allowsHandOver), drawHandOver},
		{wire.ReqDoubtAnswers, withHeader(allowsOwnerRequest), drawOwnerRequest(wire.ReqDoubtAnswers)},
		{wire.ReqGetGroupSettings, withHeader(allowsGroupSettings), drawAboutGroup(wire.ReqGetGroupSettings)},
		{wire.ReqGetTopicSettings, withHeader(allowsTopicSettings), drawAboutTopic(wire.ReqGetTopicSettings)},
		{wire.ReqQueryAssignment, withBody(allowsAssignment), drawAssignment},
		{wire.ReqSetMessageRequestMode, withBody(allowsModeUpdate), drawModeUpdate},
		{wire.ReqGetAllMessageRequestMode, allowsAllModes, plain(wire.ReqGetAllMessageRequestMode)},

		{wire.ReqCreateUser, allowsUserChange, drawUserChange(wire.ReqCreateUser)},
		{wire.ReqUpdateUser, allowsUserChange, drawUserChange(wire.ReqUpdateUser)},
		{wire.ReqDeleteUser, allowsUserChange, drawUserChange(wire.ReqDeleteUser)},
		{wire.ReqGetUser, allowsUser, drawAboutUser(wire.ReqGetUser)},
		{wire.ReqListUsers, allowsAllUsers, drawAboutUser(wire.ReqListUsers)},
		{wire.ReqCreateACL, allowsUserChange, drawRuleChange(wire.ReqCreateACL)},
		{wire.ReqUpdateACL, allowsUserChange, drawRuleChange(wire.ReqUpdateACL)},
		{wire.ReqDeleteACL, allowsUserChange, drawRuleChange(wire.ReqDeleteACL)},
		{wire.ReqGetACL, allowsRules, drawAboutUser(wire.ReqGetACL)},
		{wire.ReqListACLs, allowsAllRules, drawAboutUser(wire.ReqListACLs)},

		{wire.ReqExchangeHAInfo, allowsReplicationAddress, plain(wire.ReqExchangeHAInfo)},
		{wire.ReqGetHAStatus, allowsReplicationStatus, plain(wire.ReqGetHAStatus)},
		{wire.ReqSwitchMaster, withHeader(allowsLeaderSwitch), drawLeaderSwitch},
		{wire.ReqGetEpochCache, allowsEpochs, plain(wire.ReqGetEpochCache)},
		{wire.ReqRoleChanged, allowsRoleNotice, plain(wire.ReqRoleChanged)},

		{wire.ReqEndTransaction, withHeader(allowsDecision), drawDecision},
		{wire.ReqRecallMessage, withHeader(allowsRecall), drawRecall},
	}
}

func init() {
	rows := brokerRows()
	for i := range rows {
		rows[i].Draw = sometimesBare(rows[i].Draw)
	}
	brokers.declare(rows)
	brokers.address, brokers.unable, brokers.patience = brokerAddress, brokerUnable, brokerPatience
	brokers.arrives = map[int32]func(*Exchange){
		wire.ReqSendMessage: noteSend, wire.ReqSendMessageV2: noteSend, wire.ReqSendBatch: noteSend,
		wire.ReqPull: notePull, wire.ReqLitePull: notePull, wire.ReqPop: notePoll, wire.ReqNotification: notePoll,
		wire.ReqHeartbeat: noteHeartbeat, wire.ReqUnregisterClient: noteUnregister,
		wire.ReqUpdateConsumerOffset: noteCommit, wire.ReqResetOffset: noteReset, wire.ReqLockBatch: noteLock,
		wire.ReqGetHealth: noteStreams, wire.ReqGetHAStatus: noteStreams, wire.ReqRelayHello: noteRelay,
		wire.ReqUpdateBrokerConfig: noteSettings, wire.ReqQueryConsumerOffset: noteOffsetQuery,
	}
}

// sometimesBare strips some requests of their fields and their body, which most rows must refuse.
func sometimesBare(draw func(*Draw) wire.Frame) func(*Draw) wire.Frame {
	if draw == nil {
		return nil
	}
	return func(d *Draw) wire.Frame {
		f := draw(d)
		if f.Head.Code != 0 && d.Rnd.Chance(1, 16) {
			f = wire.NewRequest(f.Head.Code, 0, nil, nil)
		}
		f.Head.Language = wire.LanguageJava // Go's client hears no refusal of some requests
		return f
	}
}

// allowsWrite demands a success of a master that takes writes.
func allowsWrite(x *Exchange) {
	x.writes()
	x.Succeeded()
}
