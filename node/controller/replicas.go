package controller

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

// findGroup returns the record that a request names, or refuses the request with the code.
func (c *Controller) findGroup(r *read, k Key, code int32) *Record {
	k, err := c.state.resolve(k)
	if err != nil {
		c.refuse(r.session, r.frame, wire.CodeInvalidRequest, "%v", err)
		return nil
	}
	rec := c.state.group(k)
	if rec == nil {
		c.refuse(r.session, r.frame, code, "the controllers know no broker group %.64q: check the name; classic and DLedger groups have no controllers", k.Group)
	}
	return rec
}

// replicaAction decodes a request about a broker. The record is nil if it was refused.
func (c *Controller) replicaAction(now node.Now, id node.SessionID, f *wire.Frame) (h wire.ReplicaAction, rec *Record) {
	if !c.decode(id, f, &h) {
		return h, nil
	}
	switch rec = c.findGroup(requester(id, f), Key{h.ClusterName, h.BrokerName}, wire.CodeBrokerMetadataNotExist); {
	case rec == nil:
		return h, nil
	case h.BrokerID <= 0:
		h.BrokerID = ha.NoBroker
	case rec.member(h.BrokerID) == nil:
		c.refuse(id, f, wire.CodeInvalidRequest, "%s has no broker %d: lockstep status lists its members", rec.Key, h.BrokerID)
		return h, nil
	}
	c.watchMaster(now, rec, c.lead.watch(rec.Key))
	return h, rec
}

func (c *Controller) readRequest(now node.Now, id node.SessionID, f *wire.Frame) {
	c.queueRead(now, requester(id, f))
}

// answerSyncStateData answers code 1006. As in RocketMQ, unknown groups are left out.
func (c *Controller) answerSyncStateData(now node.Time, r *read) {
	var names []string
	if err := wire.UnmarshalBody(r.frame.Body, &names); err != nil || len(names) > maxGroups {
		c.refuse(r.session, r.frame, wire.CodeSystemError, "the body must be a JSON list of at most %d broker names", maxGroups)
		return
	}
	data := wire.SyncStateData{ReplicasInfoTable: map[string]wire.ReplicasInfo{}}
	for _, name := range names {
		k, err := c.state.resolve(Key{Group: name})
		if err != nil {
			c.refuse(r.session, r.frame, wire.CodeInvalidRequest, "%v", err)
			return
		}
		if rec := c.state.group(k); rec != nil {
			data.ReplicasInfoTable[name] = c.replicasInfo(now, rec)
		}
	}
	c.reply(r.session, r.frame, answer{body: wire.MarshalBody(data)})
}

func (c *Controller) replicasInfo(now node.Time, rec *Record) wire.ReplicasInfo {
	info := wire.ReplicasInfo{MasterBrokerID: rec.Master, MasterEpoch: rec.Epoch, SyncStateSetEpoch: rec.SetEpoch}
	running := c.runningIDs(now, rec)
	for i := range rec.Members {
		m, list := &rec.Members[i], &info.NotInSync
		if rec.Set.Has(m.ID) {
			list = &info.InSync
		}
		if m.ID == rec.Master {
			info.MasterAddress = m.Addr
		}
		*list = append(*list, wire.ReplicaState{BrokerName: rec.Group, BrokerID: m.ID, BrokerAddress: m.Addr, Alive: running.Has(m.ID)})
	}
	return info
}

// runningIDs are the members that are neither silent nor known to have disconnected.
func (c *Controller) runningIDs(now node.Time, rec *Record) (out ha.IDs) {
	for _, id := range c.aliveIDs(now, rec) {
		if o := c.registeredLife(rec.Key, rec.member(id)); o == nil || o.closedAt == 0 {
			out = append(out, id)
		}
	}
	return out
}

func parseBrokerIDs(list string) (ids ha.IDs, ok bool) {
	if list == "" {
		return nil, true
	}
	for text := range strings.SplitSeq(strings.TrimSuffix(list, ";"), ";") {
		id, err := strconv.ParseInt(strings.TrimSpace(text), 10, 32)
		if err != nil || id < 1 || len(ids) == maxMembers {
			return nil, false
		}
		ids = ids.With(ha.BrokerID(id))
	}
	return ids, true
}

// cleanRequest serves code 1011 and lockstep admin replica remove.
func (c *Controller) cleanRequest(now node.Now, id node.SessionID, f *wire.Frame) {
	var h wire.CleanBrokerDataRequest
	if !c.decode(id, f, &h) {
		return
	}
	ids, ok := parseBrokerIDs(h.IDs)
	if !ok {
		c.refuse(id, f, wire.CodeInvalidCleanBrokerData, "%.64q is not a list of broker ids, such as 1;2", h.IDs)
		return
	}
	r := requester(id, f)
	rec := c.findGroup(r, Key{h.ClusterName, h.BrokerName}, wire.CodeInvalidCleanBrokerData)
	if rec == nil {
		return
	}
	cmd := &clean{key: rec.Key, ids: ids, living: h.Living, alive: c.runningIDs(now.Mono, rec)}
	record := c.auditRecord(now, r, h.Consent, "replica remove", fmt.Sprintf("%s brokers %v", rec.Key, ids))
	switch over, _ := c.leaseOver(now.Mono, rec, c.lead.watch(rec.Key)); {
	case len(ids) == 0 && (!over || len(cmd.alive) > 0):
		c.refuse(id, f, wire.CodeInvalidCleanBrokerData, "%s is alive: stop its brokers and wait %v, or name the ids to remove", rec.Key, c.o.LeaseDuration)
		return
	case len(ids) == 0:
		record.Target = rec.String()
	case !rec.Elected():
		risk := fmt.Sprintf("%s has no SyncStateSet yet, so brokers %v may hold the only copy of acknowledged messages. Its election would no longer wait for them.", rec.Key, ids)
		if !c.upgraded(r) || !c.accepted(r, h.Consent, &record, risk) {
			return
		}
	}
	c.propose(now, c.withAudit(cmd, record), r)
}

