package election

import (
	"slices"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/controller/internal/env"
	"lockstep/node/controller/internal/group"
	"lockstep/node/controller/internal/rule"
	"lockstep/node/controller/internal/state"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

// electAsk is a request for an election with its header.
type electAsk struct {
	*env.Request
	elect *wire.ElectMasterRequest
}

// ElectRequest handles code 1002: a broker that finds no master, or an operator that
// names one. It waits for a barrier, so that the answer is about the present record.
func (el *Elections) ElectRequest(now node.Now, id node.SessionID, f *wire.Frame) {
	var h wire.ElectMasterRequest
	if !el.env.Decode(id, f, &h) || !el.env.CheckNames(id, f, h.BrokerName) {
		return
	}
	if h.DesignateElect && h.BrokerID == ha.NoBroker {
		el.env.Refuse(id, f, wire.CodeInvalidRequest, "request %d: designateElect without a brokerId: name the broker that shall lead", f.Head.Code)
		return
	}
	r := &electAsk{env.Requester(id, f), &h}
	el.raft.QueueRead(now, r.Request, func(now node.Now) { el.electAfterBarrier(now, r) }, nil)
}

// electAfterBarrier decides what an elect request gets: the present master, an
// election, or why there is none now.
func (el *Elections) electAfterBarrier(now node.Now, r *electAsk) {
	h := r.elect
	el.env.News()
	k, err := el.state.Resolve(group.Key{Cluster: h.ClusterName, Group: h.BrokerName})
	if err != nil {
		el.env.Refuse(r.Session, r.Frame, wire.CodeInvalidRequest, "%v", err)
		return
	}
	rec := el.state.Group(k)
	if rec == nil {
		el.env.Refuse(r.Session, r.Frame, wire.CodeBrokerNeedsRegister, "broker group %s is unknown: register first", k)
		return
	}
	if m := rec.Member(h.BrokerID); h.BrokerID != ha.NoBroker && (m == nil || !m.Registered) {
		el.env.Refuse(r.Session, r.Frame, wire.CodeBrokerNeedsRegister, "broker %d of %s is not registered: register first", h.BrokerID, k)
		return
	}
	w := el.lead.watch(k)
	el.watchMaster(now, rec, w)
	if h.DesignateElect {
		el.designate(now, r, rec, w)
		return
	}
	why := el.need(rec, w)
	switch {
	case why == noCause:
		el.env.Reply(r.Session, r.Frame, el.electAnswer(now.Mono, rec, wire.CodeMasterStillExist, "the master is alive"))
	case w.electing != 0:
		el.electRefused(r, "an election is under way: ask again")
	default:
		if p := el.prepareNeeded(now.Mono, rec, w, why); p != nil {
			el.propose(now, rec, w, p, r.Request)
		} else {
			el.electRefused(r, el.explain(rec, w.blocked))
		}
	}
}

// electRefused answers that nobody was elected: nothing changed.
func (el *Elections) electRefused(r *electAsk, why string) {
	code := wire.CodeElectMasterFailed
	if r.elect.BrokerID == ha.NoBroker {
		code = wire.CodeMasterNotAvailable
	}
	el.env.Refuse(r.Session, r.Frame, code, "%s", why)
}

// designate serves an operator's choice. A live master is asked to hand over. One that
// cannot be asked is not replaced while it may hold a lease.
func (el *Elections) designate(now node.Now, r *electAsk, rec *group.Record, w *watch) {
	id := r.elect.BrokerID
	if rec.Elected() && rec.Master == id && !rec.Lost {
		el.env.Reply(r.Session, r.Frame, el.electAnswer(now.Mono, rec, wire.CodeMasterStillExist, "it is the master"))
		return
	}
	if !r.elect.Known() && el.hasLiveMaster(rec) && el.takesOrders(rec, rec.Master) {
		el.beginSwitch(now, r.Request, rec, id, wire.Consent{})
		return
	}
	// Without a record, a designation does not wait for the other replicas (P17).
	if !rec.Elected() && rec.Highest > 0 && !acl.Holds(r.Frame, acl.Node) && !el.env.MayLoseData(r.Request) {
		return
	}
	switch {
	case w.electing != 0:
		el.electRefused(r, "an election is under way: ask again")
		return
	case !el.LeaseEnded(now.Mono, rec):
		el.electRefused(r, "the present master may still hold a lease: stop it, it hands over before it exits")
		return
	}
	a := attempt{cause: causeDesignated, target: id, waived: rule.Waivers{Quorum: !rec.Elected() && !rec.Distrusted()}}
	p, stopped := el.prepare(now.Mono, rec, w, a)
	// With enableElectUncleanMaster, an operator's choice is a forced one. A stopping master's is not.
	if stopped.delay == delayTarget && el.o.EnableElectUncleanMaster && rec.Elected() && !r.elect.Known() {
		a.waived.Longest = true
		p, stopped = el.prepare(now.Mono, rec, w, a)
	}
	if p == nil {
		el.electRefused(r, el.explain(rec, stopped))
		return
	}
	el.propose(now, rec, w, p, r.Request)
}

// describeElection describes the record of k after an election command.
func (el *Elections) describeElection(k group.Key) func(node.Now, state.Outcome) env.Answer {
	return func(now node.Now, out state.Outcome) env.Answer {
		if rec := el.state.Group(k); rec != nil && (out.OK() || out.Code == wire.CodeMasterStillExist) {
			return el.electAnswer(now.Mono, rec, out.Code, out.Remark)
		}
		return env.Answer{}
	}
}

// electAnswer reports the record after an election, or the master that stays. The
// group's addresses are present on success only.
func (el *Elections) electAnswer(now node.Time, rec *group.Record, code int32, remark string) env.Answer {
	h := wire.ElectMasterResponse{MasterBrokerID: rec.Master, MasterEpoch: rec.Epoch, SyncStateSetEpoch: rec.SetEpoch, MasterView: el.MasterView(now, rec)}
	if m := rec.Member(rec.Master); m != nil {
		h.MasterAddress = m.Addr
	}
	b := wire.ElectMasterBody{SyncStateSet: slices.Clone(rec.Set)}
	if code == wire.CodeSuccess {
		b.Group = &wire.BrokerMemberGroup{Cluster: rec.Cluster, BrokerName: rec.Group, BrokerAddrs: map[int64]string{}}
		for i := range rec.Members {
			b.Group.BrokerAddrs[int64(rec.Members[i].ID)] = rec.Members[i].Addr
		}
	}
	return env.Answer{Code: code, Remark: remark, Ext: wire.EncodeExt(h), Body: wire.MarshalBody(b)}
}
