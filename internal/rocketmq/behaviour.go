package rocketmq

// A key that Lockstep ignores is a *behaviour* key if, in RocketMQ, it changes what clients or operators see:
// what is accepted, kept, delivered, exported or allowed. All other ignored keys are *tuning*: they size or
// time RocketMQ's own threads, queues, caches and files, or its source does not read them.

const authPackage = "org.apache.rocketmq.auth."

// behaviours has RocketMQ 5.5's default of each behaviour key. A key that one daemon honours is listed for
// those that do not.
var behaviours = []behaviour{
	// Replication and durability
	{defaults{"haMaxGapNotInSync": "268435456", "haSlaveFallbehindMax": "268435456"},
		"a slave is in sync until it lags for haMaxTimeSlaveNotCatchup, whatever the bytes"},
	{defaults{"enableRemoteEscape": "false"}, "a broker never hands messages to another group"},
	{defaults{"duplicationEnable": "false"}, "brokers replicate by themselves, and assign all offsets"},
	{defaults{"syncMasterFlushOffsetWhenStartup": "false"}, "a restarted master does not ask its slaves how far it had flushed"},
	{defaults{"syncFromLastFile": "false"}, "a new replica copies all that its master retains"},
	{defaults{"transientStorePoolEnable": "false"}, "flushDiskType alone decides where an acknowledged message is"},
	{defaults{"readUnCommitted": "false"}, "consumers get only confirmed messages"},
	{defaults{"forceVerifyPropCRC": "false"}, "enabledAppendPropCRC alone decides whether records need that checksum"},
	{defaults{"skipPreOnline": "false", "disappearTimeAfterStart": "-1", "startAcceptSendRequestTimeStamp": "0"},
		"a broker takes sends as soon as it is a writable master; brokerPermission holds them off"},
	{defaults{"fetchControllerAddrByDnsLookup": "false"},
		"a name in controllerAddr stands for one controller, so the others would not hear this broker; list each of them"},
	{defaults{"brokerNotActiveTimeoutMillis": "10000"}, "the name servers do not take their time-out from the broker"},
	{defaults{"isBrokerContainer": "false", "inBrokerContainer": "false"}, "each broker is a process of its own"},
	{defaults{"enableShutdownGracefully": "false", "shutdownWaitTimeSeconds": "30"},
		"a stopping master hands over, and does not wait for its clients to leave"},

	// The store
	{defaults{"deleteWhen": "04"}, "segments are deleted at any hour, once they are older than fileReservedTime"},
	{defaults{"messageStorePlugIn": ""}, "no plug-in or tiered store is loaded, so what retention deletes is gone"},
	{defaults{"readOnlyCommitLogStorePaths": "", "storePathDLedgerCommitLog": ""},
		"the log is read only from storePathCommitLog, so messages in these directories are not served"},
	{defaults{"storePathEpochFile": "", "storePathBrokerIdentity": ""}, "the epochs and the broker's identity are kept in storePathRootDir"},
	{defaults{"logicalDiskSpaceCleanForciblyThreshold": "0.8", "replicasPerDiskPartition": "1"},
		"the disk watermarks measure the whole disk, not this broker's share"},
	{defaults{"configManagerVersion": "v1", "useSingleRocksDBForAllConfigs": "false"},
		"topics, groups and offsets are taken over only from JSON files, not from RocksDB"},
	{defaults{
		"popConsumerKVServiceEnable": "false",
		"popConsumerKVServiceInit":   "false",
		"timerRocksDBEnable":         "false",
		"transRocksDBEnable":         "false",
	},
		"pending messages are kept in the log, and those in RocksDB are not taken over"},
	{defaults{"indexFileReadEnable": "true", "indexFileWriteEnable": "true", "indexRocksDBEnable": "false"},
		"messageIndexEnable alone switches the key index"},
	{defaults{"defaultQueryMaxNum": "32"}, "a query by unique key returns at most 32 messages"},
	{defaults{"enableCompaction": "true"}, "compacted topics are refused"},
	{defaults{"storeReplyMessageEnable": "true"}, "replies are never stored"},

	// Topics and sends
	{defaults{"enableLmq": "false", "enableMultiDispatch": "false", "enableLmqQuota": "false"}, "sends to light queues are refused"},
	{defaults{"enableLiteEventMode": "true", "maxLiteSubscriptionCount": "100000", "maxLiteTopicSize": "64"}, "lite topics are not served"},
	{defaults{"priorityOrderAsc": "true"}, "a priority selects a queue, and pop takes from the queues in turn"},
	{defaults{"brokerTopicEnable": "true", "clusterTopicEnable": "true"}, "the topics with the broker's and the cluster's name always exist"},
	{defaults{"enableCreateSysGroup": "true"}, "the system groups always exist"},
	{defaults{"validateSystemTopicWhenUpdateTopic": "true"}, "system topics cannot be changed or deleted"},
	{defaults{"enableMixedMessageType": "false"}, "topics of the type MIXED are always allowed"},
	{defaults{"msgTraceTopicName": "RMQ_SYS_TRACE_TOPIC"}, "traceTopicEnable creates only RMQ_SYS_TRACE_TOPIC; create another trace topic yourself"},
	{defaults{"enableRegisterProducer": "true"}, "producers are always registered"},
	{defaults{"brokerFastFailureEnable": "true"}, "a send that has waited for sendQueueTimeoutMillis is still refused"},

	// Timers
	{defaults{"timerPrecisionMs": "1000"}, "timers have millisecond precision"},
	{defaults{"timerStopEnqueue": "false", "timerStopDequeue": "false"}, "timers are delivered when they are due"},
	{defaults{"timerInterceptDelayLevel": "false"}, "timerWheelEnable and timerMaxDelaySec do not apply to delay levels"},
	{defaults{"timerCongestNumEachSlot": "2147483647"}, "only maxPendingMessages bounds the timers, however many share a second"},
	{defaults{"timerSkipUnknownError": "false"}, "a timer that cannot be read is tried again"},
	{defaults{"allowRecallWhenBrokerNotWriteable": "true"}, "brokerPermission does not stop recalls"},

	// Consumers
	{defaults{"rejectPullConsumerEnable": "false", "litePullMessageEnable": "true"}, "pull consumers are served; deny them with rules"},
	{defaults{"disableConsumeIfConsumerReadSlowly": "false", "consumerFallbehindThreshold": "17179869184"},
		"a group that falls behind is never disabled"},
	{defaults{"coldDataFlowControlEnable": "false", "enableNetWorkFlowControl": "false"}, "consumers are not throttled; they share maxDiskReads"},
	{defaults{"notifyConsumerIdsChangedEnable": "true"}, "members hear of changes unless their group's own setting says otherwise"},
	{defaults{"serverLoadBalancerEnable": "true"}, "brokers assign queues to the consumers that ask for it"},
	{defaults{"lockInStrictMode": "false"}, "only the master grants queue locks, and its log replicates them"},
	{defaults{"useServerSideResetOffset": "true"}, "the broker always resets offsets itself"},
	{defaults{"enableBroadcastOffsetStore": "true"}, "broadcasting consumers keep their own offsets"},
	{defaults{"offsetCheckInSlave": "false"}, "a slave does not correct a consumer's offset"},
	{defaults{"filterSupportRetry": "false"}, "a retry topic is filtered only by its own subscription"},
	{defaults{"filterServerNums": "0"}, "no filter server is started"},
	{defaults{"useStaticSubscription": "false", "estimateAccumulation": "true"}, "lag counts every message that no filter has rejected yet"},
	{defaults{
		"enableRetryTopicV2":                 "false",
		"retrieveMessageFromPopRetryTopicV1": "true",
		"popResponseReturnActualRetryTopic":  "false",
		"useSeparateRetryQueue":              "false",
		"clearRetryTopicWhenDeleteTopic":     "true",
		"popFromRetryProbability":            "20",
		"popFromRetryProbabilityForPriority": "0",
	},
		"there is no pop retry topic; a message returns in its own queue, before new ones"},
	{defaults{"enablePopMessageThreshold": "false", "popInflightMessageThreshold": "10000"}, "maxInFlightPerGroup bounds the unacknowledged messages"},
	{defaults{"maxPopPollingSize": "100000"}, "maxHeldPulls bounds the waiting pops"},
	{defaults{
		"enableSkipLongAwaitingAck":    "false",
		"skipWhenCKRePutReachMaxTimes": "false",
		"popReviveMaxAttemptTimes":     "16",
		"popReviveSkipIfGroupAbsent":   "true",
	},
		"an unacknowledged message returns until it becomes a dead letter"},
	{defaults{"initPopOffsetByCheckMsgInMem": "true"}, "youngTopicBytes decides where a new group starts"},

	// Access
	{defaults{
		"configBlackList": "configBlackList;brokerConfigPath|configBlackList;configStorePath;kvConfigPath|configBlackList;configStorePath",
	},
		"the keys that can change at run time are fixed, and need the right Update"},
	{defaults{"enableAllTopicList": "true", "enableTopicList": "true"}, "whoever may list topics sees all of them"},
	{defaults{"authConfigPath": ""}, "users and rules come only from aclFile and the replicated log; copy RocketMQ's with lockstep admin migrate"},
	{defaults{"authenticationMetadataProvider": "", "authorizationMetadataProvider": ""},
		"users and rules come only from aclFile and the replicated log"},
	{defaults{
		"authenticationProvider": authPackage + "authentication.provider.DefaultAuthenticationProvider",
		"authorizationProvider":  authPackage + "authorization.provider.DefaultAuthorizationProvider",
		"authenticationStrategy": authPackage + "authentication.strategy.StatelessAuthenticationStrategy",
		"authorizationStrategy":  authPackage + "authorization.strategy.StatelessAuthorizationStrategy",
	},
		"every request is checked by its signature and the user's rules"},
	{defaults{"authenticationWhitelist": "", "authorizationWhitelist": ""}, "no request is exempt from the checks"},
	{defaults{"innerClientAuthenticationCredentials": "", "enableAclRpcHookForClusterMode": "false"}, "nodes prove themselves with certificates"},
	{defaults{"socksProxyConfig": "{}"}, "other nodes are dialled directly"},

	// Metrics
	{defaults{"metricsGrpcExporterTarget": "", "metricsGrpcExporterHeader": "", "metricsInDelta": "false"}, "no metrics are pushed; scrape /metrics"},
	{defaults{"metricsExporterType": "DISABLE", "metricsPromExporterHost": "", "metricsPromExporterPort": "5557", "metricsLabel": ""},
		"this daemon serves only its own metrics, at /metrics of adminPort"},
	{defaults{
		"enableConnectionMetrics":   "true",
		"enableLagAndDlqMetrics":    "true",
		"enableMessageStoreMetrics": "true",
		"enablePopMetrics":          "true",
		"enableRemotingMetrics":     "true",
		"enableRequestMetrics":      "true",
		"enableStatsMetrics":        "true",
		"enableTransactionMetrics":  "true",
	},
		"metrics cannot be switched off by family"},
	{defaults{"metricCollectorMode": "off", "metricCollectorAddress": ""}, "gRPC clients are told to export no metrics"},

	// The name server
	{defaults{"clusterTest": "false", "productEnvName": "center"}, "routes are not fetched from another environment"},
	{defaults{"returnOrderTopicConfigToBroker": "true"}, "brokers do not mark ordered topics from the KV table"},

	// The proxy
	{defaults{"proxyMode": "CLUSTER"}, "this process runs no broker; use mqproxy -pm local, or lockstep broker --enable-proxy"},
	{defaults{"namesrvDomain": "", "namesrvDomainSubgroup": ""}, "no address server is asked; list the name servers in namesrvAddr"},
	{defaults{"useEndpointPortFromRequest": "false"}, "a route always names the endpoints that the client has asked with"},
	{defaults{"enableRemotingLocalProxyGrpc": "true"}, "every port serves gRPC too"},
	{defaults{"enableMessageBodyEmptyCheck": "true"}, "the brokers refuse a message without a body"},
	{defaults{"grpcMaxInboundMessageSize": "136314880"}, "a send may have 8 MiB, or a MiB more than maxMessageSize"},
	{defaults{"grpcMaxConcurrentCallsPerConnection": "2147483647"}, "proxyMaxClientBytes bounds a connection's calls"},
	{defaults{"defaultInvisibleTimeMills": "60000", "minInvisibleTimeMillsForRecv": "10000", "maxInvisibleTimeMills": "43200000"},
		"a receive may ask for 10 s to 12 h, and a push consumer's messages are renewed for 60 s at a time"},
	{defaults{"enableProxyAutoRenew": "true", "renewMaxTimeMillis": "10800000", "invisibleTimeMillisWhenClear": "1000"},
		"the brokers renew a push consumer's messages, for their own renewMaxTimeMillis, and free them 1 s after it has left"},
	{defaults{
		"grpcClientConsumerMinLongPollingTimeoutMillis": "5000",
		"grpcClientConsumerMaxLongPollingTimeoutMillis": "20000",
		"grpcClientConsumerLongPollingBatchSize":        "32",
	},
		"a receive waits for up to 20 s, and gets up to 32 messages"},
	{defaults{
		"grpcClientProducerMaxAttempts":          "3",
		"grpcClientProducerBackoffInitialMillis": "10",
		"grpcClientProducerBackoffMaxMillis":     "1000",
		"grpcClientProducerBackoffMultiplier":    "2",
	},
		"producers are told to try 3 times, with pauses of 10 ms to 1 s"},
	{defaults{"maxTransactionRecoverySecond": "3600"}, "a transaction's recovery time is not bounded at the proxy"},
	{defaults{"useDelayLevel": "false", "messageDelayLevel": "1s 5s 10s 30s 1m 2m 3m 4m 5m 6m 7m 8m 9m 10m 20m 30m 1h 2h"},
		"a delivery time is kept exactly, and not rounded to a delay level"},
	{defaults{"grpcClientIdleTimeMills": "120000", "channelExpiredTimeout": "120000"},
		"serverChannelMaxIdleTimeSeconds and the brokers' channelExpiredTimeout end silent clients"},
	{defaults{"grpcShutdownTimeSeconds": "30"}, "a stopping proxy waits for proxyHoldMillis"},
	{defaults{"sendLatencyEnable": "false", "startDetectorEnable": "false"}, "sends leave a broker group only while it refuses or does not answer"},
	{defaults{"regionId": "", "traceOn": "false"}, "the proxy adds no region or trace switch to answers"},
}
