package lies

import (
	"reflect"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/internal/health"
	"lockstep/node/wire"
)

// types describes the answer to a request. The zero value is a bare code.
type types struct {
	header   reflect.Type
	body     *format
	alsoWith []int32 // the codes that have the header too, beside success
	notFound int32   // the code that says "there is none"
	variant  *types  // the answer to a request that has the header field variant.field
	field    string
}

func header[T any]() reflect.Type { return reflect.TypeFor[T]() }

// Headers that their servers write field by field.
type (
	wiped struct {
		Count int32 `ext:"wipeTopicCount,always"`
	}
	restored struct {
		Count int32 `ext:"addTopicCount,always"`
	}
	clusterInfo struct {
		Roster   string `ext:"lsRoster"`
		NoGroups bool   `ext:"lsNoGroups"`
	}
	clusterWatch struct {
		Version uint64 `ext:"lsWatch,always"`
	}
	successor struct {
		ID string `ext:"controllerId"`
	}
	nextLeader struct { // the part of wire.ElectMasterResponse that DLedger mode has
		ID       int64 `ext:"masterBrokerId"`
		Epoch    int64 `ext:"masterEpoch,always"`
		SetEpoch int64 `ext:"syncStateSetEpoch,always"`
	}
	userDigests struct {
		Protection string `ext:"lsProtection"`
	}
)

var (
	stored  = types{header: header[wire.SendMessageResponse](), alsoWith: []int32{wire.CodeFlushDiskTimeout, wire.CodeSlaveNotAvailable, wire.CodeFlushSlaveTimeout}}
	pulled  = types{header: header[wire.PullResponse](), body: records, notFound: wire.CodePullNotFound, alsoWith: []int32{wire.CodePullNotFound, wire.CodePullRetryImmediately, wire.CodePullOffsetMoved}}
	popped  = types{header: header[wire.PopResponse](), body: records, notFound: wire.CodePollingTimeout}
	offset  = types{header: header[wire.OffsetResponse]()}
	topics  = types{body: fastjson[wire.TopicList]()}
	groups  = types{body: fastjson[wire.GroupList]()}
	notices = types{body: plainJSON[health.Notices]()}
	elected = types{header: header[wire.ElectMasterResponse](), body: fastjson[wire.ElectMasterBody](), alsoWith: []int32{wire.CodeMasterStillExist}}
	theSet  = fastjson[wire.SyncStateSetBody]()
)

