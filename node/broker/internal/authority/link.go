package authority

import (
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/role"
	"lockstep/node/wire"
)

// Link is the connection to the controllers: registration, heartbeats, polls and notices.
type Link struct {
	o         *config.Options
	env       *env.Env
	role      *role.State
	log       *commitlog.Log
	store     *commitlog.Store
	authority *Authority
	quorum    Quorum

	reg      registrar
	probes   probes
	withheld withheld
	refusal  string // why the controllers do not register this broker
}

// Connect sets what this part works with. It comes before any other call.
func (ln *Link) Connect(o *config.Options, e *env.Env, r *role.State, log *commitlog.Log, store *commitlog.Store, auth *Authority, quorum Quorum) {
	ln.o, ln.env, ln.role, ln.log, ln.store, ln.authority, ln.quorum = o, e, r, log, store, auth, quorum
}

// Open lists the controllers and decides where registration begins.
func (ln *Link) Open() {
	ln.reg.start(ln.o.ControllerAddr)
	ln.reg.step = firstStep(ln.store.ID(), ln.store.UnprovenID())
}

// ControllerUp records a new session to a controller.
func (ln *Link) ControllerUp(s node.SessionID) {
	if c := ln.reg.conn(s); c != nil {
		*c = controllerConn{Uplink: ln.env.UplinkUp(&c.Uplink, s), listed: c.listed}
		ln.reg.nextLookup = min(ln.reg.nextLookup, ln.env.Now.Mono)
	}
}

// ControllerDown records the end of one.
func (ln *Link) ControllerDown(s node.SessionID) {
	if c := ln.reg.conn(s); c != nil {
		if s == c.Spare {
			c.Spare = 0
		} else {
			*c = controllerConn{Uplink: ln.env.UplinkDown(&c.Uplink), listed: c.listed}
		}
	}
}

// Deadline is when a controller is next owed something.
func (ln *Link) Deadline() node.Time {
	g, d := &ln.reg, node.Never
	for _, c := range g.conns {
		switch {
		case c.Session == 0:
			d = min(d, c.Next)
		case c.Up && ln.store.BrokerID() > 0 && g.registered:
			d = min(d, c.Next)
		}
		d = min(d, c.SpareDue(ln.o.ControllerSilence()), c.WatchDue())
	}
	d = min(d, ln.probes.deadline(), ln.noticeDeadline(), g.nextLookup, g.main.Deadline(ln.RequestTimeout()), g.poll.Deadline(ln.RequestTimeout()))
	if g.leaderSession() != 0 && !ln.store.Failed() {
		if !g.main.Open && ln.stepWaitsForTime() {
			d = min(d, g.nextStep)
		}
		if !g.poll.Open && g.registered {
			d = min(d, g.nextPoll)
		}
	}
	return d
}

// ControllerFrame hands an answer to the request it answers; a late one finds none.
func (ln *Link) ControllerFrame(s node.SessionID, f *wire.Frame) {
	c := ln.reg.conn(s)
	if c == nil {
		return
	}
	if ln.env.Audit != nil {
		c.AuditAnswer(ln.env.Now.Mono)
	}
	c.Heard()
	if !f.Head.Response() {
		switch f.Head.Code {
		case wire.ReqReportNow:
			ln.Hurry()
		case wire.ReqRoleChanged:
			_ = ln.roleNotice(f) // one-way: a notice that cannot be read is none
		}
		return
	}
	for i := range c.beats {
		if c.beats[i].Answers(s, f) {
			ln.heartbeatAnswer(c, &c.beats[i], f)
			return
		}
	}
	if ln.authority.audit != nil {
		ln.auditAnswer(s, f)
	}
	switch {
	case c.lookup.Answers(s, f):
		ln.lookupAnswer(c, f)
	case ln.reg.main.Answers(s, f):
		ln.stepAnswer(f)
	case ln.reg.poll.Answers(s, f):
		ln.pollAnswer(f)
	case ln.authority.stop.elect.Answers(s, f):
		ln.authority.handoverAnswer(f)
	default:
		ln.quorum.AlterAnswer(s, f)
	}
}

// stepWaitsForTime reports whether the step's request is only waiting for its
// pause: the others wait for a file, a poll or another condition.
func (ln *Link) stepWaitsForTime() bool {
	switch ln.reg.step {
	case stepNextID, stepRecallID, stepApplyID:
		return true
	case stepRegister:
		return ln.store.Raising() == 0
	case stepElect:
		return ln.authority.promotable() && !ln.o.AsyncLearner
	}
	return false
}

// LeaderSession is the session to the controllers' leader, or 0.
func (ln *Link) LeaderSession() node.SessionID { return ln.reg.leaderSession() }
