package proxy

import (
	"testing"
	"time"

	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

var signingUser = &acl.User{Name: "alice", Secret: "a secret"}

func signedSend() wire.Frame {
	f := send("body")
	acl.NewSigner(signingUser.Name, signingUser.Secret).Sign(&f)
	return f
}

func TestRequestsAreSealedUnlessThatCouldSpoilASignature(t *testing.T) {
	for _, c := range []struct {
		name    string
		broker  brokerKind
		request wire.Frame
		sealed  bool
	}{
		{"unsigned, to Lockstep", lockstepBroker, send("body"), true},
		{"unsigned, to RocketMQ", rocketMQBroker, send("body"), true},
		{"unsigned, to a silent broker", silentBroker, send("body"), true},
		{"signed, to Lockstep", lockstepBroker, signedSend(), true},
		{"signed, to RocketMQ", rocketMQBroker, signedSend(), false},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRig(t)
			r.brokers = c.broker
			r.give(alice, c.request)
			if got := r.serve("a1:1", wire.ReqSendMessage, wire.CodeSuccess, nil); got.Head.Sealed != c.sealed {
				t.Errorf("the request has Sealed %v", got.Head.Sealed)
			}
			if r.expect(alice, wire.CodeSuccess)[0].Head.Sealed {
				t.Error("a stock client has got a sealed answer")
			}
		})
	}
}

func TestTheProofOfLockstepHoldsForOneConnection(t *testing.T) {
	r := newRig(t)
	r.give(alice, signedSend())
	r.serve("a1:1", wire.ReqSendMessage, wire.CodeSuccess, nil)
	r.brokers = rocketMQBroker
	r.p.SessionDown(r.now, r.dialled["a1:1"], "reset")
	r.give(alice, signedSend())
	r.wait(100 * time.Millisecond)
	if r.serve("a1:1", wire.ReqSendMessage, wire.CodeSuccess, nil).Head.Sealed {
		t.Error("RocketMQ has taken over the address, and has got a signed request with a seal")
	}
}

func TestASignedRequestWaitsOnlyBrieflyForTheProof(t *testing.T) {
	r := newRig(t)
	r.brokers = silentBroker
	r.give(alice, signedSend())
	r.wait(400 * time.Millisecond)
	r.expect(r.dialled["a1:1"])
	r.wait(200 * time.Millisecond)
	if r.serve("a1:1", wire.ReqSendMessage, wire.CodeSuccess, nil).Head.Sealed {
		t.Error("a signed request was sealed without proof")
	}
}

func TestASealedRequestKeepsItsSignatureAndShowsDamage(t *testing.T) {
	r := newRig(t)
	r.give(alice, signedSend())
	sent := r.expect(r.dialled["a1:1"], wire.ReqSendMessage)[0]
	bytes, err := wire.AppendFrame(nil, &sent, wire.JSON)
	if err != nil {
		t.Fatal(err)
	}
	arrived, _, err := new(wire.Decoder).Decode(bytes)
	if err != nil {
		t.Fatal(err)
	}
	var broker acl.Guard[int]
	broker.Protect(&acl.Policy{Authenticate: true})
	broker.Open(1, "", wire.TrustRelay)
	if err := broker.Check(1, &arrived, acl.AnyUser, acl.Users{signingUser.Name: signingUser}); err != nil {
		t.Error(err)
	}
	bytes[len(bytes)-1] ^= 1
	if _, _, err := new(wire.Decoder).Decode(bytes); err == nil {
		t.Error("a body with a flipped bit was decoded")
	}
}

func TestOnlyAClientThatSealsIsToldOfAnOvertakenCommit(t *testing.T) {
	r := newRig(t)
	for _, want := range []int32{wire.CodeSuccess, wire.CodeInvalidParameter} {
		commit := request(wire.ReqUpdateConsumerOffset)
		commit.Head.Sealed = want != wire.CodeSuccess
		r.give(alice, commit)
		sent := r.expect(r.dialled["a1:1"], wire.ReqUpdateConsumerOffset)[0]
		r.give(r.dialled["a1:1"], wire.NewFailure(&sent.Head, wire.CodeInvalidParameter, wire.RemarkOffsetWasReset+": pull from the new offset first"))
		r.expect(alice, want)
	}
}
