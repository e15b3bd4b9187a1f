package proxy

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/storage"
)

func never(*wire.Frame) *wire.Frame { return nil }

func field(f wire.Frame, name string) string {
	value, _ := f.Head.Ext.Get(name)
	return value
}

// fields takes the requests of a code, and lists one field of each.
func (r *callRig) fields(code int32, name string) (values []string) {
	for _, f := range r.asked(code) {
		values = append(values, field(f, name))
	}
	return values
}

// reconnect replaces the client's connection, as a gateway does for each call.
func (r *callRig) reconnect() {
	r.p.SessionDown(r.now, alice, "closed")
	r.p.SessionUp(r.now, alice, node.Peer{Local: r.p.Listeners()[0].Addr})
	r.pass(0)
}

// pass lets time go by, while the servers answer.
func (r *callRig) pass(d time.Duration) {
	for step := 100 * time.Millisecond; d >= 0; d -= step {
		r.wait(min(d, step))
		r.list("n1:1", 0, "a1:1", 1)
		if len(r.queues) > 1 {
			r.addGroup()
		}
		r.run()
	}
}

// pushReceive begins a push consumer's receive, and returns the owner that its pop names.
func (r *callRig) pushReceive() (holder string) {
	push := receiveRequest()
	push.AutoRenew, push.InvisibleDuration, push.AttemptId = true, nil, new(fmt.Sprint("try ", r.id))
	r.begin(wire.MethodReceiveMessage, push)
	heard[pb.ReceiveMessageResponse](r)
	return r.fields(wire.ReqPop, "lsOwner")[0]
}

func (r *callRig) heartbeat(want pb.Code) {
	r.Helper()
	unary[pb.HeartbeatResponse](r, wire.MethodHeartbeat, &pb.HeartbeatRequest{Group: groupG, ClientType: pb.ClientType_PUSH_CONSUMER}, want)
}

func (r *callRig) wantFields(code int32, name string, want ...string) {
	r.Helper()
	if got := r.fields(code, name); !slices.Equal(got, want) {
		r.Errorf("%s: %s is %q, want %q", wire.RequestName(code), name, got, want)
	}
}

func TestAnyProxyRenewsAndReleasesWhatAClientHasGot(t *testing.T) {
	r := newCallRig(t)
	r.pops(record(t, 4, 0, "", []byte("slow")))
	holder := r.pushReceive()
	r.reconnect()
	moves := r.asked(wire.ReqHandOver)
	if len(moves) != 1 || field(moves[0], "lsOwner") != holder || field(moves[0], "lsNextOwner") != "c1" || field(moves[0], "lsPlaces") != "0:4" {
		t.Fatalf("hand-overs of %q: %v", holder, moves)
	}

	r = newCallRig(t)
	r.addGroup()
	r.heartbeat(pb.Code_OK)
	r.wantFields(wire.ReqRenewOwner, "lsOwner", "c1", "c1")
	r.reconnect()
	unary[pb.NotifyClientTerminationResponse](r, wire.MethodTerminate, &pb.NotifyClientTerminationRequest{Group: groupG}, pb.Code_OK)
	r.wantFields(wire.ReqReleaseOwner, "lsOwner", "c1", "c1")
}

func TestHandOverOutlastsAnOutage(t *testing.T) {
	r := newCallRig(t)
	r.pops(record(t, 0, 0, "", []byte("slow")))
	r.refuses(wire.ReqHandOver, wire.CodeServiceNotAvailable, "service not available: no master")
	r.pushReceive()
	r.reconnect()
	r.pass(10 * time.Second)
	r.asked(wire.ReqHandOver)
	delete(r.answers, wire.ReqHandOver)
	r.pass(time.Second)
	r.wantFields(wire.ReqHandOver, "lsNextOwner", "c1")
}

