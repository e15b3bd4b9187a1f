package workload

import (
	"fmt"
	"time"

	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// An operator does what must lose nothing, whatever else is going on: moves the master and the
// controllers' leader, changes a setting, adds and removes a controller, and reads reports and backups.
var _ = register(Workload{Name: "operator", Probe: probeReports,
	SetUp: func(rnd *prng.Source, s *setup.Setup) bool {
		s.SpareController = s.Controllers == 3 && rnd.Chance(1, 2)
		return s.Mode != broker.ModeClassic
	},
	Start: func(c *Client) {
		o := &operator{Client: c}
		c.Every(8*time.Second, o.duringFaults(o.switchMaster))
		if c.Setup.Controllers == 0 {
			return
		}
		c.Every(6*time.Second, o.duringFaults(o.administer))
		c.Every(time.Second, o.inspect)
		c.Every(2*time.Second, o.removeLost)
		if c.Setup.Spares() > 0 {
			c.Every(2*time.Second, o.duringFaults(o.changeMembers))
		}
	},
})

type operator struct {
	*Client
	added bool // the spare controller has been seen as a voter
}

var consent = wire.Consent{Login: "drill"}

func (o *operator) duringFaults(do func()) func() {
	return func() {
		if o.Judge.FirstFault > 0 && !o.Unattended {
			do()
		}
	}
}

func (o *operator) do(what, addr string, f wire.Frame) {
	o.Ask(addr, f, func(*wire.Frame) {
		o.Operator(what)
		o.Mark("operator " + what)
	})
}

func (o *operator) switchMaster() {
	h := wire.ReplicaAction{BrokerName: setup.GroupName(0), BrokerID: o.IDOf(setup.BrokerNode(0, o.Rnd.Intn(o.Setup.Replicas))), Consent: consent}
	addr := o.Broker
	if o.Setup.Controllers > 0 {
		addr = o.Controller
	}
	o.do("moves the master", addr(), wire.NewRequest(wire.ReqSwitchMaster, 0, h, nil))
}

func (o *operator) administer() {
	if o.Rnd.Chance(1, 3) {
		o.do("changes a controller setting", o.Controller(), request(wire.ReqUpdateControllerConfig, []byte("notifyBrokerRoleChanged=true")))
		return
	}
	h := wire.ControllerAction{ID: setup.ControllerID(setup.ControllerNode(o.Rnd.Intn(o.Setup.Controllers))), Consent: consent}
	o.do("moves the leadership", o.Controller(), wire.NewRequest(wire.ReqTransferLeader, 0, h, nil))
}

var reportCodes = []int32{wire.ReqGetHealth, wire.ReqGetSyncStateData, wire.ReqGetControllerConfig,
	wire.ReqControllerStatus, wire.ReqGetAudit, wire.ReqBackupControllers}

func reportRequest(code int32) wire.Frame {
	if code == wire.ReqGetSyncStateData {
		return request(code, wire.MarshalBody([]string{setup.GroupName(0)}))
	}
	return request(code, nil)
}

func (o *operator) inspect() {
	f := reportRequest(setup.Pick(o.Rnd, reportCodes...))
	o.Ask(o.Controller(), f, nil)
}

// probeReports leaves out the changes of roles and members, which would end the calm. The drills D3 to D5 demand those.
func probeReports(p *probe) {
	if p.Setup.Controllers == 0 {
		return
	}
	for _, code := range reportCodes {
		p.succeedAtLeader(reportRequest(code))
	}
}

// changeMembers adds the spare controller, and later removes it.
func (o *operator) changeMembers() {
	spare := setup.ControllerNode(o.Setup.Controllers)
	if o.added {
		if o.Rnd.Chance(1, 3) {
			h := wire.ControllerAction{ID: setup.ControllerID(spare), Consent: consent}
			o.do("removes a controller", o.Controller(), wire.NewRequest(wire.ReqRemoveController, 0, h, nil))
		}
		return
	}
	o.Ask(setup.Addr(spare, setup.ControllerPort), request(wire.ReqControllerStatus, nil), func(f *wire.Frame) {
		var status wire.ControllerStatus
		if wire.UnmarshalBody(f.Body, &status) != nil {
			return
		}
		self := status.Self
		o.added = o.added || self.Role == wire.ControllerVoter || self.Role == wire.ControllerLeader
		if !o.added {
			h := wire.ControllerAction{ID: self.ID, Address: self.Address, RaftAddress: self.RaftAddress, Store: self.Store, Consent: consent}
			o.do("adds a controller", o.Controller(), wire.NewRequest(wire.ReqAddController, 0, h, nil))
		}
	})
}

// removeLost removes the ids of lost disks.
func (o *operator) removeLost() {
	group, accepted := setup.GroupName(0), wire.Consent{Login: consent.Login, AcceptLoss: true, Reason: "the disk is gone"}
	rec := o.Truth.Refresh(group)
	for i := range rec.Members {
		id := rec.Members[i].ID
		lost := o.Truth.Node(group, id) == "" && !rec.History().Has(id)
		if lost && len(o.Truth.Brokers(group)) == o.Setup.Brokers() {
			h := wire.CleanBrokerDataRequest{ClusterName: setup.ClusterName, BrokerName: group, IDs: fmt.Sprint(int64(id)), Consent: accepted}
			o.do("removes a lost broker", o.Controller(), wire.NewRequest(wire.ReqCleanBrokerData, 0, h, nil))
		}
	}
}
