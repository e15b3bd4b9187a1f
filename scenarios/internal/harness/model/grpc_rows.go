package model

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"lockstep/node/wire"
	"lockstep/storage"
)

// callRows has a function for each row of the proxy's table of gRPC methods.
var callRows = map[wire.Method]func(*Exchange){
	wire.MethodQueryRoute:      unary(allowsQueryRoute),
	wire.MethodQueryAssignment: unary(allowsQueryAssignment),
	wire.MethodHeartbeat:       unary(allowsCallHeartbeat),
	wire.MethodTerminate:       unary(allowsTermination),
	wire.MethodTelemetry:       streamed(allowsTelemetry),
	wire.MethodSendMessage:     unary(allowsCallSend),
	wire.MethodEndTransaction:  unary(allowsCallEndTransaction),
	wire.MethodRecallMessage:   unary(allowsCallRecall),
	wire.MethodReceiveMessage:  streamed(allowsReceive),
	wire.MethodAckMessage:      unary(allowsCallAck),
	wire.MethodChangeInvisible: unary(allowsCallChange),
	wire.MethodDeadLetter:      unary(allowsCallDeadLetter),
	wire.MethodSyncLite: unary(func(x *Exchange, _ *pb.SyncLiteSubscriptionRequest, got *pb.SyncLiteSubscriptionResponse) {
		x.ok(got.GetStatus(), grounds{refusal: pb.Code_NOT_IMPLEMENTED})
	}),
}

func allowsCall(x *Exchange) {
	if allows := callRows[x.Request.Call().Method]; allows != nil {
		allows(x)
		x.proxy.lastEnded[x.Request.Call().Method] = x.Answered
		x.noteGoodbye()
	} else {
		Is(x, "gRPC's status", wire.CallStatus(x.Answer.Head.Code), wire.CallNotServed)
	}
}

type protoMessage[M any] interface {
	*M
	proto.Message
}

// streamed decodes a call's request and the messages of one of its answers.
func streamed[Q, A any, PQ protoMessage[Q], PA protoMessage[A]](allows func(x *Exchange, request PQ, got []PA)) func(*Exchange) {
	return func(x *Exchange) {
		request := PQ(new(Q))
		if x.SkipIf(proto.Unmarshal(x.Request.Body, request) != nil) {
			return
		}
		var got []PA
		for rest := x.Answer.Body; len(rest) > 0; {
			text, next, err := wire.NextCallMessage(rest)
			got, rest = append(got, new(A)), next
			if err != nil || proto.Unmarshal(text, got[len(got)-1]) != nil {
				x.Wrong("a message of %s does not decode", x.Request.Call().Method)
				return
			}
		}
		allows(x, request, got)
		if x.problem != "" {
			x.problem = fmt.Sprintf("to %s, %s", spell(request), x.problem)
		}
	}
}

func unary[Q, A any, PQ protoMessage[Q], PA protoMessage[A]](allows func(x *Exchange, request PQ, got PA)) func(*Exchange) {
	return streamed(func(x *Exchange, request PQ, got []PA) {
		if len(got) != 1 || wire.CallStatus(x.Answer.Head.Code) != wire.CallOK {
			x.Wrong("allowed is one message in a call that succeeds")
			return
		}
		allows(x, request, got[0])
	})
}

// spell prints a message alike in every build.
func spell(m proto.Message) string {
	const longest = 700
	return "{" + printable(strings.Join(strings.Fields(prototext.Format(m)), " "), longest) + "}"
}

// equals demands a whole message.
func (x *Exchange) equals(got, want proto.Message) {
	if !proto.Equal(got, want) {
		x.Wrong("allowed is the same%s", difference([]byte(spellAll(got)), []byte(spellAll(want))))
	}
}

func spellAll(m proto.Message) string { return strings.Join(strings.Fields(prototext.Format(m)), " ") }

// grounds are what a call's status may rest on.
type grounds struct {
	// If refusal or badArgument is set, the call must be refused with one of them.
	refusal, badArgument pb.Code
	// mistaken allows any refusal that blames the client. The workload "sdk" knows which.
	mistaken bool
	// errands are the requests that carry out the call. Unless optional is set, one of them must have succeeded.
	errands  []*errand
	optional bool
}