func TestHandOverWaitsUntilTheAnswerHasLeft(t *testing.T) {
	for name, sign := range map[string]func(*callRig){
		"next receive":  func(r *callRig) { r.answers[wire.ReqPop] = never; r.pushReceive() },
		"orderly close": (*callRig).reconnect,
		"a second":      func(r *callRig) { r.pass(time.Second) },
		"stop":          func(r *callRig) { r.p.Stop(r.now); r.pass(0) },
	} {
		t.Run(name, func(t *testing.T) {
			r := newCallRig(t)
			r.pops(record(t, 0, 0, "", []byte("slow")))
			r.pushReceive()
			r.pass(900 * time.Millisecond)
			r.wantFields(wire.ReqHandOver, "lsNextOwner")
			sign(r)
			r.wantFields(wire.ReqHandOver, "lsNextOwner", "c1")
		})
	}
}

func TestRepeatedAttemptHandsNothingOver(t *testing.T) {
	r := newCallRig(t)
	push := receiveRequest()
	push.AutoRenew, push.AttemptId = true, new("try")
	r.pops(record(t, 0, 0, "", []byte("lost")))
	r.begin(wire.MethodReceiveMessage, push)
	r.answers[wire.ReqPop] = never
	r.begin(wire.MethodReceiveMessage, push)
	r.pass(2 * time.Second)
	r.wantFields(wire.ReqHandOver, "lsNextOwner")
}

func TestHandOverOutlastsTheBreakOfAnotherConnection(t *testing.T) {
	r := newCallRig(t)
	r.pops(record(t, 0, 0, "", []byte("slow")))
	r.pushReceive()
	const other = alice + 100
	r.p.SessionUp(r.now, other, node.Peer{Local: r.p.Listeners()[0].Addr})
	r.give(other, (&wire.Call{Method: wire.MethodTelemetry, ClientID: "c1"}).Frame(1, nil))
	r.run()
	r.p.SessionDown(r.now, other, "closed")
	r.pass(2 * time.Second)
	r.wantFields(wire.ReqHandOver, "lsNextOwner", "c1")
}

func TestRenewalEndsWhenAnAnswerMayHaveDiedWithItsConnection(t *testing.T) {
	for name, before := range map[string]func(r *callRig, holder string) (owners []string){
		"not handed over": func(*callRig, string) []string { return nil },
		"handed over": func(r *callRig, holder string) []string {
			r.pass(2 * time.Second)
			return []string{"c1", holder}
		},
		"confirmed": func(r *callRig, _ string) []string {
			r.answers[wire.ReqPop] = never
			r.pushReceive()
			return []string{"c1"}
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newCallRig(t)
			r.begin(wire.MethodTelemetry, &pb.TelemetryCommand{})
			r.pops(record(t, 0, 0, "", []byte("slow")))
			want := before(r, r.pushReceive())
			r.reconnect()
			r.pass(2 * time.Second)
			r.wantFields(wire.ReqHandOver, "lsNextOwner", want...)
		})
	}
}

func TestMessagesThatComeJustBeforeTheDeadlineAreGivenBack(t *testing.T) {
	for wait, late := range map[time.Duration]bool{2400 * time.Millisecond: false, 2600 * time.Millisecond: true} {
		r := newCallRig(t)
		r.head.Timeout = 3 * time.Second
		r.answers[wire.ReqPop] = never
		r.pushReceive()
		r.pass(wait)
		pop := r.pending[len(r.pending)-1]
		r.give(pop.on, *success(&pop.Frame, &wire.PopResponse{InvisibleTime: 30_000, Token: 5}, record(t, 0, 0, "", []byte("late"))))
		r.run()
		r.pass(2 * time.Second)
		released, renewed := len(r.asked(wire.ReqReleaseOwner)), len(r.asked(wire.ReqHandOver))
		if (released == 1) != late || (renewed == 1) == late {
			t.Errorf("after %v: %d releases and %d hand-overs", wait, released, renewed)
		}
	}
}

