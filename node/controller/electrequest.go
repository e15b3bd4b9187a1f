package controller

import (
	"fmt"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

// electRequest handles code 1002: a broker that finds no master, or an operator that
// names one. It waits for a barrier, so that the answer is about the present record.
func (c *Controller) electRequest(now node.Now, id node.SessionID, f *wire.Frame) {
	var h wire.ElectMasterRequest
	if !c.decode(id, f, &h) || !c.checkNames(id, f, h.BrokerName) {
		return
	}
	if h.DesignateElect && h.BrokerID == ha.NoBroker {
		c.refuse(id, f, wire.CodeInvalidRequest, "request %d: designateElect without a brokerId: name the broker that shall lead", f.Head.Code)
		return
	}
	c.queueRead(now, &read{session: id, frame: f, kind: f.Head.Code, key: Key{h.ClusterName, h.BrokerName}, elect: &h})
}

// electAfterBarrier decides what an elect request gets: the present master, an
// election, or why there is none now.
func (c *Controller) electAfterBarrier(now node.Now, r *read) {
	h := r.elect
	c.news()
	k, err := c.state.resolve(r.key)
	if err != nil {
		c.refuse(r.session, r.frame, wire.CodeInvalidRequest, "%v", err)
		return
	}
	rec := c.state.group(k)
	if rec == nil {
		c.refuse(r.session, r.frame, wire.CodeBrokerNeedsRegister, "broker group %s is unknown: register first", k)
		return
	}
	r.key = k
	if m := rec.member(h.BrokerID); h.BrokerID != ha.NoBroker && (m == nil || !m.Registered) {
		c.refuse(r.session, r.frame, wire.CodeBrokerNeedsRegister, "broker %d of %s is not registered: register first", h.BrokerID, k)
		return
	}
	w := c.lead.watch(k)
	c.watchMaster(now, rec, w)
	if h.DesignateElect {
		c.designate(now, r, rec, w)
		return
	}
	cause, exclude := c.need(rec, w)
	switch {
	case cause == "":
		c.reply(r.session, r.frame, c.electAnswer(now, rec, wire.CodeMasterStillExist, "the master is alive"))
	case w.electing != 0:
		c.electRefused(r, "an election is under way: ask again")
	default:
		e, why := c.prepare(now, rec, w, cause, exclude)
		if why != "" {
			c.block(rec, w, why, e != nil)
			c.electRefused(r, why)
			return
		}
		c.proposeElection(now, rec, w, e, r)
	}
}

// electRefused answers that nobody was elected: nothing changed.
func (c *Controller) electRefused(r *read, why string) {
	code := wire.CodeElectMasterFailed
	if r.elect.BrokerID == ha.NoBroker {
		code = wire.CodeMasterNotAvailable
	}
	c.refuse(r.session, r.frame, code, "%s", why)
}

// designate serves an operator's choice. A live master is asked to hand over. One that
// cannot be asked is not replaced while it may hold a lease.
func (c *Controller) designate(now node.Now, r *read, rec *Record, w *watch) {
	id := r.elect.BrokerID
	if rec.Elected() && rec.Master == id && !rec.Lost {
		c.reply(r.session, r.frame, c.electAnswer(now, rec, wire.CodeMasterStillExist, "it is the master"))
		return
	}
	if !r.elect.Known() && c.hasLiveMaster(rec) && c.takesOrders(rec, rec.Master) {
		c.beginSwitch(now, r, rec, id, wire.Consent{})
		return
	}
	// Without a record, a designation does not wait for the other replicas (P17).
	if !rec.Elected() && rec.Highest > 0 && !acl.Holds(r.frame, acl.Node) && !c.mayLoseData(r) {
		return
	}
	over, since := c.leaseOver(now.Mono, rec, w)
	switch {
	case w.electing != 0:
		c.electRefused(r, "an election is under way: ask again")
		return
	case !over:
		c.electRefused(r, "the present master may still hold a lease: stop it, it hands over before it exits")
		return
	}
	e := &elect{
		key: rec.Key, base: rec.Epoch, exclude: ha.NoBroker, designated: id, cause: "designated",
		unclean: c.o.EnableElectUncleanMaster, unknownReady: c.o.ElectUnknownReadiness,
		gated: c.o.leaseOf(rec.Group) != LeaseOff || !rec.Elected(),
	}
	var late ha.IDs
	var quiet []candidate
	e.candidates, quiet, late = c.candidates(now.Mono, rec, since, ha.NoBroker)
	ch := e.choose(rec)
	switch better := e.outdone(rec, ch, quiet); {
	case len(late) > 0 && now.Mono < since.Add(3*c.o.BrokerHeartbeatInterval):
		c.electRefused(r, fmt.Sprintf("waiting for a report of %v: ask again", late))
	case ch.winner == nil:
		c.electRefused(r, ch.why)
	case better != ha.NoBroker && !e.unclean:
		c.electRefused(r, fmt.Sprintf("broker %d may hold acknowledged messages that %d lacks: designate it, or wait until both hold the same", better, id))
	default:
		c.proposeElection(now, rec, w, e, r)
	}
}
