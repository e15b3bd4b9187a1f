package lies

// freeOfBrokers lists the lies of brokers that no judge needs to notice. No stock client may act on one of them.
var freeOfBrokers = []free{
	{remark, []string{"broker/*/remark", "broker/QUERY_CONSUME_QUEUE/body.filterData"}},
	{"a rate or a sum over a window of time, which tools only show", []string{
		"broker/*/body.*onsumeTps", "broker/GET_TOPIC_STATS_INFO/body.topicPutTps", "broker/VIEW_BROKER_STATS_DATA/body.*",
		"broker/GET_BROKER_HA_STATUS/body.*ransferredByteInSecond", "broker/LOCKSTEP_GET_USAGE/body.traffic.*",
	}},
	{"a statistic that mqadmin only shows", []string{
		"broker/GET_BROKER_RUNTIME_INFO/body.*", "broker/GET_BROKER_HA_STATUS/body.*Timestamp", "broker/POLLING_INFO/pollingNum", "broker/POLLING_INFO/empty",
		"broker/QUERY_CONSUME_TIME_SPAN/body.consumeTimeSpanSet.delayTime",
	}},
	{"an estimate of the backlog, which clients only log", []string{"broker/POP_MESSAGE/restNum", "broker/PEEK_MESSAGE/restNum"}},
	{"a measurement or a diagnosis that lockstep admin only shows", []string{
		"broker/LOCKSTEP_GET_HEALTH/body.*Millis", "broker/LOCKSTEP_GET_HEALTH/body.diskUsedPercent", "broker/LOCKSTEP_GET_HEALTH/body.recentRepairs",
		"broker/LOCKSTEP_GET_HEALTH/body.master.overloadedAtBytesPerSecond", "broker/LOCKSTEP_GET_HEALTH/body.master.replicas.lagBytes",
		"broker/LOCKSTEP_GET_*NOTICES/body.warnings*", "broker/LOCKSTEP_GET_*NOTICES/body.refusals*", "broker/LOCKSTEP_GET_*NOTICES/body.nearlyFull*",
		"broker/LOCKSTEP_GET_HEALTH/body.unreached:missing", "broker/LOCKSTEP_GET_HEALTH/body.unreached.problem",
		"broker/LOCKSTEP_GET_HEALTH/body.unrepaired", "broker/LOCKSTEP_GET_HEALTH/body.unrepaired:missing",
		"broker/LOCKSTEP_GET_HEALTH/body.damagedFiles", "broker/LOCKSTEP_GET_HEALTH/body.damagedFiles:missing",
	}},
	{alwaysEmpty, []string{
		"broker/GET_ALL_TOPIC_CONFIG/body.topicQueueMapping*Map:missing", "broker/GET_ALL_SUBSCRIPTIONGROUP_CONFIG/body.forbiddenTable:missing",
		"broker/GET_ALL_SUBSCRIPTIONGROUP_CONFIG/body.forbiddenTable.*", "broker/GET_ALL_DELAY_OFFSET/empty",
		"broker/GET_ALL_DELAY_OFFSET/body.offsetTable", "broker/GET_ALL_DELAY_OFFSET/body.offsetTable:missing",
	}},
	{"it only brings forward a clean-up that the broker does by itself, and mqadmin only prints the outcome", []string{
		"broker/CLEAN_UNUSED_TOPIC/accepted", "broker/CLEAN_EXPIRED_CONSUMEQUEUE/accepted", "broker/DELETE_EXPIRED_COMMITLOG/accepted",
	}},
	{"an operator asks again until the log is whole, and the drill fails if it never is", []string{"broker/LOCKSTEP_SKIP_DAMAGED/refused"}},
	{"only a broker that has stopped, or that checks rights, refuses this request of Lockstep's own", []string{
		"broker/LOCKSTEP_GET_HEALTH/accepted", "broker/LOCKSTEP_READ_LOG+expiry/accepted",
	}},
	{"controllers send it one-way, so nobody hears a success", []string{"broker/NOTIFY_BROKER_ROLE_CHANGED/refused"}},
}
