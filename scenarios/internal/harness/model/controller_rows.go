package model

import (
	"time"

	"lockstep/node/controller"
	"lockstep/node/wire"
)

// controllerRows has the order of the controller's dispatch table.
func controllerRows() []Row {
	return []Row{
		{wire.ReqBrokerHeartbeat, allowsBrokerHeartbeat, plain(wire.ReqBrokerHeartbeat)},
		{wire.ReqGetControllerMetadata, allowsControllerMetadata, plain(wire.ReqGetControllerMetadata)},
		{wire.ReqGetHealth, allowsControllerHealth, plain(wire.ReqGetHealth)},
		{wire.ReqGetNotices, allowsNoNotices, plain(wire.ReqGetNotices)},
		{wire.ReqAlterSyncStateSet, atLeader(withHeader(allowsAlter)), drawStaleAlter},
		{wire.ReqElectMaster, atLeader(withHeader(allowsElection)), drawAboutNoGroup(wire.ReqElectMaster)},
		{wire.ReqRegisterToController, atLeader(withHeader(allowsRegistration)), drawAboutNoGroup(wire.ReqRegisterToController)},
		{wire.ReqGetReplicaInfo, atLeader(withHeader(allowsReplicaInfo)), drawReplicaInfo},
		{wire.ReqGetNextBrokerID, atLeader(withHeader(allowsNextID)), drawNextID},
		{wire.ReqApplyBrokerID, atLeader(withHeader(allowsApplyID)), drawAboutNoGroup(wire.ReqApplyBrokerID)},
		{wire.ReqGetSyncStateData, atLeader(withBody(allowsSyncStateData)), drawSyncStateData},
		{wire.ReqGetControllerConfig, allowsControllerConfig, plain(wire.ReqGetControllerConfig)},
		{wire.ReqUpdateControllerConfig, allowsControllerSettings, drawControllerSettings},
		{wire.ReqCleanBrokerData, atLeader(withHeader(allowsClean)), drawAboutNoGroup(wire.ReqCleanBrokerData)},
		{wire.ReqSwitchMaster, atLeader(withHeader(allowsSwitch)), drawAboutNoGroup(wire.ReqSwitchMaster)},
		{wire.ReqForceElection, atLeader(withHeader(allowsForcedElection)), drawAboutNoGroup(wire.ReqForceElection)},
		{wire.ReqRebuildReplica, atLeader(withHeader(allowsRebuild)), drawAboutNoGroup(wire.ReqRebuildReplica)},
		{wire.ReqControllerStatus, allowsControllerStatus, plain(wire.ReqControllerStatus)},
		{wire.ReqAddController, atLeader(withHeader(allowsAddController)), plain(wire.ReqAddController)},
		{wire.ReqRemoveController, atLeader(withHeader(allowsRemoveController)), drawAboutNoController(wire.ReqRemoveController)},
		{wire.ReqTransferLeader, atLeader(withHeader(allowsTransfer)), drawTransfer},
		{wire.ReqBackupControllers, atLeader(allowsBackup), plain(wire.ReqBackupControllers)},
		{wire.ReqRecoverControllers, withHeader(allowsRecovery), plain(wire.ReqRecoverControllers)},
		{wire.ReqGetAudit, allowsAudit, drawAudit},
		{wire.ReqAppendAudit, atLeader(withHeader(allowsAuditNote)), drawAuditNote},
		{wire.ReqReadRegister, atLeader(withHeader(allowsReadRegister)), drawRegister(wire.ReqReadRegister)},
		{wire.ReqWriteRegister, atLeader(withHeader(allowsWriteRegister)), drawRegister(wire.ReqWriteRegister)},
		{wire.ReqSwapRegister, atLeader(withHeader(allowsSwapRegister)), drawRegister(wire.ReqSwapRegister)},
	}
}

func init() {
	rows, forNodes := controllerRows(), nodeRequests(controller.Requests())
	for i, r := range rows {
		controllers.arrives[r.Code] = func(x *Exchange) {
			x.arriveAtController()
			x.denied = forNodes[r.Code] && !x.fromNode()
			switch r.Code {
			case wire.ReqBrokerHeartbeat, wire.ReqRegisterToController:
				hearBroker(x)
			case wire.ReqSwitchMaster, wire.ReqElectMaster, wire.ReqRebuildReplica:
				noteOrder(x)
			case wire.ReqAddController:
				x.spareInvited = x.spareInvited || x.field("controllerId") != ""
			}
		}
		rows[i].Allows = func(x *Exchange) {
			switch {
			case x.SkipIf(x.stateThen == nil || !x.follow(x.process)):
			case x.denied:
				refusalWith(wire.CodeNoPermission, "the sender has no node certificate")(x)
			default:
				r.Allows(x)
			}
		}
	}
	controllers.declare(rows)
	controllers.address, controllers.unable = controllerAddress, controllerUnable
	controllers.patience = func(x *Exchange) time.Duration {
		if x.stateThen == nil {
			return 0
		}
		return 3*x.controller.machine.Options().RequestTimeout + time.Second // a barrier, a hand-over and a commit
	}
}

// atLeader is for a request that no other controller may serve.
func atLeader(allows func(*Exchange)) func(*Exchange) {
	return func(x *Exchange) {
		x.RefusesIf(Known(!x.ledThen), wire.CodeNotLeader, "it does not lead")
		if !x.explained && (x.Answer.Head.Code == wire.CodeSuccess || !controllerUnable(x)) {
			allows(x)
		}
	}
}

// noteOrder notes an operator's request that the leader passes on to brokers.
func noteOrder(x *Exchange) {
	code := x.Request.Head.Code
	if code == wire.ReqElectMaster && x.field("designateElect") == "true" {
		code = wire.ReqSwitchMaster
	}
	if code != wire.ReqRebuildReplica || x.field("lsAcceptLoss") == "true" {
		x.controller.orders[order{code, x.field("brokerName")}] = true
	}
}