// ok judges a status, and reports whether it is a success.
func (x *Exchange) ok(status *pb.Status, g grounds) bool {
	code := status.GetCode()
	if code == pb.Code_OK {
		if g.refusal+g.badArgument != 0 || !g.optional && !slices.ContainsFunc(g.errands, (*errand).succeeded) {
			x.Wrong("no broker has carried that out, so it must be refused")
		}
		return x.problem == ""
	}
	translates := func(e *errand) bool { return slices.Contains(statusesOf(e.answer), code) }
	prepares := func(e *errand) bool { // it gets the route, the settings, a verdict on the credentials, or a start
		return e.answered >= x.Asked && translates(e) && (code == pb.Code_UNAUTHORIZED || slices.Contains(preparations, e.request.Head.Code))
	}
	blamesClient := code >= pb.Code_BAD_REQUEST && code < pb.Code_INTERNAL_ERROR || code == pb.Code_NOT_IMPLEMENTED
	unknownOutcome := code == pb.Code_INTERNAL_SERVER_ERROR && x.Answered > x.Asked
	unavailable := code == pb.Code_HA_NOT_AVAILABLE || code == pb.Code_TOO_MANY_REQUESTS || unknownOutcome
	justServed := len(g.errands) == 1 && g.errands[0].succeeded() && g.errands[0].answered == x.Answered && !x.hasTwin() && x.Calm(x.name, x.Asked)
	switch {
	case code != 0 && (code == g.refusal || code == g.badArgument), g.mistaken && g.refusal == 0 && blamesClient, unavailable && x.outage() && !justServed:
	case slices.ContainsFunc(g.errands, translates), slices.ContainsFunc(x.proxy.errands, prepares):
	default:
		x.Wrong("nothing explains the status %v: %s", code, status.GetMessage())
	}
	return false
}

// hasTwin reports another open call of the same method, whose errands may look alike.
func (x *Exchange) hasTwin() bool {
	return x.proxy.lastEnded[x.Request.Call().Method] == x.Answered || slices.ContainsFunc(x.open, func(other *Exchange) bool {
		return other != x && isCall(other) && !other.streams && other.Request.Call().Method == x.Request.Call().Method
	})
}

// badIf is a grounds.badArgument.
func badIf(bad bool, code pb.Code) pb.Code {
	if bad {
		return code
	}
	return 0
}

var preparations = []int32{wire.ReqGetRoute, wire.ReqGetTopicSettings, wire.ReqGetGroupSettings, wire.ReqNotification, wire.ReqHeartbeat}

// statusesOf lists what a server's refusal may become.
func statusesOf(f *wire.Frame) []pb.Code {
	if full, _ := f.Head.Ext.Get("pollingFull"); full == "true" {
		return []pb.Code{pb.Code_TOO_MANY_REQUESTS}
	}
	codes, known := map[int32][]pb.Code{
		wire.CodeSuccess:                 nil,
		wire.CodeSystemError:             {pb.Code_INTERNAL_SERVER_ERROR, pb.Code_HA_NOT_AVAILABLE},
		wire.CodeSystemBusy:              {pb.Code_TOO_MANY_REQUESTS},
		wire.CodePollingFull:             {pb.Code_TOO_MANY_REQUESTS},
		wire.CodeRequestCodeNotSupported: {pb.Code_NOT_IMPLEMENTED},
		wire.CodeFlushDiskTimeout:        {pb.Code_MASTER_PERSISTENCE_TIMEOUT},
		wire.CodeSlaveNotAvailable:       {pb.Code_HA_NOT_AVAILABLE},
		wire.CodeFlushSlaveTimeout:       {pb.Code_SLAVE_PERSISTENCE_TIMEOUT},
		wire.CodeMessageIllegal:          {pb.Code_BAD_REQUEST, pb.Code_MESSAGE_BODY_TOO_LARGE},
		wire.CodeServiceNotAvailable:     {pb.Code_HA_NOT_AVAILABLE, pb.Code_TOO_MANY_REQUESTS},
		wire.CodeNoPermission:            {pb.Code_FORBIDDEN, pb.Code_UNAUTHORIZED},
		wire.CodeTopicNotExist:           {pb.Code_TOPIC_NOT_FOUND},
		wire.CodeSubscriptionParseFailed: {pb.Code_ILLEGAL_FILTER_EXPRESSION},
		wire.CodeGroupNotExist:           {pb.Code_CONSUMER_GROUP_NOT_FOUND},
		wire.CodeInvalidParameter:        {pb.Code_BAD_REQUEST},
		wire.CodeIllegalOperation:        {pb.Code_BAD_REQUEST},
		wire.CodeNoMessage:               {pb.Code_INVALID_RECEIPT_HANDLE},
		wire.CodePollingTimeout:          {pb.Code_MESSAGE_NOT_FOUND},
	}[wire.SendCode(f.Head.Code, f.Head.Remark)]
	if !known {
		return []pb.Code{pb.Code_INTERNAL_SERVER_ERROR}
	}
	return codes
}

