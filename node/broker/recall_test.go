package broker

import (
	"strings"
	"testing"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/storage"
)

// recalling returns a broker without an id that has read a record with the set {2}.
func recalling(members ...ha.Incarnation) *Broker {
	b := &Broker{id: storage.Identity{Store: "aa", Boot: 2}, o: Options{BrokerClusterName: "c", BrokerName: "g"}}
	f := wire.NewResponse(&wire.Head{Code: wire.ReqGetReplicaInfo}, wire.CodeSuccess,
		wire.ReplicaInfoResponse{MasterView: wire.MasterView{Members: members}},
		wire.MarshalBody(wire.SyncStateSetBody{SyncStateSet: ha.NewIDs(2)}))
	b.recallAnswer(&f)
	return b
}

func TestUnknownStoreAsksForNewID(t *testing.T) {
	if b := recalling(ha.Incarnation{Broker: 2, Store: "bb", Boot: 1}); b.reg.step != stepNextID || b.reg.recalled {
		t.Errorf("step %d, recalled %v", b.reg.step, b.reg.recalled)
	}
}

func TestRecalledIDIsKeptOrBrokerStops(t *testing.T) {
	own := func(id ha.BrokerID) ha.Incarnation { return ha.Incarnation{Broker: id, Store: "aa", Boot: 1} }
	b := recalling(own(1), own(2), own(3))
	if b.reg.step != stepApplyID || b.reg.applied != 2 {
		t.Fatalf("step %d for id %d, want an application for the set's member", b.reg.step, b.reg.applied)
	}
	b.applyIDAnswer(wire.CodeBrokerIDInvalid)
	if x := b.leaving; x == nil || x.Code != node.ExitRefused || !strings.Contains(x.Reason, "write c#g#2") {
		t.Errorf("exit %+v, want a refusal with the file's content", x)
	}
}
