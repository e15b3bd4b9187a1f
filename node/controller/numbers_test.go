package controller

import (
	"math"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/controller/internal/codec"
	"lockstep/node/controller/internal/peers"
	"lockstep/node/internal/raftnode"
	"lockstep/node/wire"
)

// TestAbsurdNumbers: what no honest broker says is refused with the field's name, and
// leaves the group as it was.
func TestAbsurdNumbers(t *testing.T) {
	b := newBench(t, 3, nil).startAll()
	brs := b.group()
	b.run(2 * time.Second)
	m := brs[0]
	register := func(mod func(*wire.RegisterToControllerRequest)) wire.RegisterToControllerRequest {
		h := wire.RegisterToControllerRequest{ClusterName: "c", BrokerName: "g", BrokerID: 2, BrokerAddress: brs[1].addr(), ReplicaReport: brs[1].life}
		mod(&h)
		return h
	}
	alter := func(mod func(*wire.AlterSyncStateSetRequest, *wire.SyncStateSetBody)) (any, []byte) {
		h, _ := m.alterRequest(b.record().SetEpoch, 0, 1, 2, 3)
		body := wire.SyncStateSetBody{SyncStateSet: ha.NewIDs(1, 2, 3), SyncStateSetEpoch: b.record().SetEpoch}
		mod(&h, &body)
		return h, wire.MarshalBody(body)
	}
	elect := func(id ha.BrokerID, designate bool) any {
		return wire.ElectMasterRequest{ClusterName: "c", BrokerName: "g", BrokerID: id, DesignateElect: designate}
	}
	for _, c := range []struct {
		name string
		code int32
		ask  func() (int32, any, []byte)
		text string
	}{
		{"boot", wire.CodeBrokerIDInvalid, func() (int32, any, []byte) {
			return wire.ReqRegisterToController, register(func(h *wire.RegisterToControllerRequest) { h.Boot += ha.MaxBootJump + 1 }), nil
		}, "reports boot"},
		{"highest boot", wire.CodeSystemError, func() (int32, any, []byte) {
			return wire.ReqRegisterToController, register(func(h *wire.RegisterToControllerRequest) { h.Boot = math.MaxUint32 }), nil
		}, `"lsBoot"`},
		{"epoch", wire.CodeBrokerIDInvalid, func() (int32, any, []byte) {
			return wire.ReqRegisterToController, register(func(h *wire.RegisterToControllerRequest) { h.HighestEpoch = ha.MaxEpoch }), nil
		}, "reports epoch"},
		{"highest epoch", wire.CodeSystemError, func() (int32, any, []byte) {
			return wire.ReqRegisterToController, register(func(h *wire.RegisterToControllerRequest) { h.HighestEpoch = math.MaxInt32 }), nil
		}, `"lsHighest"`},
		{"end", wire.CodeSystemError, func() (int32, any, []byte) {
			return wire.ReqRegisterToController, register(func(h *wire.RegisterToControllerRequest) { h.Durable = math.MaxInt64 }), nil
		}, `"lsDurable"`},
		{"replicas", wire.CodeInvalidRequest, func() (int32, any, []byte) {
			return wire.ReqRegisterToController, register(func(h *wire.RegisterToControllerRequest) { h.TotalReplicas = math.MaxInt32 }), nil
		}, "totalReplicas 2147483647"},
		{"floor of the set", wire.CodeInvalidRequest, func() (int32, any, []byte) {
			return wire.ReqRegisterToController, register(func(h *wire.RegisterToControllerRequest) { h.MinInSync = codec.MaxReplicas + 1 }), nil
		}, "minInSyncReplicas 65"},
		{"broker id", wire.CodeBrokerNeedsRegister, func() (int32, any, []byte) {
			return wire.ReqRegisterToController, register(func(h *wire.RegisterToControllerRequest) { h.BrokerID, h.Store = math.MaxInt64, "" }), nil
		}, "9223372036854775807"},
		{"broker id with a store", wire.CodeBrokerIDInvalid, func() (int32, any, []byte) {
			return wire.ReqRegisterToController, register(func(h *wire.RegisterToControllerRequest) { h.BrokerID, h.Store = math.MaxInt64, "new" }), nil
		}, "9223372036854775807"},
		{"negative id", wire.CodeBrokerIDInvalid, func() (int32, any, []byte) {
			return wire.ReqApplyBrokerID, wire.ApplyBrokerIDRequest{ClusterName: "c", BrokerName: "g", AppliedBrokerID: math.MinInt64, RegisterCheckCode: "z;9"}, nil
		}, "ids are 1 to"},
		{"id above all", wire.CodeBrokerIDInvalid, func() (int32, any, []byte) {
			return wire.ReqApplyBrokerID, wire.ApplyBrokerIDRequest{ClusterName: "c", BrokerName: "g", AppliedBrokerID: 1 << 31, RegisterCheckCode: "z;9"}, nil
		}, "ids are 1 to"},
		{"heartbeat of a far id", wire.CodeBrokerNeedsRegister, func() (int32, any, []byte) {
			return wire.ReqBrokerHeartbeat, wire.BrokerHeartbeat{ClusterName: "c", BrokerAddr: "a", BrokerName: "g", BrokerID: math.MaxInt64}, nil
		}, "register first"},
		{"heartbeat of a far epoch", wire.CodeSystemError, func() (int32, any, []byte) {
			return wire.ReqBrokerHeartbeat, wire.BrokerHeartbeat{ClusterName: "c", BrokerAddr: "a", BrokerName: "g", BrokerID: 2, Epoch: math.MaxInt32}, nil
		}, `"epoch"`},
		{"elect a far id", wire.CodeBrokerNeedsRegister, func() (int32, any, []byte) { return wire.ReqElectMaster, elect(math.MaxInt64, true), nil }, "register first"},
		{"elect a negative id", wire.CodeBrokerNeedsRegister, func() (int32, any, []byte) { return wire.ReqElectMaster, elect(-7, true), nil }, "register first"},
		{"designate nobody", wire.CodeInvalidRequest, func() (int32, any, []byte) { return wire.ReqElectMaster, elect(ha.NoBroker, true), nil }, "brokerId"},
		{"alter, minInSync", wire.CodeInvalidRequest, func() (int32, any, []byte) {
			h, body := alter(func(h *wire.AlterSyncStateSetRequest, _ *wire.SyncStateSetBody) { h.MinInSync = math.MaxInt32 })
			return wire.ReqAlterSyncStateSet, h, body
		}, "minInSyncReplicas 2147483647"},
		{"alter, set epoch", wire.CodeInvalidRequest, func() (int32, any, []byte) {
			h, body := alter(func(_ *wire.AlterSyncStateSetRequest, b *wire.SyncStateSetBody) { b.SyncStateSetEpoch = math.MaxInt32 })
			return wire.ReqAlterSyncStateSet, h, body
		}, "syncStateSetEpoch"},
		{"alter, far member", wire.CodeInvalidReplicas, func() (int32, any, []byte) {
			h, body := alter(func(_ *wire.AlterSyncStateSetRequest, b *wire.SyncStateSetBody) {
				b.SyncStateSet = ha.NewIDs(1, math.MaxInt64)
			})
			return wire.ReqAlterSyncStateSet, h, body
		}, "not registered"},
		{"alter, floor", wire.CodeSystemError, func() (int32, any, []byte) {
			h, body := alter(func(h *wire.AlterSyncStateSetRequest, _ *wire.SyncStateSetBody) { h.Floor = math.MaxInt64 })
			return wire.ReqAlterSyncStateSet, h, body
		}, `"lsFloor"`},
	} {
		before := b.record()
		code, h, body := c.ask()
		f, ok := m.ask(code, h, body)
		if !ok || f.Head.Code != c.code || !strings.Contains(f.Head.Remark, c.text) {
			t.Errorf("%s: got %+v, want %d about %q", c.name, f, c.code, c.text)
		}
		if r := b.record(); r.Epoch != before.Epoch || r.SetEpoch != before.SetEpoch || r.Floor != before.Floor || r.MinInSync != before.MinInSync ||
			r.Highest != before.Highest || len(r.Members) != len(before.Members) || r.Member(2).Boot != before.Member(2).Boot {
			t.Errorf("%s: the record is %+v after %+v", c.name, r, before)
		}
	}
}