// illegalName returns the refusal of a topic or a group that gRPC clients cannot use, or 0. Either may be nil.
func illegalName(topic, group *string) pb.Code {
	switch {
	case topic != nil && (!storage.SafeTopic(*topic) || isInternal(*topic) || slices.Contains(systemTopics, *topic)):
		return pb.Code_ILLEGAL_TOPIC
	case group != nil && (!storage.SafeTopic(*group) || strings.HasPrefix(*group, "CID_RMQ_SYS_")):
		return pb.Code_ILLEGAL_CONSUMER_GROUP
	}
	return 0
}

var systemTopics = []string{"TBW102", "SCHEDULE_TOPIC_XXXX", "SELF_TEST_TOPIC", "OFFSET_MOVED_EVENT"}

func nameOf(r *pb.Resource) *string { return new(r.GetName()) }

func about(key, value string) func(*errand) bool {
	return func(e *errand) bool { return e.field(key) == value }
}

// typesOf lists what a topic of each type that the proxy has heard of takes.
func (ps *proxyState) typesOf(topic string) (all [][]pb.MessageType) {
	for _, kind := range ps.kinds[topic] {
		types := []pb.MessageType{cmp.Or(pb.MessageType(pb.MessageType_value[kind]), pb.MessageType_NORMAL)}
		if kind == wire.TypeMixed || !ps.o.TopicMessageTypeCheck {
			types = []pb.MessageType{pb.MessageType_NORMAL, pb.MessageType_FIFO, pb.MessageType_DELAY, pb.MessageType_TRANSACTION}
		}
		all = append(all, types)
	}
	return all
}

func queuesOf(q wire.QueueData) (readable, writable int32) {
	if q.Perm&wire.PermRead != 0 {
		readable = q.ReadQueueNums
	}
	if q.Perm&wire.PermWrite != 0 {
		writable = q.WriteQueueNums
	}
	return readable, writable
}

// listsQueues demands the queues of each broker group by one of its routes. ids gives the range that a route stands for.
// The groups of a route that was read for this call must be there, and as that route has them.
func (x *Exchange) listsQueues(topic *pb.Resource, asked *pb.Endpoints, got []*pb.MessageQueue, fresh []*errand, ids func(readable, writable int32) (first, end int32)) {
	if o := x.proxy.o; len(asked.GetAddresses()) == 0 {
		asked = &pb.Endpoints{Scheme: pb.AddressScheme_DOMAIN_NAME, Addresses: []*pb.Address{{Host: o.Host, Port: int32(o.ListenPort)}}}
		if ip, err := netip.ParseAddr(o.Host); err == nil {
			asked.Scheme = map[bool]pb.AddressScheme{true: pb.AddressScheme_IPv4, false: pb.AddressScheme_IPv6}[ip.Is4()]
		}
	}
	byGroup := map[string][]*pb.MessageQueue{}
	for _, q := range got {
		byGroup[q.GetBroker().GetName()] = append(byGroup[q.GetBroker().GetName()], q)
		OneOf(x, "the list of message types", q.GetAcceptMessageTypes(), x.proxy.typesOf(topic.GetName())...)
	}
	if len(got) == 0 {
		x.Wrong("it lists no queue")
	}
	routes := x.proxy.routes[topic.GetName()]
	if len(fresh) == 1 {
		for _, q := range fresh[0].queues() {
			byGroup[q.BrokerName] = append(byGroup[q.BrokerName], nil...)
			routes = append(slices.DeleteFunc(slices.Clone(routes), func(old wire.QueueData) bool { return old.BrokerName == q.BrokerName }), q)
		}
	}
	for _, group := range sortedKeys(byGroup) {
		listed := byGroup[group]
		if !slices.ContainsFunc(routes, func(q wire.QueueData) bool {
			readable, writable := queuesOf(q)
			first, end := ids(readable, writable)
			for i, queue := range listed {
				id := first + int32(i)
				if !proto.Equal(queue, &pb.MessageQueue{Topic: topic, Id: id, Permission: permissionOf(max(id, 0) < readable, max(id, 0) < writable),
					Broker: &pb.Broker{Name: group, Endpoints: asked}, AcceptMessageTypes: queue.GetAcceptMessageTypes()}) {
					return false
				}
			}
			return q.BrokerName == group && len(listed) == int(end-first)
		}) {
			x.Wrong("the queues of %s fit none of the routes %+v: %s", group, routes, spell(&pb.QueryRouteResponse{MessageQueues: listed}))
		}
	}
}

