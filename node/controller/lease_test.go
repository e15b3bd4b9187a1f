package controller

import (
	"strings"
	"testing"
	"time"

	"lockstep/internal/ha"
	"lockstep/node/wire"
)

// TestRestartWithoutLeases: a master that is back within a heartbeat is followed by what
// the others report from then on. What they reported before may be older than its last
// acknowledgement, which one of them alone may hold.
func TestRestartWithoutLeases(t *testing.T) {
	b := newBench(t, 3, func(o *Options) { o.WriteLease = LeaseOff }).startAll()
	brs := b.group()
	b.run(2 * time.Second)
	brs[1].life.Durable = 50
	b.run(2 * time.Second)
	brs[2].life.Durable = 100 // which only its next heartbeat will say
	brs[0].crash()
	brs[0].boot(ha.ClaimBroken)
	brs[0].nextHB, brs[1].nextHB, brs[2].nextHB = b.now, b.now.Add(500*time.Millisecond), b.now.Add(500*time.Millisecond)
	b.until("an election", 5*time.Second, func() bool { return b.record().Epoch == 2 })
	if m := b.record().Master; m != 3 {
		t.Errorf("broker %d was elected, 3 has the longest log", m)
	}
}

// TestDesignateWhoLacksNothing: an operator's choice does not cost what another replica
// may hold alone.
func TestDesignateWhoLacksNothing(t *testing.T) {
	b := newBench(t, 3, func(o *Options) { o.WriteLease = LeaseOff }).startAll()
	brs := b.group()
	brs[1].life.Durable, brs[2].life.Durable = 50, 100
	b.run(2 * time.Second)
	brs[0].crash()
	designate := func(id ha.BrokerID) *wire.Frame {
		f, ok := brs[1].ask(wire.ReqElectMaster, wire.ElectMasterRequest{ClusterName: "c", BrokerName: "g", BrokerID: id, DesignateElect: true}, nil)
		if !ok {
			t.Fatal("no answer")
		}
		return f
	}
	if f := designate(2); f.Head.Code != wire.CodeElectMasterFailed || !strings.Contains(f.Head.Remark, "broker 3 may hold") {
		t.Errorf("designated a shorter log: %+v", f)
	}
	if f := designate(3); f.Head.Code != wire.CodeSuccess || b.record().Master != 3 {
		t.Errorf("designated the longest log: %+v", f)
	}
}
