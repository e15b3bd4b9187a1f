package lies

// Reasons that several servers share.
const (
	remark      = "a remark for people"
	alwaysEmpty = "the list is always empty in the simulator, and a ghost in it is judged"
)

// freeOfOthers lists the lies of name servers, controllers and proxies that no judge needs to notice.
// No stock client may act on one of them.
var freeOfOthers = []free{
	{remark, []string{"namesrv/*/remark", "controller/*/remark", "proxy/*/remark", "grpc/*/*status.message",
		"controller/LOCKSTEP_CONTROLLER_STATUS/body.detail", "controller/LOCKSTEP_GET_HEALTH/body.groups.blocked", "controller/LOCKSTEP_GET_HEALTH/body.refused.reason"}},
	{"a statistic that only Lockstep's own tools show", []string{
		"proxy/LOCKSTEP_GET_NOTICES/empty", "proxy/LOCKSTEP_GET_NOTICES/body.refusals*", "proxy/LOCKSTEP_GET_NOTICES/body.nearlyFull*",
		"controller/LOCKSTEP_GET_HEALTH/body.slowDisk", "controller/LOCKSTEP_GET_HEALTH/body.refused:missing"}},
	{"it only brings a broker's next heartbeat forward", []string{"controller/BROKER_HEARTBEAT/lsAgain", "controller/BROKER_HEARTBEAT/lsReportInMillis"}},
	{alwaysEmpty, []string{
		"controller/LOCKSTEP_FORCE_ELECTION/lsRetained", "controller/LOCKSTEP_FORCE_ELECTION/lsRetained:missing",
		"proxy/GET_ROUTEINFO_BY_TOPIC/body.lsRetired", "proxy/GET_ROUTEINFO_BY_TOPIC/body.lsRetired:missing",
		"proxy/GET_BROKER_CLUSTER_INFO/body.lsSeekers.*", "proxy/GET_BROKER_CLUSTER_INFO/body.lsSeekers:missing",
		"*/GET_ROUTEINFO_BY_TOPIC/body.filterServerTable.*", "*/GET_ROUTEINFO_BY_TOPIC/body.filterServerTable:missing",
		"[cnp]*/LOCKSTEP_GET_NOTICES/body.*:missing", "[cnp]*/LOCKSTEP_GET_NOTICES/body.*.*", "[cnp]*/LOCKSTEP_GET_NOTICES/body.warnings", "[cn]*/LOCKSTEP_GET_NOTICES/empty",
		"grpc/Telemetry/body.settings.metric.endpoints.addresses.*", "grpc/Telemetry/body.settings.metric.endpoints.addresses:missing"}},
	{"only proxies ask for it, and they ask a name server", []string{"proxy/GET_ROUTEINFO_BY_TOPIC/body.lsAway.*", "proxy/GET_ROUTEINFO_BY_TOPIC/body.lsAway:missing"}},
	{"a proxy never sends this command, and any other than its two is judged wrong", []string{
		"grpc/Telemetry/body.verify_message_*", "grpc/Telemetry/body.*thread_stack_trace*", "grpc/Telemetry/body.reconnect_endpoints_command.*",
		"grpc/Telemetry/body.notify_unsubscribe_lite_command.*"}},
	{"a controller that is no member has an empty audit log, so that answer is true as well", []string{"controller/LOCKSTEP_GET_AUDIT/accepted"}},
	{"the request is always refused", []string{"namesrv/UPDATE_NAMESRV_CONFIG/refused", "grpc/SyncLiteSubscription/refused"}},
	{"only a user without the right is refused, and simulated name servers and controllers have no users", []string{
		"namesrv/GET_ALL_TOPIC_LIST_FROM_NAMESERVER/accepted", "namesrv/GET_BROKER_CLUSTER_INFO*/accepted", "namesrv/GET_NAMESRV_CONFIG/accepted",
		"namesrv/GET_SYSTEM_TOPIC_LIST_FROM_NS/accepted", "[cn]*/LOCKSTEP_GET_NOTICES/accepted", "controller/CONTROLLER_GET_METADATA_INFO/accepted",
		"controller/GET_CONTROLLER_CONFIG/accepted", "controller/LOCKSTEP_CONTROLLER_STATUS/accepted", "controller/LOCKSTEP_GET_HEALTH/accepted"}},
}