var brokerAnswers = map[int32]types{
	wire.ReqSendMessage: stored, wire.ReqSendMessageV2: stored, wire.ReqSendBatch: stored, wire.ReqSendReply: stored, wire.ReqSendReplyV2: stored,
	wire.ReqSendBack: {}, wire.ReqReplayDeadLetter: {}, wire.ReqEndTransaction: {},
	wire.ReqRecallMessage: {header: header[wire.RecallResponse]()},

	wire.ReqRelayHello: {}, wire.ReqSkipDamaged: {}, wire.ReqRoleChanged: {},
	wire.ReqGetHealth:        {body: plainJSON[health.Broker]()},
	wire.ReqGetUsage:         {body: plainJSON[health.Usage]()},
	wire.ReqGetNotices:       notices,
	wire.ReqGetGroupNotices:  notices,
	wire.ReqGetStart:         {header: header[wire.StartResponse]()},
	wire.ReqGetStartedGroups: groups,
	wire.ReqExchangeHAInfo:   {header: header[wire.ExchangeHAInfo]()},
	wire.ReqGetHAStatus:      {body: fastjson[wire.HARuntimeInfo]()},
	wire.ReqGetEpochCache:    {body: fastjson[wire.EpochCache]()},
	wire.ReqSwitchMaster:     {header: header[nextLeader]()},
	wire.ReqReadLog: {header: header[wire.ReadLogResponse](), body: opaque,
		variant: &types{field: "expiry", header: header[wire.ReadLogResponse](), body: fastjson[wire.ExpiryOpinion]()}},

	wire.ReqPull: pulled, wire.ReqLitePull: pulled,
	wire.ReqGetMaxOffset: offset, wire.ReqGetMinOffset: offset, wire.ReqSearchOffset: offset,
	wire.ReqGetEarliestStoreTime: {header: header[wire.TimestampResponse]()},
	wire.ReqViewMessage:          {body: records},
	wire.ReqQueryMessage:         {header: header[wire.QueryMessageResponse](), body: records, notFound: wire.CodeQueryNotFound},
	wire.ReqQueryPending:         {header: header[wire.QueryPendingResponse](), body: records, notFound: wire.CodeQueryNotFound},
	wire.ReqQueryConsumeQueue:    {body: fastjson[wire.ConsumeQueuePage]()},
	wire.ReqQueryConsumerOffset:  {header: header[wire.OffsetResponse](), notFound: wire.CodeQueryNotFound},
	wire.ReqUpdateConsumerOffset: {},
	wire.ReqResetOffset:          {body: fastjson[wire.ResetOffsets]()},
	wire.ReqGetAllConsumerOffset: {body: fastjson[wire.ConsumerOffsets]()},

	wire.ReqUnregisterClient: {}, wire.ReqCheckClientConfig: {}, wire.ReqUnlockBatch: {},
	wire.ReqHeartbeat:              {header: header[wire.ClientHeartbeatResponse]()},
	wire.ReqGetConsumerList:        {body: fastjson[wire.ConsumerList]()},
	wire.ReqGetConsumerConnections: {body: fastjson[wire.ConsumerConnection](), notFound: wire.CodeConsumerNotOnline},
	wire.ReqGetProducerConnections: {body: fastjson[wire.ProducerConnection]()},
	wire.ReqAllProducerInfo:        {body: fastjson[wire.ProducerTable]()},
	wire.ReqGetConsumerRunningInfo: {body: opaque},
	wire.ReqConsumeDirectly:        {body: opaque},
	wire.ReqLockBatch:              {body: fastjson[wire.LockBatchResponse]()},

	wire.ReqCreateTopic: {}, wire.ReqCreateTopicList: {}, wire.ReqDeleteTopicInBroker: {}, wire.ReqCleanUnusedTopic: {},
	wire.ReqUpdateGroup: {}, wire.ReqUpdateGroupList: {}, wire.ReqDeleteGroup: {},
	wire.ReqCleanExpiredQueue: {}, wire.ReqDeleteExpiredLog: {}, wire.ReqUpdateBrokerConfig: {},
	wire.ReqBrokerSystemTopics: topics, wire.ReqTopicsByConsumer: topics, wire.ReqTopicConsumeByWho: groups,
	wire.ReqGetAllTopicConfig:      {header: header[wire.AllTopicConfigResponse](), body: fastjson[wire.TopicConfigWrapper]()},
	wire.ReqGetTopicConfig:         {body: fastjson[wire.TopicConfig](), notFound: wire.CodeTopicNotExist},
	wire.ReqGetAllGroupConfig:      {header: header[wire.AllGroupConfigResponse](), body: fastjson[wire.GroupConfigWrapper]()},
	wire.ReqGetGroupConfig:         {body: fastjson[wire.SubscriptionGroupConfig](), notFound: wire.CodeGroupNotExist},
	wire.ReqGetTopicStats:          {body: fastjson[wire.TopicStats](), notFound: wire.CodeTopicNotExist},
	wire.ReqGetConsumeStats:        {body: fastjson[wire.ConsumeStats]()},
	wire.ReqConsumeTimeSpan:        {body: fastjson[wire.ConsumeTimeSpans]()},
	wire.ReqSubscriptionByConsumer: {body: fastjson[wire.GroupSubscription]()},
	wire.ReqBrokerConsumeStats:     {body: fastjson[wire.BrokerConsumeStats]()},
	wire.ReqViewBrokerStats:        {body: fastjson[wire.BrokerStats]()},
	wire.ReqGetBrokerConfig:        {header: header[wire.BrokerConfigResponse](), body: settings},
	wire.ReqGetBrokerRuntimeInfo:   {body: fastjson[wire.KVTable]()},
	wire.ReqGetAllDelayOffset:      {body: fastjson[wire.DelayOffsets]()},

	wire.ReqPop: popped, wire.ReqPeek: popped,
	wire.ReqAck: {}, wire.ReqBatchAck: {}, wire.ReqDeadLetter: {}, wire.ReqSetMessageRequestMode: {},
	wire.ReqRenewOwner: {}, wire.ReqReleaseOwner: {}, wire.ReqHandOver: {}, wire.ReqDoubtAnswers: {},
	wire.ReqNotification:             {header: header[wire.NotificationResponse]()},
	wire.ReqPollingInfo:              {header: header[wire.PollingInfoResponse]()},
	wire.ReqChangeInvisible:          {header: header[wire.ChangeInvisibleResponse]()},
	wire.ReqGetGroupSettings:         {body: fastjson[wire.SubscriptionGroupConfig](), notFound: wire.CodeGroupNotExist},
	wire.ReqGetTopicSettings:         {body: fastjson[wire.TopicConfig](), notFound: wire.CodeTopicNotExist},
	wire.ReqQueryAssignment:          {body: fastjson[wire.Assignments]()},
	wire.ReqGetAllMessageRequestMode: {body: fastjson[wire.RequestModes]()},

	wire.ReqCreateUser: {}, wire.ReqUpdateUser: {}, wire.ReqDeleteUser: {}, wire.ReqCreateACL: {}, wire.ReqUpdateACL: {}, wire.ReqDeleteACL: {},
	wire.ReqGetUser:  {body: fastjson[wire.UserInfo]()},
	wire.ReqGetACL:   {body: fastjson[wire.ACLInfo]()},
	wire.ReqListACLs: {body: fastjson[[]wire.ACLInfo]()},
	wire.ReqListUsers: {body: fastjson[[]wire.UserInfo](),
		variant: &types{field: wire.SaltField, header: header[userDigests](), body: fastjson[[]wire.UserDigest]()}},
}

