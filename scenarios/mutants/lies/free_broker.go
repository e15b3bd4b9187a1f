package lies

// freeOfBrokers lists the lies of brokers that no judge needs to notice. No stock client may act on one of them.
var freeOfBrokers = []free{
	{remark, []string{"broker/*/remark", "broker/QUERY_CONSUME_QUEUE/body.filterData"}},
	{"a rate or a sum over a window of time, which tools only show", []string{
		"broker/*/body.*onsumeTps", "broker/GET_TOPIC_STATS_INFO/body.topicPutTps", "broker/VIEW_BROKER_STATS_DATA/body.*",
		"broker/GET_BROKER_HA_STATUS/body.*ransferredByteInSecond", "broker/LOCKSTEP_GET_USAGE/body.traffic.*",
	}},
	{"a statistic that mqadmin only shows", []string{
		"broker/GET_BROKER_RUNTIME_INFO/body.*", "broker/GET_BROKER_HA_STATUS/body.*Timestamp", "broker/POLLING_INFO/pollingNum",
	}},
	{"an estimate of the backlog, which clients only log", []string{"broker/POP_MESSAGE/restNum", "broker/PEEK_MESSAGE/restNum"}},
	{"a measurement or a diagnosis that lockstep admin only shows", []string{
		"broker/LOCKSTEP_GET_HEALTH/body.*Millis", "broker/LOCKSTEP_GET_HEALTH/body.diskUsedPercent", "broker/LOCKSTEP_GET_HEALTH/body.recentRepairs",
		"broker/LOCKSTEP_GET_HEALTH/body.master.overloadedAtBytesPerSecond", "broker/LOCKSTEP_GET_HEALTH/body.master.replicas.lagBytes",
		"broker/LOCKSTEP_GET_*NOTICES/body.warnings*", "broker/LOCKSTEP_GET_*NOTICES/body.refusals*", "broker/LOCKSTEP_GET_*NOTICES/body.nearlyFull*",
	}},
}
