package model

import (
	"strconv"

	"lockstep/node/controller"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// No drawn request changes a broker group's record or the controllers' members. The workload "operator" does that.

func drawAboutNoGroup(code int32) func(*Draw) wire.Frame {
	return func(*Draw) wire.Frame {
		f := ask(code, wire.ElectMasterRequest{ClusterName: setup.ClusterName, BrokerName: "no-such-group", BrokerID: 1})
		f.Head.Ext = append(f.Head.Ext, wire.Ext{{Key: "brokerAddress", Value: "nowhere:1"}, {Key: "appliedBrokerId", Value: "0"}, {Key: "registerCheckCode", Value: "x"}}...)
		return f
	}
}

func drawAboutNoController(code int32) func(*Draw) wire.Frame {
	return func(*Draw) wire.Frame { return ask(code, wire.ControllerAction{ID: "n99"}) }
}

// drawTransfer names the controller that is asked, which changes nothing, or a stranger.
func drawTransfer(d *Draw) wire.Frame {
	return ask(wire.ReqTransferLeader, wire.ControllerAction{ID: setup.Pick(d.Rnd, setup.ControllerID(d.Node), "n99")})
}

// record draws a group's record as the asked controller has it, or returns nil.
func (d *Draw) record() *controller.Record {
	if p := d.processes[d.Node]; p != nil && p.controller.latest != nil {
		return p.controller.latest.recordOf("", d.anyGroup())
	}
	return nil
}

// drawStaleAlter is the master's own request, but for one number that was right before.
func drawStaleAlter(d *Draw) wire.Frame {
	rec := d.record()
	if rec == nil || !rec.Elected() || d.mayRollBack() {
		return none
	}
	h := wire.AlterSyncStateSetRequest{ClusterName: rec.Cluster, BrokerName: rec.Group, MasterBrokerID: rec.Master, MasterEpoch: rec.Epoch}
	h.Store, h.Boot = rec.MasterAt.Store, rec.MasterAt.Boot
	body := wire.SyncStateSetBody{SyncStateSet: rec.Set, SyncStateSetEpoch: rec.SetEpoch}
	for _, id := range rec.Set {
		h.Members = append(h.Members, rec.Member(id).Incarnation())
	}
	switch d.Rnd.Intn(4) {
	case 0:
		h.MasterEpoch--
	case 1:
		h.Boot--
	case 2:
		h.Members[d.Rnd.Intn(len(h.Members))].Store += "0"
	default:
		body.SyncStateSetEpoch--
	}
	return wire.NewRequest(wire.ReqAlterSyncStateSet, 0, &h, wire.MarshalBody(body))
}

// mayRollBack reports a world in which an old number could become right again.
func (d *Draw) mayRollBack() bool { return !d.setup.Strict }

func drawReplicaInfo(d *Draw) wire.Frame {
	h := wire.ReplicaInfoRequest{BrokerName: d.anyGroup(), ClusterName: setup.Pick(d.Rnd, "", setup.ClusterName)}
	h.Address = setup.Pick(d.Rnd, "", setup.Addr(setup.BrokerNode(0, d.Rnd.Intn(d.setup.Replicas+1)), setup.BrokerPort))
	return ask(wire.ReqGetReplicaInfo, h)
}

func drawNextID(d *Draw) wire.Frame {
	return d.sometimesBare(ask(wire.ReqGetNextBrokerID, wire.NextBrokerIDRequest{ClusterName: setup.ClusterName, BrokerName: d.anyGroup()}))
}

func drawSyncStateData(d *Draw) wire.Frame {
	return askWithBody(wire.ReqGetSyncStateData, []string{d.anyGroup(), d.anyGroup()})
}

// drawControllerSettings asks for a key that is fixed, or for the value that is in force.
func drawControllerSettings(d *Draw) wire.Frame {
	line := "controllerTickMillis=1"
	if p := d.processes[d.Node]; p != nil && p.controller.machine != nil && !d.Healing && d.Rnd.Chance(1, 2) {
		line = "notifyBrokerRoleChanged=" + strconv.FormatBool(p.controller.machine.Options().NotifyBrokerRoleChanged)
	}
	return wire.NewRequest(wire.ReqUpdateControllerConfig, 0, nil, []byte(line))
}

// drawAudit often asks the last controller, which may be a spare that is no member yet.
func drawAudit(d *Draw) wire.Frame {
	d.Addr = setup.Pick(d.Rnd, d.Addr, setup.Addr(d.controllerNodes[len(d.controllerNodes)-1], setup.ControllerPort))
	return wire.NewRequest(wire.ReqGetAudit, 0, nil, nil)
}

func drawAuditNote(d *Draw) wire.Frame {
	consent := wire.Consent{AcceptLoss: !d.Healing && d.Rnd.Chance(2, 3), Reason: setup.Pick(d.Rnd, "a question", "a question", " ")}
	return ask(wire.ReqAppendAudit, wire.AuditNote{Action: "note", Target: strconv.Itoa(d.Rnd.Intn(1000)), Risk: setup.Pick(d.Rnd, "", "none"), Consent: consent})
}

func drawRegister(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		value := func() string { return strconv.Itoa(d.Rnd.Intn(2)) }
		return ask(code, wire.RegisterRequest{Name: setup.Pick(d.Rnd, "left", "left", "right", ""), From: value(), Value: value(), Create: d.Rnd.Chance(1, 2)})
	}
}
