package wire

// BrokerStatsRequest is the header of code 315.
type BrokerStatsRequest struct {
	Name string `ext:"statsName,required"`
	Key  string `ext:"statsKey,required"` // a topic, or topic@group
}

// BrokerStats is the body of the answer to code 315.
type BrokerStats struct {
	Day    BrokerStatsItem `json:"statsDay"`
	Hour   BrokerStatsItem `json:"statsHour"`
	Minute BrokerStatsItem `json:"statsMinute"`
}

// BrokerStatsItem is the traffic of one period.
type BrokerStatsItem struct {
	PerRequest float64 `json:"avgpt"`
	Sum        int64   `json:"sum"`
	PerSecond  float64 `json:"tps"`
}

// BrokerConsumeStatsRequest is the header of code 317.
type BrokerConsumeStatsRequest struct {
	OrderedOnly bool `ext:"isOrder"`
}

// BrokerConsumeStats is the body of the answer to code 317.
type BrokerConsumeStats struct {
	BrokerAddr    string                      `json:"brokerAddr"`
	Groups        []map[string][]ConsumeStats `json:"consumeStatsList"` // each map has one group
	TotalLag      int64                       `json:"totalDiff"`
	TotalInflight int64                       `json:"totalInflightDiff"`
}

// ConsumeQueueRequest is the header of code 321.
type ConsumeQueueRequest struct {
	Topic         string `ext:"topic,required"`
	QueueID       int32  `ext:"queueId"`
	Index         int64  `ext:"index"`
	Count         int32  `ext:"count"`
	ConsumerGroup string `ext:"consumerGroup"`
}

// ConsumeQueuePage is the body of the answer to code 321.
type ConsumeQueuePage struct {
	FilterData   string              `json:"filterData,omitempty"`
	MaxIndex     int64               `json:"maxQueueIndex"`
	MinIndex     int64               `json:"minQueueIndex"`
	Entries      []ConsumeQueueEntry `json:"queueData"`
	Subscription *SubscriptionData   `json:"subscriptionData,omitempty"`
}

// ConsumeQueueEntry locates one message in the commit log.
type ConsumeQueueEntry struct {
	Matches   bool  `json:"eval"` // the group's subscription selects it
	LogOffset int64 `json:"physicOffset"`
	Size      int32 `json:"physicSize"`
	TagHash   int64 `json:"tagsCode"`
}

// ProducerTable is the body of the answer to code 328.
type ProducerTable struct {
	Groups map[string][]ProducerInfo `json:"data"`
}

// ProducerInfo describes a connected producer.
type ProducerInfo struct {
	ClientID        string `json:"clientId"`
	Language        string `json:"language"`
	HeartbeatMillis int64  `json:"lastUpdateTimestamp"`
	Addr            string `json:"remoteIP"`
	Version         int32  `json:"version"`
}

// ConsumerRunningInfoRequest is the header of code 307.
type ConsumerRunningInfoRequest struct {
	ConsumerGroup string `ext:"consumerGroup,required"`
	ClientID      string `ext:"clientId,required"`
	StackTraces   bool   `ext:"jstackEnable"`
}

// ConsumeDirectlyRequest is the header of code 309. Towards the consumer, the body is the message.
type ConsumeDirectlyRequest struct {
	ConsumerGroup string `ext:"consumerGroup,required"`
	ClientID      string `ext:"clientId"`
	MsgID         string `ext:"msgId,required"` // offset message id
	BrokerName    string `ext:"brokerName"`
	Topic         string `ext:"topic"`
	TopicSysFlag  int32  `ext:"topicSysFlag,always"`
	GroupSysFlag  int32  `ext:"groupSysFlag,always"`
}

// ReqReplayDeadLetter copies a dead letter to its group's retry topic, with no retries counted.
// The header is a SendBackRequest with the offset and the group.
const ReqReplayDeadLetter = ReqRelayHello + 59

// NoGroupsField marks the answer to code 106 of a proxy without proxyGroups, which is meant for gRPC alone.
const NoGroupsField = "lsNoGroups"

// Keys that Lockstep adds to the answer to code 28.
const (
	InfoOpenTransactions = "lsTransactionsOpen"
	InfoInvisibleRecords = "lsInvisibleRecords"    // stored, and not yet counted in the ends of their queues
	InfoFirstTimerDue    = "lsFirstTimerDueMillis" // wall time; no pending timer is due earlier, unless it is overdue
	InfoLastTimerDue     = "lsLastTimerDueMillis"  // wall time; no pending timer is due later
)
