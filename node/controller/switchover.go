package controller

import (
	"fmt"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

// switchover is an operator's request to move a live master. Heartbeat answers ask the
// master to drain and give up its authority (P20); an ordinary election follows. If the
// request ends before that, the master resumes.
type switchover struct {
	epoch    ha.MasterEpoch
	to       ha.BrokerID
	from     *read
	record   wire.AuditRecord
	deadline node.Time
}

func (c *Controller) switchRequest(now node.Now, id node.SessionID, f *wire.Frame) {
	if h, rec := c.replicaAction(now, id, f); rec != nil {
		c.beginSwitch(now, requester(id, f), rec, h.BrokerID, h.Consent)
	}
}

// hasLiveMaster reports whether the group has a master and needs no election.
func (c *Controller) hasLiveMaster(rec *Record) bool {
	cause, _ := c.need(rec, c.lead.watch(rec.Key))
	return rec.Elected() && cause == ""
}

// takesOrders reports whether a member is connected and knows switchovers and rebuilds.
func (c *Controller) takesOrders(rec *Record, id ha.BrokerID) bool {
	o := c.registeredLife(rec.Key, rec.member(id))
	return o != nil && o.closedAt == 0 && o.level >= feature.Operations
}

func (c *Controller) beginSwitch(now node.Now, r *read, rec *Record, to ha.BrokerID, k wire.Consent) {
	if to == rec.Master && c.hasLiveMaster(rec) {
		c.reply(r.session, r.frame, c.electAnswer(now, rec, wire.CodeSuccess, "it is the master"))
		return
	}
	to, why := c.switchTarget(now.Mono, rec, to)
	if why != "" {
		c.refuse(r.session, r.frame, wire.CodeElectMasterFailed, "%s", why)
		return
	}
	c.lead.watch(rec.Key).switchover = &switchover{epoch: rec.Epoch, to: to, from: r, deadline: now.Mono.Add(c.o.RequestTimeout),
		record: c.auditRecord(now, r, k, "switch", fmt.Sprintf("%s from broker %d to %d", rec.Key, rec.Master, to))}
	c.askForReport(rec, rec.Master)
}

// switchTarget checks or chooses the successor, or says why the master must stay.
func (c *Controller) switchTarget(now node.Time, rec *Record, want ha.BrokerID) (to ha.BrokerID, why string) {
	w := c.lead.watch(rec.Key)
	switch {
	case !c.hasLiveMaster(rec):
		return 0, fmt.Sprintf("%s has no live master to move; lockstep admin doctor says what its election waits for", rec.Key)
	case w.switchover != nil || w.electing != 0:
		return 0, "a switch or an election is under way: ask again"
	case !c.takesOrders(rec, rec.Master):
		return 0, fmt.Sprintf("master %d is disconnected or runs an older version: stop it with SIGTERM, which also hands over", rec.Master)
	}
	e := elect{exclude: rec.Master}
	e.candidates, _, _ = c.candidates(now, rec, -node.Never, rec.Master)
	var best *candidate
	for _, x := range e.pool(rec) {
		m := rec.member(x.life.Broker)
		fit := rec.Set.Has(m.ID) && m.Electable && c.registeredLife(rec.Key, m).closedAt == 0 && c.healthOf(rec, m.ID) <= c.healthOf(rec, rec.Master)
		if fit && (want == ha.NoBroker || want == m.ID) && (best == nil || x.priority < best.priority) {
			best = x
		}
	}
	switch {
	case best != nil:
		return best.life.Broker, ""
	case want == ha.NoBroker:
		return 0, fmt.Sprintf("the SyncStateSet %v has no live, healthy slave: start one and let it catch up", rec.Set)
	}
	return 0, fmt.Sprintf("broker %d is not a live, healthy member of the SyncStateSet %v: let it catch up, or choose another", want, rec.Set)
}

// preferTarget designates the switchover's target if its log is as long as the master's.
// The master may have given up for another cause, without draining.
func (c *Controller) preferTarget(rec *Record, s *switchover, e *elect) *elect {
	if s == nil || s.epoch != rec.Epoch || e.exclude != rec.Master || !rec.Set.Has(s.to) {
		return nil
	}
	master, target := c.registeredLife(rec.Key, rec.member(rec.Master)), c.registeredLife(rec.Key, rec.member(s.to))
	preferred := *e
	preferred.designated, preferred.unclean = s.to, false
	if master == nil || target == nil || target.appended < master.appended || preferred.choose(rec).winner == nil {
		return nil
	}
	return &preferred
}

// settleSwitch answers the operator once the epoch has changed or the time is up.
func (c *Controller) settleSwitch(now node.Now, rec *Record, w *watch) {
	switch s := w.switchover; {
	case s == nil:
	case rec.Epoch != s.epoch && rec.Master == s.to:
		c.endSwitch(w, c.electAnswer(now, rec, wire.CodeSuccess, ""))
	case rec.Epoch != s.epoch:
		c.endSwitch(w, answer{code: wire.CodeElectMasterFailed, remark: fmt.Sprintf("broker %d was elected instead of %d, which failed or fell behind", rec.Master, s.to)})
	case now.Mono >= s.deadline:
		c.endSwitch(w, answer{code: wire.CodeElectMasterFailed, remark: fmt.Sprintf("the hand-over did not finish within %v and is called off: check lockstep status and the slaves' lag", c.o.RequestTimeout)})
	}
}

func (c *Controller) endSwitch(w *watch, a answer) {
	if s := w.switchover; s != nil {
		c.reply(s.from.session, s.from.frame, a)
		w.switchover = nil
	}
}

// addOrders adds what an operator wants of a broker to its heartbeat answer.
func (c *Controller) addOrders(now node.Time, h *wire.BrokerHeartbeat, r *wire.HeartbeatResponse) {
	rec := c.state.group(Key{h.ClusterName, h.BrokerName})
	if rec == nil || !c.hasLiveMaster(rec) {
		return
	}
	w := c.lead.watch(rec.Key)
	if s := w.switchover; s != nil && s.epoch == rec.Epoch && h.BrokerID == rec.Master {
		r.SwitchTo, r.Again = s.to, true
	}
	r.Rebuild = w.rebuild.inForce(now, rec) && w.rebuild.replica == h.Of(h.BrokerID)
}