func TestLostCallOfAPushConsumerIsReportedToAllGroups(t *testing.T) {
	stream := func(kind pb.ClientType) func(*callRig) {
		return func(r *callRig) {
			r.begin(wire.MethodTelemetry, &pb.TelemetryCommand{Command: &pb.TelemetryCommand_Settings{Settings: &pb.Settings{ClientType: &kind,
				PubSub: &pb.Settings_Subscription{Subscription: &pb.Subscription{Group: groupG}}}}})
		}
	}
	for name, c := range map[string]struct {
		open func(*callRig)
		want []string
	}{
		"stream":          {stream(pb.ClientType_PUSH_CONSUMER), []string{"c1", "c1"}},
		"two receives":    {func(r *callRig) { r.pushReceive(); r.pushReceive() }, []string{"c1", "c1"}},
		"simple consumer": {stream(pb.ClientType_SIMPLE_CONSUMER), nil},
		"no open call":    {func(r *callRig) { r.heartbeat(pb.Code_OK) }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			for _, end := range []func(*callRig){(*callRig).reconnect, func(r *callRig) { r.give(alice, r.head.End(r.id)); r.run() }} {
				r := newCallRig(t)
				r.addGroup()
				r.answers[wire.ReqPop] = never
				c.open(r)
				end(r)
				r.wantFields(wire.ReqDoubtAnswers, "lsOwner", c.want...)
			}
		})
	}
}

func TestReceiveGivesBackWhatItCannotHandOut(t *testing.T) {
	for name, end := range map[string]func(*callRig){
		"cancelled":       func(r *callRig) { r.give(alice, r.head.End(r.id)) },
		"connection lost": (*callRig).reconnect,
		"terminated":      func(r *callRig) { r.begin(wire.MethodTerminate, &pb.NotifyClientTerminationRequest{}) },
		"outcome unknown": func(r *callRig) { r.answerLast(wire.ReqPop, wire.CodeSystemError, nil) },
	} {
		r := newCallRig(t)
		r.answers[wire.ReqPop] = never
		holder := r.pushReceive()
		end(r)
		r.run()
		if released := r.fields(wire.ReqReleaseOwner, "lsOwner"); !slices.Equal(released, []string{holder}) {
			t.Errorf("%s: released %q, want %q", name, released, holder)
		}
	}

	r := newCallRig(t)
	r.pops(record(t, 0, 0, "", []byte("unwritten")))
	r.pushReceive()
	r.give(alice, r.head.End(r.id))
	r.run()
	r.wantFields(wire.ReqChangeInvisible, "suspend", "true")
}

func TestClientKeepsItsTunnelBetweenConnections(t *testing.T) {
	r := newCallRig(t)
	r.heartbeat(pb.Code_OK)
	tunnel := r.dialled["a1:1"]
	r.reconnect()
	r.heartbeat(pb.Code_OK)
	r.reconnect()
	if r.dialled["a1:1"] != tunnel || slices.Contains(r.closed, tunnel) {
		t.Error("the broker loses the client between two calls")
	}
	r.pass(41 * time.Second)
	if !slices.Contains(r.closed, tunnel) {
		t.Error("a silent client without a connection stays")
	}
}

func (r *callRig) signAs(user, signature string) {
	r.head.Authorization = "MQv2-HMAC-SHA1 Credential=" + user + ", SignedHeaders=x-mq-date-time, Signature=" + signature
}

// denies lets the brokers refuse the requests that match, and answer the others as before.
func (r *callRig) denies(match func(*wire.Frame) bool, codes ...int32) {
	for _, code := range codes {
		usual := r.answers[code]
		r.answers[code] = func(f *wire.Frame) *wire.Frame {
			switch {
			case match(f):
				return new(wire.NewFailure(&f.Head, wire.CodeNoPermission, acl.DeniedRemark))
			case usual != nil:
				return usual(f)
			}
			return success(f, nil, nil)
		}
	}
}