var namesrvAnswers = map[int32]types{
	wire.ReqGetRoute: {body: fastjson[wire.RouteData](), notFound: wire.CodeTopicNotExist},
	wire.ReqGetClusterInfo: {header: header[clusterInfo](), body: fastjson[wire.ClusterInfo](),
		variant: &types{field: wire.WatchField, header: header[clusterWatch](), body: fastjson[wire.ClusterWatch]()}},

	wire.ReqUnregisterBroker: {}, wire.ReqBrokerHeartbeat: {},
	wire.ReqRegisterBroker:   {header: header[wire.RegisterBrokerResponse](), body: fastjson[wire.Registered]()},
	wire.ReqQueryDataVersion: {header: header[wire.DataVersionResponse](), body: fastjson[wire.DataVersion]()},
	wire.ReqGetMemberGroup:   {body: fastjson[wire.MemberGroupBody]()},

	wire.ReqGetAllTopics: topics, wire.ReqTopicsByCluster: topics, wire.ReqNamesrvSystemTopics: topics,
	wire.ReqDeleteTopicInNamesrv: {}, wire.ReqForgetGroup: {}, wire.ReqUpdateNamesrvConfig: {}, wire.ReqPutKV: {}, wire.ReqDeleteKV: {},
	wire.ReqWipeWritePerm:    {header: header[wiped]()},
	wire.ReqAddWritePerm:     {header: header[restored]()},
	wire.ReqGetNamesrvConfig: {body: settings},
	wire.ReqGetNotices:       notices,
	wire.ReqGetKV:            {header: header[wire.KVResponse](), notFound: wire.CodeQueryNotFound},
	wire.ReqGetKVList:        {body: fastjson[wire.KVTable](), notFound: wire.CodeQueryNotFound},
}

var controllerAnswers = map[int32]types{
	wire.ReqBrokerHeartbeat:       {header: header[wire.HeartbeatResponse]()},
	wire.ReqGetControllerMetadata: {header: header[wire.ControllerMetadata]()},
	wire.ReqAlterSyncStateSet:     {header: header[wire.AlterSyncStateSetResponse](), body: theSet},
	wire.ReqRegisterToController:  {header: header[wire.RegisterToControllerResponse](), body: theSet},
	wire.ReqGetReplicaInfo:        {header: header[wire.ReplicaInfoResponse](), body: theSet, notFound: wire.CodeBrokerMetadataNotExist},
	wire.ReqGetNextBrokerID:       {header: header[wire.NextBrokerIDResponse]()},
	wire.ReqApplyBrokerID:         {header: header[wire.ApplyBrokerIDResponse]()},
	wire.ReqGetSyncStateData:      {body: fastjson[wire.SyncStateData]()},

	wire.ReqElectMaster: elected, wire.ReqSwitchMaster: elected, wire.ReqForceElection: elected,
	wire.ReqUpdateControllerConfig: {}, wire.ReqCleanBrokerData: {}, wire.ReqRebuildReplica: {}, wire.ReqAppendAudit: {},
	wire.ReqAddController: {}, wire.ReqRemoveController: {}, wire.ReqRecoverControllers: {},
	wire.ReqGetHealth:           {body: plainJSON[health.Controller]()},
	wire.ReqGetNotices:          notices,
	wire.ReqGetControllerConfig: {body: settings},
	wire.ReqControllerStatus:    {body: fastjson[wire.ControllerStatus]()},
	wire.ReqTransferLeader:      {header: header[successor]()},
	wire.ReqBackupControllers:   {body: opaque},
	wire.ReqGetAudit:            {body: fastjson[wire.AuditLog]()},

	wire.ReqWriteRegister: {}, wire.ReqSwapRegister: {},
	wire.ReqReadRegister: {header: header[wire.RegisterResponse](), notFound: wire.CodeRegisterNotExist},
}

// A proxy treats most remoting requests alike. These are the ones that it answers, changes, holds or replays.
var (
	proxyLookups = []int32{wire.ReqGetRoute, wire.ReqGetClusterInfo, wire.ReqGetNotices}
	proxyRelays  = []int32{wire.ReqGetConsumerConnections, wire.ReqGetProducerConnections, wire.ReqSendMessageV2, wire.ReqSendBack, wire.ReqPull,
		wire.ReqHeartbeat, wire.ReqGetConsumerList, wire.ReqQueryConsumerOffset, wire.ReqUpdateConsumerOffset, wire.ReqLockBatch, wire.ReqPop, wire.ReqAck}
)

var callNotFound = map[wire.Method]pb.Code{
	wire.MethodQueryRoute:      pb.Code_TOPIC_NOT_FOUND,
	wire.MethodQueryAssignment: pb.Code_TOPIC_NOT_FOUND,
	wire.MethodReceiveMessage:  pb.Code_MESSAGE_NOT_FOUND,
	wire.MethodAckMessage:      pb.Code_INVALID_RECEIPT_HANDLE,
	wire.MethodChangeInvisible: pb.Code_INVALID_RECEIPT_HANDLE,
}