// TestFloorIsHeldToTheLog: a floor above what the master has itself reported would bar
// every candidate from then on.
func TestFloorIsHeldToTheLog(t *testing.T) {
	b := newBench(t, 3, nil).startAll()
	brs := b.group()
	b.run(2 * time.Second)
	for _, br := range brs {
		br.life.Durable = 500
	}
	b.run(3 * time.Second)
	m := brs[0]
	for _, c := range []struct{ floor, want ha.LogOffset }{{100, 100}, {ha.MaxLogOffset, 500}, {300, 500}} {
		if code, why := m.alter(b.record().SetEpoch, c.floor, 1, 2, 3); code != wire.CodeSuccess {
			t.Fatalf("floor %d: %d %s", c.floor, code, why)
		}
		if got := b.record().Floor; got != c.want {
			t.Errorf("floor %d after one of %d, want %d", got, c.floor, c.want)
		}
	}
	epoch := b.record().Epoch
	m.crash()
	b.until("another master", 30*time.Second, func() bool { return b.record().Epoch > epoch })
}

// TestAbsurdRaftNumbers: a term or index without a successor ends the session of who
// named it and moves no controller.
func TestAbsurdRaftNumbers(t *testing.T) {
	b := newBench(t, 3, nil).startAll()
	b.run(2 * time.Second)
	l := b.needLeader()
	c := l.c
	var inbound node.SessionID
	for _, id := range sortedSessions(l.sessions) {
		if id&node.Dialled == 0 {
			inbound = id
		}
	}
	from, term := b.nodes[l.sessions[inbound].far].c.mesh.Local.RaftID, c.raft.CurrentTerm()
	for name, mod := range map[string]func(*pb.Message){
		"term":        func(m *pb.Message) { m.Term = new(uint64(math.MaxUint64)) },
		"large term":  func(m *pb.Message) { m.Term = new(uint64(raftnode.MaxNumber + 1)) },
		"commit":      func(m *pb.Message) { m.Commit = new(uint64(math.MaxUint64)) },
		"index":       func(m *pb.Message) { m.Index = new(uint64(math.MaxUint64)) },
		"log term":    func(m *pb.Message) { m.LogTerm = new(uint64(math.MaxUint64)) },
		"reject hint": func(m *pb.Message) { m.RejectHint = new(uint64(math.MaxUint64)) },
	} {
		m := &pb.Message{Type: pb.MsgHeartbeat.Enum(), From: new(from), To: new(c.mesh.Local.RaftID), Term: new(term)}
		mod(m)
		body, err := proto.Marshal(m)
		if err != nil {
			t.Fatal(err)
		}
		f := raftnode.Frame(peers.FrameRaft, body)
		if err := c.raft.PeerFrame(b.clock(), inbound, &f); err == nil || !strings.Contains(err.Error(), "terms and indexes are 0 to") {
			t.Errorf("%s: %v", name, err)
		}
	}
	l.settle()
	if got := c.raft.CurrentTerm(); got != term || c.env.Exit != nil {
		t.Errorf("term %d after %d, exit %v", got, term, c.env.Exit)
	}
}
