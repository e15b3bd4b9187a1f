package proxy

import (
	"testing"
	"time"

	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

func TestReplayKeepsSignatures(t *testing.T) {
	r, user := newRig(t), &acl.User{Name: "alice", Secret: "a secret"}
	for _, f := range []wire.Frame{
		wire.NewRequest(wire.ReqHeartbeat, 1, nil, []byte(`{ "clientID":"c", "consumerDataSet":[{"groupName":"stays"},{"groupName":"leaves"}]}`)),
		wire.NewRequest(wire.ReqUnregisterClient, 2, &wire.UnregisterClientRequest{ClientID: "c", ConsumerGroup: "leaves"}, nil), longPoll(),
	} {
		f.Head.Remark = "10.9.9.9:1"
		acl.NewSigner(user.Name, user.Secret).Sign(&f)
		r.give(alice, f)
	}
	first := r.expect(r.dialled["a1:1"], wire.ReqHeartbeat, wire.ReqHeartbeat, wire.ReqUnregisterClient, wire.ReqPull)[1]
	r.give(r.dialled["a1:1"], *success(&first, nil, nil))
	r.kill("a1:1")
	r.wait(3 * time.Second)
	r.list("n1:1", 0, "a2:1", 2)
	var broker acl.Guard[int]
	broker.Protect(&acl.Policy{Authenticate: true})
	broker.Open(1, "", wire.TrustRelay)
	got := r.expect(r.dialled["a2:1"], wire.ReqHeartbeat, wire.ReqUnregisterClient, wire.ReqPull)
	for _, f := range got {
		if err := broker.Check(1, &f, acl.AnyUser, acl.Users{user.Name: user}); err != nil || f.Relayed().From == "10.9.9.9:1" {
			t.Errorf("code %d from %q: %v", f.Head.Code, f.Relayed().From, err)
		}
	}
	if h, err := got[2].PullRequest(); err != nil || h.SuspendTimeoutMillis != 12_000 || h.SysFlag != wire.PullSuspend {
		t.Errorf("replayed %+v: %v", h, err)
	}
}
