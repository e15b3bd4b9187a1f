package authority

import (
	"strings"
	"testing"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/env"
	"lockstep/node/wire"
	"lockstep/storage"
)

// TestAnswerOfAnEarlierStep: the answer to a request of a step that was left meanwhile
// is not taken for one to the present step.
func TestAnswerOfAnEarlierStep(t *testing.T) {
	ln := newLink(storage.Identity{Broker: 1, Store: "aa", Boot: 1})
	ln.reg.step, ln.reg.nextStep = stepElect, ln.env.Now.Mono
	ln.settleStep()
	if !ln.reg.main.Open {
		t.Fatal("no nomination is under way")
	}
	ln.again() // a heartbeat's answer: register
	ln.reg.registered = false
	f := wire.NewResponse(&wire.Head{Code: wire.ReqElectMaster, Opaque: ln.reg.main.Opaque}, wire.CodeSuccess,
		wire.ElectMasterResponse{MasterBrokerID: ln.store.BrokerID(), MasterEpoch: ln.store.Highest(), MasterAddress: ln.o.Address, SyncStateSetEpoch: 1},
		wire.MarshalBody(wire.ElectMasterBody{SyncStateSet: ha.NewIDs(1)}))
	ln.ControllerFrame(ln.reg.main.Session, &f)
	if ln.reg.registered || ln.reg.step != stepRegister {
		t.Errorf("the answer to a nomination registered this broker: step %d", ln.reg.step)
	}
}

// lookupOf is a controller's answer to "who leads?".
func lookupOf(ln *Link, c *controllerConn, h wire.ControllerMetadata) *wire.Frame {
	c.lookup.Begin(ln.env.NextOpaque(), c.Session, ln.env.Now.Mono)
	f := wire.NewResponse(&wire.Head{Code: wire.ReqGetControllerMetadata, Opaque: c.lookup.Opaque}, wire.CodeSuccess, h, nil)
	return &f
}

// TestLeaderOfALowerTerm: controllers that lost their data count their terms from the
// beginning. Their leader is followed as soon as the believed one is gone or denies; one
// that merely lags behind is not believed before (P17).
func TestLeaderOfALowerTerm(t *testing.T) {
	ln := newLink(storage.Identity{Broker: 1, Store: "aa", Boot: 1})
	c := ln.reg.conns[0]
	other := &controllerConn{Uplink: env.Uplink{Addr: "c2:1", Session: node.Dialled | 999, Up: true}, listed: true}
	ln.reg.conns = append(ln.reg.conns, other)
	ln.ControllerFrame(c.Session, lookupOf(ln, c, wire.ControllerMetadata{IsLeader: true, LeaderAddress: c.Addr, Term: 40}))
	ask := func(want string) {
		t.Helper()
		ln.ControllerFrame(other.Session, lookupOf(ln, other, wire.ControllerMetadata{IsLeader: true, LeaderAddress: "c2:1", Term: 2}))
		if ln.reg.leader != want {
			t.Errorf("the leader is %s, want %s", ln.reg.leader, want)
		}
	}
	ask(c.Addr)
	ln.reg.poll.Begin(ln.env.NextOpaque(), c.Session, ln.env.Now.Mono)
	denial := wire.NewResponse(&wire.Head{Code: wire.ReqGetReplicaInfo, Opaque: ln.reg.poll.Opaque}, wire.CodeNotLeader, nil, nil)
	ln.ControllerFrame(c.Session, &denial)
	ask("c2:1")
	ln.ControllerFrame(c.Session, lookupOf(ln, c, wire.ControllerMetadata{IsLeader: true, LeaderAddress: c.Addr, Term: 41}))
	other.Up = true
	c.Up = false // its process is gone
	ask("c2:1")
}

// TestBootsAreUsedUp: a boot number that cannot be raised is said to be so, and the
// number does not begin again at 0, which would repeat names that were used.
func TestBootsAreUsedUp(t *testing.T) {
	ln := newLink(storage.Identity{Broker: 1, Store: "aa", Boot: 1})
	boot := ln.store.ID().Boot
	for _, floor := range []ha.Boot{ha.MaxBoot, ha.MaxBoot - 1} {
		f := wire.NewRequest(wire.ReqRegisterToController, 1, wire.RegisterToControllerResponse{BootFloor: floor}, nil)
		f.Head.Code, f.Head.Flag = wire.CodeSuccess, wire.FlagResponse
		ln.registerAnswer(&f)
		if want := floor == ha.MaxBoot; strings.Contains(ln.refusal, "rebuild this replica") != want || (ln.store.Raising() == 0) != want || ln.store.ID().Boot != boot {
			t.Errorf("floor %d: raising to %d, %q", floor, ln.store.Raising(), ln.refusal)
		}
		ln.refusal = ""
	}
	if ln.store.Raising() != ha.MaxBoot {
		t.Errorf("raising to %d", ln.store.Raising())
	}
	if store := ln.authority.Conditions()[0]; store.Name != "store" || store.OK || !strings.Contains(store.Detail, "boot number") {
		t.Errorf("condition %+v", store)
	}
}
