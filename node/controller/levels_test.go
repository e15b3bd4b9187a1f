package controller

import (
	"reflect"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"lockstep/internal/event"
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

func TestClusterLevelWaitsForAbsentController(t *testing.T) {
	b := newBench(t, 3, nil).startAll()
	absent := b.nodes["n2"]
	b.until("n2 is a member", time.Second, func() bool { return absent.c.phase == phaseMember })
	absent.crash()
	for id := range ha.BrokerID(3) {
		b.addBroker(id+1, 0).life.Level = feature.Supported
	}
	b.until("first election", 30*time.Second, func() bool { return b.record().Epoch > 0 })
	leader := b.leader().c
	if version := leader.state.encode()[0]; version != stateVersion || b.record().Level != feature.Base {
		t.Fatalf("snapshot version %d and group level %d without n2", version, b.record().Level)
	}
	if got := leader.levelConditions(); len(got) == 0 || !strings.HasSuffix(got[0].Detail, "controllers n2") {
		t.Errorf("conditions %v do not name n2", got)
	}
	absent.start()
	b.until("both levels rise", 10*time.Second, func() bool {
		return absent.c.state.Level == feature.Supported && b.record().Level == feature.Supported
	})
}

func TestAnnouncementEndsWithConnection(t *testing.T) {
	s := &session{raftID: 2}
	c := &Controller{
		raftID: 1, state: State{Voters: []Voter{{RaftID: 1, Node: "n0"}, {RaftID: 2, Node: "n1"}}},
		peers: []*peer{{Peer: Peer{Node: "n1"}, in: 7}}, sessions: map[node.SessionID]*session{7: s},
	}
	expect := func(want feature.Level) {
		t.Helper()
		if got, _ := c.controllersLevel(); got != want {
			t.Errorf("level %d, want %d", got, want)
		}
	}
	m := &pb.Message{}
	c.noteLevel(s, m)
	expect(feature.Base)
	if err := proto.Unmarshal(c.announceLevel(nil), m); err != nil {
		t.Fatal(err)
	}
	c.noteLevel(s, m)
	expect(feature.Supported)
	c.SessionDown(node.Now{}, 7, "closed")
	expect(feature.Base)
}

func TestGroupLevelThroughRollingUpgrade(t *testing.T) {
	b := newBench(t, 3, nil).startAll()
	brokers := b.group()
	restart := func(br *broker, level feature.Level) {
		br.crash()
		br.life.Level = level
		br.boot(ha.ClaimHolds)
		b.run(15 * time.Second)
	}
	brokers[2].crash()
	restart(brokers[0], feature.Supported)
	restart(brokers[1], feature.Supported)
	if level := b.record().Level; level != feature.Base {
		t.Fatalf("level %d while an old broker is absent", level)
	}
	restart(brokers[2], feature.Supported)

	master := b.master()
	master.crash()
	b.leader().crash()
	b.until("a failover", 40*time.Second, func() bool { return b.master() != master })
	restart(master, feature.Base)
	if level := b.record().Level; level != feature.Supported {
		t.Errorf("level %d after a failover", level)
	}
	if master.joined || b.count(event.RegisterRefused, "upgrade this broker") == 0 {
		t.Error("a downgraded broker was not refused")
	}
}

func TestGroupLevelLosesRaceWithRegistration(t *testing.T) {
	b := newBook(t, 1, 1)
	b.must(&raiseClusterLevel{feature.Supported})
	raise := &raiseGroupLevel{gKey, feature.Supported, []ha.Incarnation{b.rec().member(1).Incarnation()}}
	b.must(b.reg(1, "s", 2, ha.ClaimHolds))
	b.refused(raise, wire.CodeInvalidReplicas, "has not announced")
}

func TestLeveledFormatsRoundTrip(t *testing.T) {
	b := led(t, 2)
	for _, cmd := range []command{
		&raiseClusterLevel{feature.Supported},
		&raiseGroupLevel{gKey, feature.Supported, b.alter(1, 2, 3).members},
		b.alterUnder(2, 1, 2, 3),
		b.reg(2, "s", 2, ha.ClaimHolds, func(r *register) { r.level = feature.Supported }),
	} {
		data := encodeCommand(origin{}, cmd)
		if _, got, err := decodeCommand(data); err != nil || !reflect.DeepEqual(got, cmd) || data[0] == commandVersion {
			t.Errorf("%+v of version %d decodes as %+v, %v", cmd, data[0], got, err)
		}
		for n := range data {
			if _, _, err := decodeCommand(data[:n]); err == nil {
				t.Errorf("%T decodes from %d of %d bytes", cmd, n, len(data))
			}
		}
		b.must(cmd)
		if got, err := decodeState(b.s.encode()); err != nil || !reflect.DeepEqual(got, b.s) {
			t.Errorf("after %T: %+v decodes as %+v, %v", cmd, b.s, got, err)
		}
	}
}