func permissionOf(read, write bool) pb.Permission {
	return map[[2]bool]pb.Permission{
		{false, false}: pb.Permission_NONE, {true, false}: pb.Permission_READ, {false, true}: pb.Permission_WRITE, {true, true}: pb.Permission_READ_WRITE,
	}[[2]bool{read, write}]
}

func (x *Exchange) lookups(topic string) []*errand {
	return x.errandsOf(wire.ReqGetRoute, func(e *errand) bool { return e.field("topic") == topic && e.field(wire.AwayField) != "" })
}

func allowsQueryRoute(x *Exchange, r *pb.QueryRouteRequest, got *pb.QueryRouteResponse) {
	g := grounds{refusal: illegalName(nameOf(r.GetTopic()), nil), errands: x.errandsOf(wire.ReqGetTopicSettings, about("topic", r.GetTopic().GetName())), optional: true}
	if x.ok(got.GetStatus(), g) {
		x.listsQueues(r.GetTopic(), r.GetEndpoints(), got.GetMessageQueues(), x.lookups(r.GetTopic().GetName()), func(readable, writable int32) (int32, int32) {
			return 0, max(readable, writable, 1)
		})
	}
}

// groupSettings lists those that brokers have given during the exchange.
func (x *Exchange) groupSettings(group string) (errands []*errand, all []wire.SubscriptionGroupConfig) {
	errands = x.errandsOf(wire.ReqGetGroupSettings, about("consumerGroup", group))
	for _, e := range errands {
		if config := wire.NewSubscriptionGroup(""); e.succeeded() && wire.UnmarshalBody(e.answer.Body, &config) == nil {
			all = append(all, config)
		}
	}
	return errands, all
}

// allowsQueryAssignment gives an orderly group each readable queue, and any other one entry for all queues of a broker group.
func allowsQueryAssignment(x *Exchange, r *pb.QueryAssignmentRequest, got *pb.QueryAssignmentResponse) {
	errands, settings := x.groupSettings(r.GetGroup().GetName())
	unreadable := slices.ContainsFunc(x.proxy.routes[r.GetTopic().GetName()], func(q wire.QueueData) bool { return q.Perm&wire.PermRead == 0 || q.ReadQueueNums == 0 })
	if !x.ok(got.GetStatus(), grounds{refusal: illegalName(nameOf(r.GetTopic()), nameOf(r.GetGroup())), errands: errands, mistaken: unreadable}) {
		return
	}
	var queues []*pb.MessageQueue
	for _, a := range got.GetAssignments() {
		queues = append(queues, a.GetMessageQueue())
	}
	orderly := Holds(settings, func(c wire.SubscriptionGroupConfig) bool { return c.ConsumeMessageOrderly })
	x.SkipIf(orderly.Ever != orderly.Always)
	x.listsQueues(r.GetTopic(), r.GetEndpoints(), queues, nil, func(readable, _ int32) (int32, int32) {
		if orderly.Ever {
			return 0, readable
		}
		return wire.AllQueues, 0
	})
}

// allowsCallHeartbeat lets no broker's failure through, because a client would avoid this proxy.
func allowsCallHeartbeat(x *Exchange, r *pb.HeartbeatRequest, got *pb.HeartbeatResponse) {
	g := grounds{optional: true}
	// A heartbeat that waits in vain for a broker's verdict on its sender succeeds, and nobody has read it.
	unread := x.Answered > x.Asked && got.GetStatus().GetCode() == pb.Code_OK
	if r.GetGroup().GetName() != "" && r.GetClientType() != pb.ClientType_PRODUCER && !unread {
		g.refusal = illegalName(nil, nameOf(r.GetGroup()))
	}
	if code := got.GetStatus().GetCode(); !x.ok(got.GetStatus(), g) && code >= pb.Code_INTERNAL_ERROR {
		x.Wrong("a heartbeat must not fail with %v", code)
	}
}

func allowsTermination(x *Exchange, r *pb.NotifyClientTerminationRequest, got *pb.NotifyClientTerminationResponse) {
	g := grounds{errands: x.errandsOf(wire.ReqReleaseOwner, about("lsOwner", x.Request.Call().ClientID)), optional: r.GetGroup().GetName() == "" || x.outage()}
	if r.GetGroup().GetName() != "" {
		g.refusal = illegalName(nil, nameOf(r.GetGroup()))
	}
	x.ok(got.GetStatus(), g)
}

