package workload

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"lockstep/internal/prng"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/scenarios/internal/harness/setup"
)

const (
	sdkTopic  = "DrillSDK"
	sdkGroup  = "drill-sdk"
	sdkQueues = 2
	// briefCheckInterval lets a session wait for the check of its transaction.
	briefCheckInterval = time.Second
)

// A RocketMQ 5 client goes through a whole session at a proxy: it signs in, reads its route, settings and assignment,
// sends each type of message, makes mistakes, receives, and says goodbye. Each message must arrive as it was sent.
var _ = register(withDialogue(Workload{Name: "sdk",
	SetUp: func(_ *prng.Source, s *setup.Setup) bool {
		if s.Proxies > 0 && !slices.Contains(s.Workloads, LateCommitWorkload) {
			s.SetKey("transactionCheckInterval", strconv.FormatInt(briefCheckInterval.Milliseconds(), 10))
		}
		return s.Proxies > 0
	},
	Needs: func(v *setup.View) setup.Setting { return cmp.Or(noTimers(v), noRecalls(v), noTransactions(v)) },
}, func(c *Client) func(string) dialogue {
	l := &sdkLoad{Client: c, sent: map[string]string{}, cancelled: map[string]bool{}}
	return l.draw
}))

type sdkLoad struct {
	*Client
	sessions  int
	last      *GRPCClient
	sent      map[string]string // each message as spellMessage has it, by id
	cancelled map[string]bool   // messages that were recalled or rolled back
	unended   int64             // delayed and half messages that may still be pending
}

// sdkSession is one client's life at one proxy.
type sdkSession struct {
	*sdkLoad
	via    *GRPCClient
	group  wire.SubscriptionGroupConfig
	simple bool
}

var sdkTopicName, sdkGroupName = &pb.Resource{Name: sdkTopic}, &pb.Resource{Name: sdkGroup}

func (l *sdkLoad) draw(master string) dialogue {
	if l.Setup.Proxies == 0 {
		return dialogue{}
	}
	if l.last != nil {
		l.post.HangUp(l.last.Endpoint()) // with its telemetry streams
	}
	l.sessions++
	proxy := l.Rnd.Intn(l.Setup.Proxies)
	s := &sdkSession{sdkLoad: l, group: wire.NewSubscriptionGroup(sdkGroup), simple: l.Rnd.Chance(1, 2)}
	s.via = &GRPCClient{Client: l.Client, id: "sdk-" + strconv.Itoa(l.sessions), proxy: proxy}
	l.last = s.via
	if l.Rnd.Chance(2, 3) {
		s.via.date = fmt.Sprintf("20260101T%06dZ", l.sessions)
		s.via.authorization = acl.NewSigner(setup.Root, setup.Root).Authorization(s.via.date)
	}
	drawRetryPolicy(l.Client, &s.group)
	operator, topic := brokerParty(l.Client, master), topicUpdate(sdkTopic, sdkQueues)
	topic.Head.Ext.Set("attributes", "+message.type=MIXED")
	return dialogue{[]string{master, setup.ProxyNode(proxy)}, slices.Concat(
		[]exchange{operator.does("a topic", topic), operator.does("a group", groupUpdate(s.group))},
		[]exchange{s.route(), registering(s.producerSettings()), s.consumerSettings(), s.assignment(), s.heartbeat()},
		some(l.Client, 5, s.mistakes()...),
		s.sendPending(), []exchange{s.sendGroup()},
		s.consume(),
		[]exchange{s.listed(), calls(s, "a goodbye", wire.MethodTerminate, fixed(&pb.NotifyClientTerminationRequest{Group: sdkGroupName}), anyAnswer[*pb.NotifyClientTerminationResponse])},
	)}
}

// answerType is a message of an answer.
type answerType[M any] interface {
	messageType[M]
	GetStatus() *pb.Status
}

func fixed(m proto.Message) func() proto.Message { return func() proto.Message { return m } }

func anyAnswer[P proto.Message]([]P) outcome { return outcome{} }

// calls is the exchange of a call that must succeed. judge gets the messages of its first answer.
func calls[M any, P answerType[M]](s *sdkSession, about string, method wire.Method, request func() proto.Message, judge func([]P) outcome) exchange {
	return callsFor(s, about, method, request, pb.Code_OK, judge)
}

// callsFor demands a status. Any other but OK counts as a refusal.
func callsFor[M any, P answerType[M]](s *sdkSession, about string, method wire.Method, request func() proto.Message, want pb.Code, judge func([]P) outcome) exchange {
	return exchange{about, func(done func(outcome)) {
		open := true
		s.via.begin(method, request(), answerTimeout, func(f *wire.Frame) {
			if !open { // a stream goes on
				return
			}
			open = false
			got := messagesIn[M, P](s.via, f)
			switch status := append(got, nil)[0].GetStatus(); status.GetCode() {
			case want:
				done(judge(got))
			case pb.Code_OK:
				done(outcome{problem: "it succeeds"})
			default:
				done(notYet(fmt.Sprintf("it gets %v: %s%s", status.GetCode(), status.GetMessage(), f.Head.Remark)))
			}
		})
	}}
}