func TestDenialConcernsOnlyItsTopic(t *testing.T) {
	r := newCallRig(t)
	r.refuses(wire.ReqPop, wire.CodePollingTimeout, "")
	r.pushReceive()
	r.denies(func(f *wire.Frame) bool { return field(*f, "topic") == "T" || bytes.Contains(f.Body, []byte(`"T"`)) },
		wire.ReqPop, wire.ReqHeartbeat, wire.ReqGetGroupSettings)
	r.pushReceive()
	r.heartbeat(pb.Code_OK)
	unary[pb.QueryAssignmentResponse](r, wire.MethodQueryAssignment, &pb.QueryAssignmentRequest{Topic: topicT, Group: groupG}, pb.Code_UNAUTHORIZED)
	r.refuses(wire.ReqHeartbeat, wire.CodeNoPermission, acl.DeniedRemark)
	r.heartbeat(pb.Code_UNAUTHORIZED)
}

func producerSettings() *pb.TelemetryCommand {
	return &pb.TelemetryCommand{Command: &pb.TelemetryCommand_Settings{Settings: &pb.Settings{
		PubSub: &pb.Settings_Publishing{Publishing: &pb.Publishing{Topics: []*pb.Resource{topicT}}}}}}
}

func TestChecksGoOnlyToAStreamWithAcceptedCredentials(t *testing.T) {
	r := newCallRig(t)
	r.denies(func(f *wire.Frame) bool { return field(*f, wire.SignatureField) != "MQv2  ab" }, wire.ReqHeartbeat, wire.ReqGetTopicSettings)
	r.signAs("ann", "ab")
	own := r.begin(wire.MethodTelemetry, producerSettings())
	r.signAs("ann", "ff")
	r.begin(wire.MethodTelemetry, producerSettings())
	delete(r.sent, alice)
	check := wire.NewRequest(wire.ReqCheckTransaction, 1, &wire.CheckTransactionRequest{}, record(t, 7, 0, "UNIQ_KEY\x01m", []byte("b")))
	r.give(r.dialled["a1:1"], check)
	if got := r.sent[alice]; len(got) != 1 || got[0].Head.Opaque != own {
		t.Errorf("the check went to %v", got)
	}
}

func TestSignedReceiveAuthenticatesItsConnectionAtOnce(t *testing.T) {
	r := newCallRig(t)
	r.signAs("ann", "ab")
	r.send(pb.Code_OK, message("m"))
	r.reconnect()
	r.answers[wire.ReqPop] = never
	r.pushReceive()
	if !r.p.Authenticated(alice) {
		t.Error("the host would close the connection during the long poll")
	}
}

func TestFirstSignedLongPollIsVerifiedAndThenWaits(t *testing.T) {
	r, f := newRig(t), longPoll()
	acl.NewSigner("ann", "a secret").Sign(&f)
	r.give(alice, f)
	for _, want := range []int64{0, 15_000} {
		got := r.serve("a1:1", wire.ReqPull, wire.CodePullNotFound, nil)
		if h, err := got.PullRequest(); err != nil || h.SuspendTimeoutMillis != want || !r.p.Authenticated(alice) {
			t.Fatalf("the pull is %+v (%v), want a wait of %d ms", h, err, want)
		}
	}
	r.expect(alice, wire.CodePullNotFound)
}

