package costs

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/node/controller"
	"lockstep/node/wire"
)

// table is something of which a daemon keeps many rows.
type table struct {
	name   string
	limits []string // its rows in docs/reference/limits.md
	usual  int
	fill   func(c *cluster, rows int)
	gauge  string // counts the rows; may be ""
	// volatile marks rows that the restart of a daemon may remove.
	volatile bool
	secure   bool
	rowBytes int64 // the memory that a row may keep; 0 is usualRowBytes
	// jobs are tried with this table alone.
	jobs []job
	// related are the jobs that concern all rows, such as a list of them.
	related jobNames
	// scans are the jobs that are known to visit all rows, though they concern few. They are held to relatedFactor, and
	// docs/reference/limits.md names them. A new scan is a fault to fix.
	scans jobNames
}

// jobNames has names of jobs. That of a request also stands for the request through the proxy.
type jobNames []string

func (tb *table) mayVisitAll(job string) bool {
	job = strings.TrimPrefix(job, "proxy-")
	return slices.Contains(tb.related, job) || slices.Contains(tb.scans, job)
}

func at(daemon string, codes ...int32) (names jobNames) {
	for _, code := range codes {
		names = append(names, fmt.Sprintf("%s/%d", daemon, code))
	}
	return names
}

func join(lists ...jobNames) jobNames { return slices.Concat(lists...) }

// What concerns all rows of a kind. Many fillers add rows of several kinds: a consumer brings its group and its retry topic.
var (
	periodic = jobNames{idleJob, steadyJob}
	reports  = join(jobNames{metricsJob}, at("broker", wire.ReqGetUsage, wire.ReqGetNotices))
	ofStore  = jobNames{"start of the broker"}
	// A master registers its whole table periodically, and after a deletion. A permission is kept with each route.
	ofTopics = join(ofStore, periodic, jobNames{"start of the name server", deleteTopicJob},
		at("broker", wire.ReqGetAllTopicConfig, wire.ReqBrokerSystemTopics),
		at("namesrv", wire.ReqGetAllTopics, wire.ReqTopicsByCluster, wire.ReqWipeWritePerm, wire.ReqAddWritePerm))
	ofGroups = join(ofStore, at("broker", wire.ReqGetAllGroupConfig))
	// RocketMQ's consumerOffset.json is written whole, and so is a checkpoint.
	ofOffsets   = join(ofGroups, reports, jobNames{steadyJob}, at("broker", wire.ReqGetAllConsumerOffset, wire.ReqBrokerConsumeStats))
	ofConsumers = join(ofTopics, ofGroups, reports)
	ofPops      = join(ofOffsets, periodic)
	// When either ends, the proxy's connections end or are made again.
	ofRelayed = jobNames{"start of the proxy", "start of the broker"}
	// The proxy watches the list of all brokers.
	ofBrokers = join(at("namesrv", wire.ReqGetClusterInfo, wire.ReqRegisterBroker, wire.ReqUnregisterBroker), jobNames{visitingGroupJob}, starts)
	starts    = jobNames{"start of the proxy", "start of the name server", "start of the controller", "start of the broker"}
)

// The known scans.
var (
	// Offsets, starts and members are found by group, but not by topic, and a deletion looks at all of them.
	byTopic = join(jobNames{deleteTopicJob, deleteGroupJob},
		at("broker", wire.ReqTopicConsumeByWho, wire.ReqGetStartedGroups, wire.ReqDeleteGroup, wire.ReqDeleteTopicInBroker))
	ofQueues = at("broker", wire.ReqGetGroupNotices)
	ofPulls  = at("broker", wire.ReqResetOffset)
	// A change of a key rewrites RocketMQ's kvConfig.json, which also has the broker groups and their FIFO topics.
	ofKVFile = at("namesrv", wire.ReqPutKV, wire.ReqDeleteKV, wire.ReqWipeWritePerm, wire.ReqAddWritePerm, wire.ReqForgetGroup)
)

// After a request, a controller's leader looks at all its groups, but at no more than ten for each millisecond.
func ofControllerGroups() jobNames {
	names := jobNames{readinessJob}
	for _, row := range controller.Requests() {
		names = append(names, at("controller", row.Code)...)
	}
	return names
}

