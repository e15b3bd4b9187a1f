package controller

import (
	"testing"
	"time"

	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

type signedElection struct {
	wire.ElectMasterRequest
	AccessKey string `ext:"AccessKey"`
	Signature string `ext:"Signature"`
}

func TestDesignationWithoutRecordNeedsLoseData(t *testing.T) {
	for actions, want := range map[acl.Action]int32{acl.All: wire.CodeNoPermission, acl.All | acl.LoseData: wire.CodeSuccess} {
		b := newBench(t, 1, nil).startAll()
		brokers, n := b.group(), b.nodes["n0"]
		brokers[2].crash()
		n.crash()
		n.wipe()
		n.start()
		user := &acl.User{Name: "operator", Secret: "secret", Rules: []acl.Rule{{Resource: acl.Resource{Prefix: true}, Actions: actions}}}
		n.c.Protect(&acl.Policy{Authenticate: true, Authorize: true, Users: acl.Users{user.Name: user}})
		b.run(15 * time.Second)
		if rec := b.record(); rec.Elected() || rec.Highest == 0 {
			t.Fatalf("the group does not wait for its third replica: %+v", rec)
		}
		h := signedElection{ElectMasterRequest: wire.ElectMasterRequest{ClusterName: "c", BrokerName: "g", BrokerID: 2, DesignateElect: true}, AccessKey: user.Name}
		f := wire.NewRequest(wire.ReqElectMaster, 0, h, nil)
		acl.NewSigner(user.Name, user.Secret).Sign(&f)
		h.Signature, _ = f.Head.Ext.Get(wire.SignatureField)
		answered(b, "n0", wire.ReqElectMaster, h, "", want, "")
		if rec := b.record(); rec.Elected() != (want == wire.CodeSuccess) {
			t.Errorf("with %v the master is %d", actions, rec.Master)
		}
	}
}