func TestToolsFindGRPCClients(t *testing.T) {
	r := newCallRig(t)
	r.kind = "NORMAL"
	r.begin(wire.MethodTelemetry, producerSettings())
	r.asked(wire.ReqHeartbeat)
	r.pass(45 * time.Second)
	if beats := r.asked(wire.ReqHeartbeat); len(beats) == 0 || !bytes.Contains(beats[0].Body, []byte(`"groupName":"T"`)) {
		t.Errorf("a producer whose heartbeats go elsewhere is registered by %v", beats)
	}

	r = newCallRig(t)
	r.heartbeat(pb.Code_OK)
	if beat := r.asked(wire.ReqHeartbeat)[0]; !bytes.Contains(beat.Body, []byte(wire.ConsumePassively)) {
		t.Errorf("a push consumer is registered by %s", beat.Body)
	}
	r.addGroup()
	r.answers[wire.ReqGetConsumerConnections] = func(f *wire.Frame) *wire.Frame {
		return success(f, nil, wire.MarshalBody(wire.ConsumerConnection{ConnectionSet: []wire.Connection{{ClientID: "both"}, {ClientID: r.server()}}}))
	}
	r.give(router, wire.NewRequest(wire.ReqGetConsumerConnections, 9, &wire.ConsumerGroupRequest{ConsumerGroup: "G"}, nil))
	r.run()
	var all wire.ConsumerConnection
	if err := wire.UnmarshalBody(r.expect(router, wire.CodeSuccess)[0].Body, &all); err != nil || len(all.ConnectionSet) != 3 {
		t.Errorf("the proxy lists %+v: %v", all, err)
	}
}

func TestReceiptsAndPropertiesAreRocketMQs(t *testing.T) {
	r := newCallRig(t)
	if id := r.send(pb.Code_OK, message("m")).Entries[0].TransactionId; id != "m" {
		t.Errorf("a plain send has the transaction id %q", id)
	}
	id := r.send(pb.Code_OK, message("m", func(m *pb.Message) { m.SystemProperties.MessageType = pb.MessageType_TRANSACTION })).Entries[0].TransactionId
	committed, err := storage.PrepareRecord(nil, &storage.Draft{Topic: "T", SysFlag: storage.FlagCommit, PreparedOffset: 900, Body: []byte("b"),
		Properties: []byte("__transactionId__\x01m\x02TRAN_PREPARED_QUEUE_OFFSET\x017"), MaxRecord: storage.DefaultMaxRecord})
	if err != nil {
		t.Fatal(err)
	}
	r.pops(committed.Bytes)
	r.begin(wire.MethodReceiveMessage, receiveRequest())
	parts, _ := heard[pb.ReceiveMessageResponse](r)
	properties := parts[1].GetMessage().GetUserProperties()
	if len(properties) != 1 || properties["__transactionId__"] != id {
		t.Errorf("the commit of %q has the properties %v", id, properties)
	}
	r.send(pb.Code_OK, message("copy", func(m *pb.Message) { m.UserProperties = properties }))

	for seconds, words := range map[int64]string{9: "the invisibleTime is too small", 12*3600 + 1: "the invisibleTime is too large"} {
		request := receiveRequest()
		request.InvisibleDuration.Seconds = seconds
		if got := unary[pb.ReceiveMessageResponse](r, wire.MethodReceiveMessage, request, pb.Code_ILLEGAL_INVISIBLE_TIME); !bytes.HasPrefix([]byte(got.GetStatus().GetMessage()), []byte(words)) {
			t.Errorf("%d s: %v", seconds, got)
		}
	}
}

func TestReceiveWithoutAPollTimeTakesThatOfTheSettings(t *testing.T) {
	r, request := newCallRig(t), receiveRequest()
	r.refuses(wire.ReqPop, wire.CodePollingTimeout, "")
	r.head.Timeout, request.LongPollingTimeout = 20*time.Second, nil
	r.begin(wire.MethodReceiveMessage, request)
	r.begin(wire.MethodTelemetry, &pb.TelemetryCommand{Command: &pb.TelemetryCommand_Settings{Settings: &pb.Settings{ClientType: pb.ClientType_SIMPLE_CONSUMER.Enum(),
		PubSub: &pb.Settings_Subscription{Subscription: &pb.Subscription{Group: groupG, LongPollingTimeout: durationpb.New(10 * time.Second)}}}}})
	r.begin(wire.MethodReceiveMessage, request)
	r.wantFields(wire.ReqPop, "pollTime", "17000", "10000")
}
