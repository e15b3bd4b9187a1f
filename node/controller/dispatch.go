package controller

import (
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

// handler is one row of the dispatch table.
type handler struct {
	code  int32
	name  string
	right acl.Right
	by    servedBy
	serve func(node.Now, node.SessionID, *wire.Frame)
}

// servedBy says which controllers serve a request.
type servedBy uint8

const (
	leaderOnly servedBy = iota
	anyController
)

// handlerTable lists every request that a controller serves.
func (c *Controller) handlerTable() []handler {
	get, update := acl.Cluster(acl.Get), acl.Cluster(acl.Update)
	return []handler{
		{wire.ReqBrokerHeartbeat, "broker heartbeat", acl.Node, anyController, c.heartbeat},
		{wire.ReqGetControllerMetadata, "the controllers and their leader", get.OrNode(), anyController, c.metadataRequest},
		{wire.ReqGetHealth, "health report", get, anyController, c.healthRequest},
		{wire.ReqAlterSyncStateSet, "change a SyncStateSet", acl.Node, leaderOnly, c.alterRequest},
		{wire.ReqElectMaster, "elect a master", update.OrNode(), leaderOnly, c.electRequest},
		{wire.ReqRegisterToController, "register a broker's address", acl.Node, leaderOnly, c.registerRequest},
		{wire.ReqGetReplicaInfo, "master and SyncStateSet of a group", get.OrNode(), leaderOnly, c.replicaInfoRequest},
		{wire.ReqGetNextBrokerID, "the next free broker id", acl.Node, leaderOnly, c.nextIDRequest},
		{wire.ReqApplyBrokerID, "take a broker id", acl.Node, leaderOnly, c.applyIDRequest},
		{wire.ReqGetSyncStateData, "SyncStateSets of several groups", get.OrNode(), leaderOnly, c.readRequest},
		{wire.ReqGetControllerConfig, "controller configuration", get, anyController, c.getConfigRequest},
		{wire.ReqUpdateControllerConfig, "change run-time settings", update, anyController, c.updateConfigRequest},
		{wire.ReqCleanBrokerData, "remove brokers", update, leaderOnly, c.cleanRequest},
		{wire.ReqSwitchMaster, "move a live master", update, leaderOnly, c.switchRequest},
		{wire.ReqForceElection, "force an election", acl.DataLoss, leaderOnly, c.forceRequest},
		{wire.ReqRebuildReplica, "rebuild a slave", acl.DataLoss, leaderOnly, c.rebuildRequest},
		{wire.ReqControllerStatus, "members and their roles", get.OrNode(), anyController, c.statusRequest},
		{wire.ReqAddController, "add a controller", acl.DataLoss, leaderOnly, c.addControllerRequest},
		{wire.ReqRemoveController, "remove a controller", acl.DataLoss, leaderOnly, c.removeControllerRequest},
		{wire.ReqTransferLeader, "transfer the leadership", update, leaderOnly, c.transferLeaderRequest},
		{wire.ReqBackupControllers, "back up the state", update, leaderOnly, c.readRequest},
		{wire.ReqRecoverControllers, "recover, or restore a backup", acl.DataLoss, anyController, c.recoverRequest},
		{wire.ReqGetAudit, "read the audit log", get, anyController, c.auditRequest},
		{wire.ReqAppendAudit, "record a tool's action", acl.DataLoss, leaderOnly, c.appendAuditRequest},
		{wire.ReqReadRegister, "read a register", get, leaderOnly, c.registersRequest},
		{wire.ReqWriteRegister, "write a register", update, leaderOnly, c.registersRequest},
		{wire.ReqSwapRegister, "compare and swap a register", update, leaderOnly, c.registersRequest},
	}
}

// request serves one request of a broker or tool.
func (c *Controller) request(now node.Now, id node.SessionID, f *wire.Frame) {
	switch h := c.handler(f.Head.Code); {
	case !c.permit(id, f, h):
	case h == nil:
		c.refuse(id, f, wire.CodeRequestCodeNotSupported, " request type %d not supported", f.Head.Code)
	case h.by == leaderOnly && (!c.ready() || c.stopping):
		c.notLeader(id, f)
	default:
		h.serve(now, id, f)
	}
}

func (c *Controller) metadataRequest(now node.Now, id node.SessionID, f *wire.Frame) {
	c.noteLookup(now.Mono, f)
	c.metadata(id, f)
}

// Requests lists the rows of the dispatch table.
func Requests() (rows []acl.Request) {
	for _, h := range new(Controller).handlerTable() {
		rows = append(rows, acl.Request{Code: h.code, Name: h.name, Right: h.right})
	}
	return rows
}

// handler returns the row of a request code, or nil.
func (c *Controller) handler(code int32) *handler {
	if c.handlers == nil {
		c.handlers = c.handlerTable()
	}
	for i := range c.handlers {
		if c.handlers[i].code == code {
			return &c.handlers[i]
		}
	}
	return nil
}
