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
		{wire.ReqBrokerHeartbeat, "broker heartbeat", acl.Node, anyController, c.service.Heartbeat},
		{wire.ReqGetControllerMetadata, "the controllers and their leader", get.OrNode(), anyController, c.service.MetadataRequest},
		{wire.ReqGetHealth, "health report", get, anyController, c.healthRequest},
		{wire.ReqGetNotices, "warnings", get, anyController, c.noticesRequest},
		{wire.ReqAlterSyncStateSet, "change a SyncStateSet", acl.Node, leaderOnly, c.service.AlterRequest},
		{wire.ReqElectMaster, "elect a master", update.OrNode(), leaderOnly, c.elections.ElectRequest},
		{wire.ReqRegisterToController, "register a broker's address", acl.Node, leaderOnly, c.service.RegisterRequest},
		{wire.ReqGetReplicaInfo, "master and SyncStateSet of a group", get.OrNode(), leaderOnly, c.service.ReplicaInfoRequest},
		{wire.ReqGetNextBrokerID, "the next free broker id", acl.Node, leaderOnly, c.service.NextIDRequest},
		{wire.ReqApplyBrokerID, "take a broker id", acl.Node, leaderOnly, c.service.ApplyIDRequest},
		{wire.ReqGetSyncStateData, "SyncStateSets of several groups", get.OrNode(), leaderOnly, c.service.SyncStateDataRequest},
		{wire.ReqGetControllerConfig, "controller configuration", get, anyController, c.raft.GetConfigRequest},
		{wire.ReqUpdateControllerConfig, "change run-time settings", update, anyController, c.raft.UpdateConfigRequest},
		{wire.ReqCleanBrokerData, "remove brokers", update, leaderOnly, c.service.CleanRequest},
		{wire.ReqSwitchMaster, "move a live master", update, leaderOnly, c.elections.SwitchRequest},
		{wire.ReqForceElection, "force an election", acl.DataLoss, leaderOnly, c.elections.ForceRequest},
		{wire.ReqRebuildReplica, "rebuild a slave", acl.DataLoss, leaderOnly, c.elections.RebuildRequest},
		{wire.ReqControllerStatus, "members and their roles", get.OrNode(), anyController, c.raft.StatusRequest},
		{wire.ReqAddController, "add a controller", acl.DataLoss, leaderOnly, c.raft.AddControllerRequest},
		{wire.ReqRemoveController, "remove a controller", acl.DataLoss, leaderOnly, c.raft.RemoveControllerRequest},
		{wire.ReqTransferLeader, "transfer the leadership", update, leaderOnly, c.raft.TransferLeaderRequest},
		{wire.ReqBackupControllers, "back up the state", update, leaderOnly, c.service.BackupRequest},
		{wire.ReqRecoverControllers, "recover, or restore a backup", acl.DataLoss, anyController, c.raft.RecoverRequest},
		{wire.ReqGetAudit, "read the audit log", get, anyController, c.service.AuditRequest},
		{wire.ReqAppendAudit, "record a tool's action", acl.DataLoss, leaderOnly, c.service.AppendAuditRequest},
		{wire.ReqReadRegister, "read a register", get, leaderOnly, c.service.RegistersRequest},
		{wire.ReqWriteRegister, "write a register", update, leaderOnly, c.service.RegistersRequest},
		{wire.ReqSwapRegister, "compare and swap a register", update, leaderOnly, c.service.RegistersRequest},
	}
}

// dispatch serves one request of a broker or tool.
func (c *Controller) dispatch(now node.Now, id node.SessionID, f *wire.Frame) {
	switch h := c.handler(f.Head.Code); {
	case !c.permit(id, f, h):
	case h == nil:
		c.env.Refuse(id, f, wire.CodeRequestCodeNotSupported, " request type %d not supported", f.Head.Code)
	case len(f.Body) > bodyLimit(h.code):
		c.env.Refuse(id, f, wire.CodeInvalidRequest, "the body has %d bytes, and that of request %d may have %d", len(f.Body), h.code, bodyLimit(h.code))
	case h.by == leaderOnly && (!c.raft.Ready() || c.env.Stopping):
		c.raft.NotLeader(id, f)
	default:
		h.serve(now, id, f)
	}
}

// bodyLimit is in bytes. A controller decodes bodies in its loop, where heartbeats wait.
func bodyLimit(code int32) int {
	switch code {
	case wire.ReqRecoverControllers: // a backup
		return wire.MaxFrameBytes
	case wire.ReqGetSyncStateData: // the names of all groups
		return 2 << 20
	}
	return 64 << 10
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

// Protect sets the access policy. The first call must precede all sessions.
func (c *Controller) Protect(p *acl.Policy) { c.env.Guard.Protect(p) }

// Authenticated implements node.Authenticator.
func (c *Controller) Authenticated(s node.SessionID) bool { return c.env.Guard.Authenticated(s) }

// NodeRequests implements node.NodeServer.
func (*Controller) NodeRequests() []int32 { return acl.NodeCodes(Requests()) }

// permit checks a request against its row, which may be nil, and refuses it if it fails.
func (c *Controller) permit(id node.SessionID, f *wire.Frame, h *handler) bool {
	right := acl.AnyUser // to be answered as unsupported
	if h != nil {
		right = h.right
	}
	err := c.env.Guard.Check(id, f, right, nil)
	if err != nil {
		c.env.Refuse(id, f, wire.CodeNoPermission, "%s", c.env.Guard.Remark(id, err))
	}
	return err == nil
}