func (s *sdkSession) route() exchange {
	request, host := &pb.QueryRouteRequest{Topic: sdkTopicName}, setup.ProxyNode(s.via.proxy)
	if s.Rnd.Chance(1, 2) {
		host = strings.Repeat("balancer.", setup.Pick(s.Rnd, 1, 1000)) // a proxy paces a long answer
		request.Endpoints = &pb.Endpoints{Scheme: pb.AddressScheme_DOMAIN_NAME, Addresses: []*pb.Address{{Host: host, Port: 8081}}}
	}
	return calls(s, "the route", wire.MethodQueryRoute, fixed(request), func(got []*pb.QueryRouteResponse) outcome {
		return differs(spellQueues(got[0].GetMessageQueues()...), fmt.Sprintf("%[1]s 0 at %[2]s; %[1]s 1 at %[2]s; ", setup.GroupName(0), host))
	})
}

func spellQueues(queues ...*pb.MessageQueue) (text string) {
	for _, q := range queues {
		for _, a := range q.GetBroker().GetEndpoints().GetAddresses() {
			text += fmt.Sprintf("%s %d at %s; ", q.GetBroker().GetName(), q.GetId(), a.GetHost())
		}
	}
	return text
}

func settingsCommand(settings *pb.Settings) func() proto.Message {
	return fixed(&pb.TelemetryCommand{Command: &pb.TelemetryCommand_Settings{Settings: settings}})
}

func (s *sdkSession) producerSettings() exchange {
	settings := &pb.Settings{PubSub: &pb.Settings_Publishing{Publishing: &pb.Publishing{Topics: []*pb.Resource{sdkTopicName}}}}
	return calls(s, "a producer's settings", wire.MethodTelemetry, settingsCommand(settings), func(got []*pb.TelemetryCommand) outcome {
		return differs(got[0].GetSettings().GetPublishing().GetMaxBodySize() > 0, true)
	})
}

func (s *sdkSession) consumerSettings() exchange {
	kind := pb.ClientType_PUSH_CONSUMER
	if s.simple {
		kind = pb.ClientType_SIMPLE_CONSUMER
	}
	subscription := &pb.Subscription{Group: sdkGroupName, LongPollingTimeout: durationpb.New(time.Second),
		Subscriptions: []*pb.SubscriptionEntry{{Topic: sdkTopicName, Expression: &pb.FilterExpression{Type: pb.FilterType_TAG, Expression: "*"}}}}
	settings := &pb.Settings{ClientType: &kind, PubSub: &pb.Settings_Subscription{Subscription: subscription}}
	return calls(s, "a consumer's settings", wire.MethodTelemetry, settingsCommand(settings), func(got []*pb.TelemetryCommand) outcome {
		policy := got[0].GetSettings().GetBackoffPolicy()
		return cmp.Or(differs(policy.GetMaxAttempts(), s.group.RetryMaxTimes+1),
			differs(policy.GetExponentialBackoff() != nil, s.group.GroupRetryPolicy.Exponential != nil))
	})
}

func (s *sdkSession) assignment() exchange {
	request := &pb.QueryAssignmentRequest{Topic: sdkTopicName, Group: sdkGroupName}
	return calls(s, "the assignment", wire.MethodQueryAssignment, fixed(request), func(got []*pb.QueryAssignmentResponse) outcome {
		text := ""
		for _, a := range got[0].GetAssignments() {
			text += spellQueues(a.GetMessageQueue())
		}
		return differs(text, fmt.Sprintf("%s -1 at %s; ", setup.GroupName(0), s.Setup.RouteHost(setup.ProxyNode(s.via.proxy))))
	})
}

func (s *sdkSession) heartbeat() exchange {
	return calls(s, "a heartbeat", wire.MethodHeartbeat, fixed(&pb.HeartbeatRequest{Group: sdkGroupName}), anyAnswer[*pb.HeartbeatResponse])
}

// listed is a tool that asks the proxy for the group's members. A heartbeat is answered before the brokers have it.
func (s *sdkSession) listed() exchange {
	tool := party{s.Client, setup.Addr(setup.ProxyNode(s.via.proxy), setup.ProxyPort)}
	return tool.gets("the group's members", request(wire.ReqGetConsumerConnections, nil, "consumerGroup", sdkGroup), func(f *wire.Frame) outcome {
		var members wire.ConsumerConnection
		err := wire.UnmarshalBody(f.Body, &members)
		if err != nil || !slices.ContainsFunc(members.ConnectionSet, func(c wire.Connection) bool { return c.ClientID == s.via.id+"@"+sdkGroup }) {
			return notYet("they lack " + s.via.id)
		}
		return outcome{}
	})
}

// drawRetryPolicy gives a group one of the two kinds of policy.
func drawRetryPolicy(c *Client, g *wire.SubscriptionGroupConfig) {
	first := c.Rnd.Between(1000, 3000)
	g.RetryMaxTimes = int32(c.Rnd.Between(8, 20))
	g.GroupRetryPolicy = setup.Pick(c.Rnd,
		wire.GroupRetryPolicy{Type: "CUSTOMIZED", Customized: &wire.CustomizedRetryPolicy{Next: []int64{first, 2 * first}}},
		wire.GroupRetryPolicy{Type: "EXPONENTIAL", Exponential: &wire.ExponentialRetryPolicy{Initial: first, Max: 4 * first, Multiplier: 2}})
}