// forgetCleaned drops the soft state of removed brokers.
func (c *Controller) forgetCleaned(cmd *clean) {
	removed := func(id ha.BrokerID) bool { return len(cmd.ids) == 0 || cmd.ids.Has(id) }
	for k := range c.seen { // tidy:unordered only deletes
		if k.Key == cmd.key && removed(k.id) {
			delete(c.seen, k)
		}
	}
	if c.lead == nil {
		return
	}
	w := c.lead.watch(cmd.key)
	for i := len(w.notices) - 1; i >= 0; i-- {
		if id := w.notices[i].id; removed(id) {
			c.endNotice(w, id)
		}
	}
	if len(cmd.ids) == 0 {
		c.endProbe(&w.probe)
		c.endSwitch(w, answer{code: wire.CodeElectMasterFailed, remark: "the group was removed"})
		delete(c.lead.watches, cmd.key)
	}
}

// rebuildWindow is how long a slave has to leave the SyncStateSet and discard its log.
const rebuildWindow = 2 * time.Minute

// rebuildOrder tells one incarnation of a slave to discard its log. It lapses with the
// master's epoch, because the operator accepted the risk for that master.
type rebuildOrder struct {
	replica  ha.Incarnation
	epoch    ha.MasterEpoch
	deadline node.Time
}

func (o *rebuildOrder) inForce(now node.Time, rec *Record) bool {
	if o == nil || o.epoch != rec.Epoch || now >= o.deadline {
		return false
	}
	m := rec.member(o.replica.Broker)
	return m != nil && m.Incarnation() == o.replica
}

func (c *Controller) rebuildRequest(now node.Now, id node.SessionID, f *wire.Frame) {
	r := requester(id, f)
	h, rec := c.replicaAction(now, id, f)
	if rec == nil || !c.upgraded(r) {
		return
	}
	if why := c.rebuildObstacle(now.Mono, rec, h.BrokerID); why != "" {
		c.refuse(id, f, wire.CodeInvalidRequest, "%s", why)
		return
	}
	risk := fmt.Sprintf("The log of %s is deleted and copied again from %s. Records that the master lacks are lost. Until the copy is complete, only brokers %v are in sync; writes need %d.",
		c.describeLog(rec, h.BrokerID), c.describeLog(rec, rec.Master), rec.Set.Without(h.BrokerID), rec.MinInSync)
	record := c.auditRecord(now, r, h.Consent, "replica rebuild", fmt.Sprintf("%s broker %d", rec.Key, h.BrokerID))
	if c.accepted(r, h.Consent, &record, risk) {
		r.key, r.rebuild = rec.Key, &rebuildOrder{rec.member(h.BrokerID).Incarnation(), rec.Epoch, now.Mono.Add(rebuildWindow)}
		c.propose(now, &audited{record: record}, r)
	}
}

func (c *Controller) rebuildObstacle(now node.Time, rec *Record, id ha.BrokerID) string {
	switch order := c.lead.watch(rec.Key).rebuild; {
	case id == ha.NoBroker:
		return "name the broker to rebuild"
	case !c.hasLiveMaster(rec) || !c.runningIDs(now, rec).Has(rec.Master):
		return fmt.Sprintf("%s has no live master to copy from", rec.Key)
	case id == rec.Master:
		return fmt.Sprintf("broker %d is the master: run lockstep admin switch first", id)
	case c.healthOf(rec, rec.Master) == wire.HealthDamaged || c.healthOf(rec, rec.Master) == wire.HealthFullAndDamaged:
		return fmt.Sprintf("the store of master %d is damaged, so a copy would not finish: switch to a healthy replica first", rec.Master)
	case !c.takesOrders(rec, id):
		return fmt.Sprintf("broker %d is not running, or runs an older version: empty its store directory except for brokerIdentity, and start it", id)
	case order.inForce(now, rec) && order.replica.Broker != id:
		return fmt.Sprintf("broker %d is being rebuilt: wait until it has restarted", order.replica.Broker)
	}
	return ""
}

// describeLog names a broker and the end of its log as last reported.
func (c *Controller) describeLog(rec *Record, id ha.BrokerID) string {
	o := c.registeredLife(rec.Key, rec.member(id))
	if o == nil {
		return fmt.Sprintf("broker %d (not heard from)", id)
	}
	return fmt.Sprintf("broker %d (epoch %d, offset %d)", id, o.report.lastEpoch, max(o.report.end, o.appended))
}
