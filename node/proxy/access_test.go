package proxy

import (
	"bytes"
	"compress/zlib"
	"strings"
	"testing"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/storage"
)

// signWith gives the next calls a token of the user app.
func (r *callRig) signWith(date, signature string) {
	r.head.Authorization, r.head.DateTime = "MQv2-HMAC-SHA1 Credential=app, Signature="+signature, date
}

// checkTokens makes the servers at some addresses deny every token but those with the signature "right".
func (r *callRig) checkTokens(at ...string) {
	r.answers[wire.ReqUnregisterClient] = func(f *wire.Frame) *wire.Frame {
		signature, _ := f.Head.Ext.Get(wire.SignatureField)
		if strings.Contains(strings.Join(at, " "), r.server()) && !strings.HasSuffix(signature, " right") {
			return new(wire.NewFailure(&f.Head, wire.CodeNoPermission, acl.DeniedRemark+": wrong"))
		}
		return success(f, nil, nil)
	}
}

// holdReceive opens a receive that the broker keeps waiting.
func (r *callRig) holdReceive() {
	r.answers[wire.ReqPop] = func(*wire.Frame) *wire.Frame { return nil }
	r.begin(wire.MethodReceiveMessage, receiveRequest())
	if len(r.asked(wire.ReqPop)) != 1 || len(r.sent[alice]) > 0 {
		r.Fatalf("the receive does not wait: %+v", r.sent[alice])
	}
}

func (r *callRig) terminate(want pb.Code) {
	r.Helper()
	unary[pb.NotifyClientTerminationResponse](r, wire.MethodTerminate, &pb.NotifyClientTerminationRequest{}, want)
}

func TestWrongSecretEndsNoSession(t *testing.T) {
	r := newCallRig(t)
	r.checkTokens("a1:1")
	r.signWith("1", "right")
	r.holdReceive()
	r.signWith("1", "wrong")
	r.terminate(pb.Code_UNAUTHORIZED) // and no answer to the receive
	r.head.Authorization = ""
	r.terminate(pb.Code_UNAUTHORIZED)
}

func TestGroupWithoutAuthenticationVouchesForNobody(t *testing.T) {
	r := newCallRig(t)
	r.version++
	view := wire.NewResponse(&wire.Head{}, 0, nil, wire.MarshalBody(wire.ClusterWatch{BrokerAddrTable: map[string]wire.BrokerData{
		"a": {BrokerAddrs: map[int64]string{0: "a1:1"}}, "open": {BrokerAddrs: map[int64]string{0: "o1:1"}}}}))
	view.Head.Ext.Set(wire.WatchField, "99")
	r.give(r.dialled["n1:1"], view)
	r.checkTokens("a1:1")
	r.signWith("1", "right")
	r.holdReceive()
	r.signWith("1", "wrong")
	r.terminate(pb.Code_OK) // of a client without a user; the receive gets no answer
}

func TestOneQuestionForEachToken(t *testing.T) {
	r := newCallRig(t)
	r.checkTokens("a1:1")
	for _, date := range []string{"1", "1", "2", "1"} {
		r.signWith(date, "right")
		r.send(pb.Code_OK, message("m"))
	}
	if n := len(r.asked(wire.ReqUnregisterClient)); n != 2 {
		t.Errorf("%d questions about two tokens", n)
	}
}

func TestNewTokenWaitsThroughAFailover(t *testing.T) {
	r := newCallRig(t)
	watch := r.dialled["n1:1"]
	r.checkTokens("a1:1", "a2:1")
	r.signWith("1", "right")
	r.send(pb.Code_OK, message("before"))
	r.dead["a1:1"] = true
	for s, addr := range r.addrs {
		if addr == "a1:1" {
			r.p.SessionDown(r.now, s, "reset")
		}
	}
	r.signWith("2", "right")
	r.begin(wire.MethodSendMessage, &pb.SendMessageRequest{Messages: []*pb.Message{message("during")}})
	r.wait(time.Second)
	r.dialled["n1:1"] = watch
	r.list("n1:1", 0, "a2:1", 2)
	r.run()
	if got, _ := heard[pb.SendMessageResponse](r); len(got) != 1 || got[0].GetStatus().GetCode() != pb.Code_OK {
		t.Fatalf("the send got %v", got)
	}
}

func TestCallWithoutAVerdictEnds(t *testing.T) {
	r := newCallRig(t)
	r.frozen = "a1:1"
	r.signWith("1", "right")
	r.begin(wire.MethodSendMessage, &pb.SendMessageRequest{Messages: []*pb.Message{message("m")}})
	stream := r.begin(wire.MethodTelemetry, &pb.TelemetryCommand{})
	r.wait(3 * time.Second)
	if got, _ := heard[pb.SendMessageResponse](r); len(got) != 1 || got[0].GetStatus().GetCode() != pb.Code_HA_NOT_AVAILABLE {
		t.Fatalf("the send got %v", got)
	}
	r.give(alice, r.head.End(stream))
	r.p.SessionDown(r.now, alice, "closed")
	r.wait(time.Minute) // the invariants check that no bytes stay charged
}

func TestDeniedHeartbeatIsNotReplayed(t *testing.T) {
	r := newRig(t)
	for _, secret := range []acl.Secret{"right", "wrong"} {
		f := wire.NewRequest(wire.ReqHeartbeat, 1, nil, []byte(`{"clientID":"`+string(secret)+`"}`))
		acl.NewSigner("alice", secret).Sign(&f)
		r.give(alice, f)
		sent := r.sent[r.dialled["a1:1"]]
		code := map[acl.Secret]int32{"wrong": wire.CodeNoPermission}[secret]
		r.give(r.dialled["a1:1"], wire.NewFailure(&sent[len(sent)-1].Head, code, ""))
	}
	r.kill("a1:1")
	r.list("n1:1", 0, "a2:1", 2)
	if replay := r.expect(r.dialled["a2:1"], wire.ReqHeartbeat)[0]; !bytes.Contains(replay.Body, []byte("right")) {
		t.Errorf("the new master got %s", replay.Body)
	}
}

func TestRecordsAreInflatedBeforeTheLoopAndPriced(t *testing.T) {
	plain := bytes.Repeat([]byte("text "), 200_000)
	var packed bytes.Buffer
	z := zlib.NewWriter(&packed)
	if _, err := z.Write(plain); err != nil || z.Close() != nil {
		t.Fatal(err)
	}
	r := newCallRig(t)
	r.answers[wire.ReqPop] = func(f *wire.Frame) *wire.Frame {
		answer := success(f, &wire.PopResponse{InvisibleTime: 30_000}, record(t, 0, storage.FlagCompressed, "", packed.Bytes()))
		if price := r.p.Price(answer, node.Peer{Translated: true}); price < int64(len(plain)) || r.p.Price(answer, node.Peer{}) != 0 {
			t.Errorf("the price is %d for %d bytes, or a remoting client pays too", price, len(plain))
		}
		r.p.Prepare(r.now, answer, node.Peer{Translated: true})
		if work, ok := answer.Prepared.(node.Deferred); !ok || work.SettleTime() <= 0 {
			t.Error("the step is not charged for the record")
		}
		answer.Body = nil // the loop must not need it
		return answer
	}
	r.begin(wire.MethodReceiveMessage, receiveRequest())
	if got, _ := heard[pb.ReceiveMessageResponse](r); len(got) != 3 || !bytes.Equal(got[1].GetMessage().GetBody(), plain) {
		t.Fatalf("%d answers, or another body", len(got))
	}
}
