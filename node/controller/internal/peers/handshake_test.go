package peers

import (
	"testing"
	"time"

	"lockstep/node"
	"lockstep/node/controller/internal/config"
	"lockstep/node/controller/internal/env"
	"lockstep/node/wire"
)

func TestUnansweredHelloEndsItsStream(t *testing.T) {
	for _, c := range []struct {
		name               string
		answered, repeated bool
		redials            bool
	}{
		{name: "first hello", redials: true},
		{name: "answered hello", answered: true},
		{name: "repeated hello", answered: true, repeated: true, redials: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := config.DefaultOptions()
			o.SelfID, o.Peers = "n0", []config.Peer{{Node: "n0"}, {Node: "n1"}}
			en := env.NewEnv(o)
			ms := NewMesh(en, &Membership{Phase: PhaseMember, RaftID: 1})
			pass := func(d time.Duration) {
				for range d / o.Tick {
					en.Settled = en.Settled.Add(o.Tick)
					ms.SettlePeers(node.Now{Mono: en.Settled})
				}
			}
			pass(o.Tick)
			first := ms.PeerOf("n1").Out
			ms.PeerUp(first, wire.Raft)
			pass(4 * time.Second)
			if len(en.Out.Closes) > 0 {
				t.Fatal("a slow peer loses its stream")
			}
			if c.answered {
				welcome := Hello{Group: o.ControllerGroup, Node: "n1", To: "n0"}
				if err := ms.Handshake(first, ms.Sessions[first], FrameWelcome, welcome.Encode()); err != nil {
					t.Fatal(err)
				}
			}
			if c.repeated {
				ms.Local.RaftID++
				en.News()
			}
			pass(10 * time.Second)
			redialled := len(en.Out.Closes) == 1 && len(en.Out.Dials) == 2
			if redialled != c.redials {
				t.Errorf("closed %v and dialled %v", en.Out.Closes, en.Out.Dials)
			}
		})
	}
}

func TestLateHelloOfAnEndedStreamEndsTheLiveOne(t *testing.T) {
	o := config.DefaultOptions()
	o.SelfID, o.Peers = "n0", []config.Peer{{Node: "n0"}, {Node: "n1"}}
	en := env.NewEnv(o)
	ms := NewMesh(en, &Membership{Phase: PhaseMember, RaftID: 1})
	const live, old node.SessionID = 1, 2
	for _, id := range []node.SessionID{live, old} {
		ms.PeerUp(id, wire.Raft)
		hello := Hello{Group: o.ControllerGroup, Node: "n1", To: "n0", Store: "s", RaftID: 2}
		if err := ms.Handshake(id, ms.Sessions[id], FrameHello, hello.Encode()); err != nil {
			t.Fatal(err)
		}
		if ms.EndIfSuperseded(0, live) {
			t.Fatalf("the stream of the newest hello, %d, is open, and another is ended", id)
		}
	}
	ms.PeerDown(0, old, "closed by peer")
	if !ms.EndIfSuperseded(0, live) || len(en.Out.Closes) != 1 || en.Out.Closes[0] != live {
		t.Errorf("closed %v, and nothing would make the peer say hello again", en.Out.Closes)
	}
}