func allowsTelemetry(x *Exchange, r *pb.TelemetryCommand, got []*pb.TelemetryCommand) {
	settings := r.GetSettings()
	g, config := grounds{optional: true}, []wire.SubscriptionGroupConfig(nil)
	for _, topic := range settings.GetPublishing().GetTopics() {
		g.refusal = cmp.Or(g.refusal, illegalName(nameOf(topic), nil))
	}
	switch group := settings.GetSubscription().GetGroup(); {
	case settings.GetSubscription() != nil:
		g = grounds{refusal: illegalName(nil, nameOf(group))}
		g.errands, config = x.groupSettings(group.GetName())
	case settings.GetPublishing() == nil:
		g.refusal = pb.Code_UNRECOGNIZED_CLIENT_TYPE
	}
	if len(got) == 0 && wire.CallStatus(x.Answer.Head.Code) == wire.CallOpen {
		x.Wrong("it has no message")
	}
	for _, command := range got {
		switch check := command.GetRecoverOrphanedTransactionCommand(); {
		case check != nil:
			Is(x, "the status", command.GetStatus().GetCode(), pb.Code_OK)
			x.allowsCheck(check)
		case x.ok(command.GetStatus(), g):
			x.allowsSettings(settings, command.GetSettings(), config)
		}
	}
}

// allowsSettings demands the client's own settings, completed with the proxy's limits or the group's policy.
func (x *Exchange) allowsSettings(asked, got *pb.Settings, groups []wire.SubscriptionGroupConfig) {
	want := proto.CloneOf(asked)
	want.Metric = &pb.Metric{}
	if p, o := want.GetPublishing(), x.proxy.o; p != nil {
		p.MaxBodySize, p.ValidateMessageType = int32(min(cmp.Or(max(o.MaxMessageSize, 0), wire.MaxBodyBytes), wire.MaxBodyBytes)), o.TopicMessageTypeCheck
		want.BackoffPolicy = exponentialPolicy(3, wire.ExponentialRetryPolicy{Initial: 10, Max: 1000, Multiplier: 2})
	}
	for _, group := range groups {
		s := want.GetSubscription()
		s.Fifo, s.ReceiveBatchSize, s.LongPollingTimeout = new(group.ConsumeMessageOrderly), new(int32(wire.MaxPopMessages)), durationpb.New(longestPoll)
		want.BackoffPolicy = retryPolicy(&group, wire.SDKOf(asked.GetUserAgent().GetLanguage().String(), asked.GetUserAgent().GetVersion()), got.GetBackoffPolicy())
		if proto.Equal(got, want) {
			return
		}
	}
	x.equals(got, want)
}

// retryPolicy takes the pauses from the answer if the SDK needs them in the other form.
func retryPolicy(group *wire.SubscriptionGroupConfig, sdk wire.SDK, got *pb.RetryPolicy) *pb.RetryPolicy {
	want := &pb.RetryPolicy{MaxAttempts: group.RetryMaxTimes + 1}
	switch list, growth := group.GroupRetryPolicy.Backoff(); {
	case list != nil && sdk.IgnoresCustomizedRetries, sdk.TakesSecondsForMillis:
		want.Strategy = &pb.RetryPolicy_ExponentialBackoff{ExponentialBackoff: got.GetExponentialBackoff()}
	case growth != nil && sdk.IgnoresExponentialRetries:
		want.Strategy = &pb.RetryPolicy_CustomizedBackoff{CustomizedBackoff: got.GetCustomizedBackoff()}
	case growth != nil:
		return exponentialPolicy(want.MaxAttempts, *growth)
	default:
		pauses := &pb.CustomizedBackoff{}
		for _, pause := range list.Next {
			pauses.Next = append(pauses.Next, millis(pause))
		}
		want.Strategy = &pb.RetryPolicy_CustomizedBackoff{CustomizedBackoff: pauses}
	}
	return want
}

func exponentialPolicy(attempts int32, p wire.ExponentialRetryPolicy) *pb.RetryPolicy {
	return &pb.RetryPolicy{MaxAttempts: attempts, Strategy: &pb.RetryPolicy_ExponentialBackoff{
		ExponentialBackoff: &pb.ExponentialBackoff{Initial: millis(p.Initial), Max: millis(p.Max), Multiplier: float32(p.Multiplier)}}}
}

func millis(n int64) *durationpb.Duration { return durationpb.New(time.Duration(n) * time.Millisecond) }