var tables = []*table{
	{name: "topics", limits: []string{"Topics, with retry and dead-letter topics"}, usual: 500, fill: fillTopics(""), gauge: "broker_topics",
		related: ofTopics},
	{name: "FIFO topics", usual: 400, fill: fillTopics(fifoType), gauge: "broker_topics", related: ofTopics, scans: ofKVFile},
	{name: "queues of a topic", limits: []string{"Queues of a topic"}, usual: 400, fill: fillQueues,
		related: join(ofStore, reports, at("broker", wire.ReqCleanUnusedTopic)), scans: ofQueues},
	{name: "messages with keys", limits: []string{"Matches of a query by key"}, usual: 2000, fill: fillSends(keyed), related: ofStore},
	{name: "timers", limits: []string{"Delayed messages, and separately open transactions"}, usual: 1000, fill: fillSends(timer),
		gauge: "broker_timers_pending", related: ofStore},
	{name: "transactions", usual: 1000, fill: fillSends(halfMessage), gauge: "broker_transactions_open", related: ofStore},
	{name: "groups", limits: []string{"Consumer groups", "The JSON of all groups"}, usual: 500, fill: fillGroups, gauge: "broker_subscription_groups",
		related: ofGroups},
	{name: "offsets", limits: []string{"Pairs of group and topic with offsets", "All offsets"}, usual: 1000, fill: fillOffsets,
		related: ofOffsets, scans: byTopic},
	{name: "groups that never commit", limits: []string{"Starts and filters of consumer groups"}, usual: 400, fill: fillStarts,
		rowBytes: kib, related: ofConsumers, scans: byTopic},
	{name: "resets", limits: []string{"Resets that no consumer has followed"}, usual: 1000, fill: fillResets, related: ofOffsets, scans: byTopic},
	{name: "clients", limits: []string{"Memberships of clients in groups", "All clients and their subscriptions"}, usual: 500,
		fill: fillClients(brokerAddr, 10), gauge: "broker_clients", rowBytes: 4 * kib, related: ofConsumers, scans: byTopic},
	{name: "members of a group", usual: 40, fill: fillClients(brokerAddr, 400), gauge: "broker_clients", rowBytes: 4 * kib},
	{name: "groups of a connection", limits: []string{"One connection's heartbeats"}, usual: 200, fill: fillMemberships,
		gauge: "broker_consumer_groups_online", rowBytes: 8 * kib, related: ofConsumers, scans: byTopic},
	{name: "subscriptions of a group", limits: []string{"Subscriptions of a group"}, usual: 500, fill: fillSubscriptions, volatile: true,
		related: ofStore, scans: byTopic},
	{name: "tags", limits: []string{"Tags of a filter", "A filter whose text is stored"}, usual: 200, fill: fillTags,
		jobs: []job{{name: addTagJob, addr: brokerAddr, run: addTag}}, related: join(ofStore, jobNames{addTagJob})},
	{name: "filters of a group", limits: []string{"Filters of one group for a topic"}, usual: 1, fill: fillFilters, gauge: "broker_pop_polls_held",
		jobs: []job{{name: "a message for waiting pops", addr: brokerAddr, run: sendToManyPops}}},
	{name: "held pulls", limits: []string{"Held pulls", "Waiting requests of a connection"}, usual: 1000, fill: fillPulls(brokerAddr),
		gauge: "broker_pulls_held", related: ofGroups, scans: ofPulls},
	{name: "first pulls", limits: []string{"Pairs of connection and queue without an offset whose first pull a master remembers"}, usual: 1000,
		fill: fillFirstPulls("JAVA", wire.ModelClustering), volatile: true, related: ofConsumers},
	{name: "broadcasters", limits: []string{"Requests for a queue's end and first pulls of broadcasters that a broker remembers"}, usual: 1000,
		fill: fillFirstPulls("JAVA", wire.ModelBroadcasting), volatile: true, related: ofConsumers},
	{name: "queues of C++ consumers", limits: []string{"Pairs of connection and queue in which a C++ consumer's retries are protected"}, usual: 1000,
		fill: fillFirstPulls("CPP", wire.ModelClustering), volatile: true, related: ofConsumers},
	{name: "queue locks", limits: []string{"Queue locks"}, usual: 1000, fill: fillLocks, gauge: "broker_queue_locks", related: ofStore},
	{name: "messages in flight", limits: []string{"Popped messages in flight"}, usual: 1280, fill: fillInFlight, gauge: "broker_pop_in_flight",
		related: ofOffsets, scans: join(byTopic, ofQueues)},
	{name: "waiting pops", usual: 500, fill: fillPops(5), gauge: "broker_pop_polls_held", related: ofPops, scans: join(byTopic, ofQueues)},
	{name: "waiting pops of a group", limits: []string{"Waiting pops of a group and topic"}, usual: 100, fill: fillPops(1000),
		gauge: "broker_pop_polls_held", related: join(reports, at("broker", wire.ReqBrokerConsumeStats))},
	{name: "users", limits: []string{"Users of one source", "Replicated users with their rules"}, usual: 500, fill: fillUsers, secure: true,
		related: join(ofStore, at("broker", wire.ReqListUsers, wire.ReqListACLs))},
	{name: "rules of a user", limits: []string{"Rules of a user; source ranges of a rule"}, usual: 90, fill: fillRules, secure: true,
		related: at("broker", wire.ReqListACLs)},
	{name: "connections to the broker", usual: 500, fill: fillConnections(brokerAddr), volatile: true},

	{name: "broker groups", limits: []string{"Broker groups at a name server"}, usual: 100, fill: fillBrokerGroups, gauge: "namesrv_broker_groups",
		rowBytes: 6 * kib, scans: ofKVFile,
		related: join(ofBrokers, periodic, jobNames{"grpc/NotifyClientTermination"}, // it is told to each group
			at("namesrv", wire.ReqGetAllTopics, wire.ReqTopicsByCluster, wire.ReqNamesrvSystemTopics))},
	{name: "brokers of a group", limits: []string{"Brokers of a group"}, usual: 6, fill: fillBrokers, gauge: "namesrv_brokers", rowBytes: 4 * kib,
		related: ofBrokers},
	{name: "routes", limits: []string{"Pairs of topic and broker group"}, usual: 5000, fill: fillRoutes, gauge: "namesrv_topic_entries",
		related: at("namesrv", wire.ReqGetAllTopics, wire.ReqTopicsByCluster)},
	{name: "KV entries", limits: []string{"KV entries"}, usual: 500, fill: fillKV, gauge: "namesrv_kv_entries",
		related: jobNames{"start of the name server"}, scans: ofKVFile},
	{name: "connections to the name server", limits: []string{"Connections to a name server"}, usual: 1000, fill: fillConnections(namesrvAddr),
		gauge: "namesrv_sessions"},

	{name: "brokers of the controller", limits: []string{"Brokers of a controller quorum"}, usual: 40, fill: fillController, gauge: "controller_groups",
		rowBytes: 4 * kib, volatile: true,
		related: join(starts, periodic, jobNames{metricsJob}, at("controller", wire.ReqGetHealth, wire.ReqBackupControllers)),
		scans:   ofControllerGroups()},
	{name: "connections to the controller", usual: 500, fill: fillConnections(controllerAddr), volatile: true},

	{name: "clients of the proxy", usual: 300, fill: fillClients(proxyAddr, 10), gauge: "broker_clients", rowBytes: 6 * kib,
		related: join(ofConsumers, ofRelayed), scans: byTopic},
	{name: "pulls through the proxy", usual: 500, fill: fillPulls(proxyAddr), gauge: "broker_pulls_held", related: ofRelayed, scans: ofPulls},
	{name: "gRPC clients", limits: []string{"Clients on a connection"}, usual: 200, fill: fillCallers, gauge: "proxy_grpc_clients", rowBytes: 12 * kib,
		related: join(ofConsumers, starts), scans: byTopic},
	{name: "subscriptions of a gRPC client", limits: []string{"Topics, and subscriptions, of a client"}, usual: 100, fill: fillCallerSubscriptions,
		volatile: true, related: ofRelayed},
	// Each call ends and is made again during a long job.
	{name: "open gRPC calls", limits: []string{"Open calls", "Bytes of open calls"}, usual: 200, fill: fillReceives, gauge: "broker_pop_polls_held",
		rowBytes: 6 * kib, related: join(ofPops, starts), scans: byTopic},
}
