package controller

import (
	"slices"

	"lockstep/internal/event"
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

// Early elections (P22) replace a master whose process has exited without waiting for its
// heartbeat time-out or its lease. Closed and refused connections only prevent needless
// failovers. Safety comes from fencedBySuccessor, and holds if the master is still running.

// fencedBySuccessor reports whether promoting any other electable member stops the master's
// acknowledgements. Until a new master has committed its policy, the floor stops them.
func (r *Record) fencedBySuccessor() bool {
	belowFloor := r.Policy == ha.AckUnknown && int32(len(r.Set)) < r.MinInSync
	return r.MayLack == 0 && (r.Policy == ha.AckAll || belowFloor)
}

// suspect reports whether the group allows an early election, and its master's incarnation
// has no connection to this controller.
func (c *Controller) suspect(rec *Record) bool {
	m := rec.member(rec.Master)
	if m == nil || !c.o.EnableEarlyElection || rec.Level < feature.EarlyElection || !rec.fencedBySuccessor() {
		return false
	}
	o := c.registeredLife(rec.Key, m)
	return rec.Lost || o == nil || o.closedAt > 0
}

// electEarly probes a suspect master, and reports whether it proposed an election.
func (c *Controller) electEarly(now node.Now, rec *Record, w *watch) bool {
	e := c.prepareEarly(now.Mono, rec, w)
	if e != nil && !rec.Lost && !w.probe.refused {
		c.dialProbe(now.Mono, &w.probe, rec.member(rec.Master).Addr)
		return false
	}
	c.endProbe(&w.probe)
	if e == nil || !c.proposeElection(now, rec, w, e, nil) {
		return false
	}
	c.emit(event.Event{Kind: event.BrokerSilent, Group: rec.Group, Broker: rec.Master, Text: e.cause})
	return true
}

// prepareEarly returns the election that a refused probe would start, or nil.
func (c *Controller) prepareEarly(now node.Time, rec *Record, w *watch) *elect {
	if w.electing != 0 || !c.suspect(rec) {
		return nil
	}
	cause, _ := c.need(rec, w)
	if over, _ := c.leaseOver(now, rec, w); over && cause != "" {
		return nil // an ordinary election is due
	}
	detached := c.detachedSlaves(now, rec)
	// The master is excluded even after a restart: a copy of its store would not fence it.
	// That also rules out an all-back election.
	e := &elect{
		key: rec.Key, base: rec.Epoch, exclude: rec.Master, designated: ha.NoBroker, cause: "the master's process exited",
		gated: c.o.leaseOf(rec.Group) != LeaseOff, early: true,
	}
	heard, _, _ := c.candidates(now, rec, -node.Never, rec.Master)
	e.candidates = slices.DeleteFunc(heard, func(x candidate) bool { return !detached.Has(x.life.Broker) })
	if e.choose(rec).winner == nil {
		return nil
	}
	return c.passOverSick(rec, e)
}

// detachedSlaves are the live slaves of the set and the retained members, or nil while one
// of them still has a stream from the master.
func (c *Controller) detachedSlaves(now node.Time, rec *Record) (out ha.IDs) {
	for _, id := range rec.history().Without(rec.Master) {
		m := rec.member(id)
		switch o := c.registeredLife(rec.Key, m); {
		case c.silent(now, rec.Key, m), o != nil && o.closedAt > 0:
		case o == nil || !o.detached:
			return nil
		default:
			out = append(out, id)
		}
	}
	return out
}

// probe is a connection to a suspect master's client port. It stays open once accepted:
// an exiting process may close its listener last, and resets the probe when it does.
type probe struct {
	session node.SessionID // 0: none
	next    node.Time      // earliest next dial; 0 until a probe has ended
	refused bool
}

func (c *Controller) dialProbe(now node.Time, p *probe, addr string) {
	if p.session == 0 && now >= p.next {
		c.dials++
		p.session = node.Dialled | node.SessionID(c.dials)
		c.out.Dials = append(c.out.Dials, node.Dial{Session: p.session, Link: wire.Remoting, Addr: addr})
	}
}

func (c *Controller) endProbe(p *probe) {
	if p.session != 0 {
		c.hangUp(p.session)
	}
	*p = probe{}
}

// probeOf finds the probe that dialled a session, or nil.
func (c *Controller) probeOf(id node.SessionID) *probe {
	if c.lead == nil {
		return nil
	}
	for i := range c.state.Groups {
		if p := &c.lead.watch(c.state.Groups[i].Key).probe; p.session == id {
			return p
		}
	}
	return nil
}

// probeDown records how a probe ended. The first retry is immediate, later ones wait a tick.
func (c *Controller) probeDown(now node.Time, id node.SessionID, reason string) {
	if p := c.probeOf(id); p != nil {
		if p.next != 0 {
			now = now.Add(c.o.Tick)
		}
		*p = probe{next: max(now, 1), refused: node.DialRefused(reason)}
	}
}
