package election

import (
	"lockstep/internal/event"
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/controller/internal/group"
)

// Early elections (P22) replace a master whose process has exited without waiting for its
// heartbeat time-out, and one that has exited or is silent without waiting for its lease. Closed
// and refused connections and the slaves' reports only prevent needless
// failovers. Safety comes from the rule's clause Fence, and holds if the master is still running.

// suspect reports whether the group allows an early election, and its master's incarnation
// has no connection to this controller.
func (el *Elections) suspect(rec *group.Record) bool {
	m := rec.Member(rec.Master)
	if m == nil || !el.electsEarly(rec, feature.EarlyElection) {
		return false
	}
	o := el.brokers.RegisteredLife(rec.Key, m)
	return rec.Lost || o == nil || o.ClosedAt > 0
}

// electsEarly reports whether the group allows the early elections of a feature level.
func (el *Elections) electsEarly(rec *group.Record, level feature.Level) bool {
	return el.o.EnableEarlyElection && rec.Level >= level && rec.FencedBySuccessor()
}

// electEarly probes a suspect master, and reports whether it proposed an election.
func (el *Elections) electEarly(now node.Now, rec *group.Record, w *watch) bool {
	p := el.prepareEarly(now.Mono, rec, w)
	switch {
	case p == nil:
		w.probe.end(el.env)
		return false
	case !rec.Lost && !w.probe.refused && !el.replacesSilent(rec, w):
		w.probe.dial(el.env, now.Mono, rec.Member(rec.Master).Addr)
		return false
	case !el.propose(now, rec, w, p, nil):
		return false // the probe's result stands until the log takes changes again
	}
	w.probe.end(el.env)
	if !w.silent {
		el.env.Emit(event.Event{Kind: event.BrokerSilent, Group: rec.Group, Broker: rec.Master, Text: p.Cause})
	}
	return true
}

// replacesSilent reports whether an early election may go ahead for the master's silence alone. That is worth it
// only if the candidates can write without the master.
func (el *Elections) replacesSilent(rec *group.Record, w *watch) bool {
	return w.silent && el.electsEarly(rec, feature.SilentElection) && len(el.peers(el.env.Settled, rec)) >= needed(rec)
}

// prepareEarly returns the election that a refused probe would start, or nil.
func (el *Elections) prepareEarly(now node.Time, rec *group.Record, w *watch) *proposal {
	if w.electing != 0 {
		return nil
	}
	looksDead := el.suspect(rec) || el.replacesSilent(rec, w)
	if !looksDead {
		return nil
	}
	why := el.need(rec, w)
	ordinaryIsDue := why != noCause && el.LeaseEnded(now, rec)
	if ordinaryIsDue || !el.slavesDetached(now, rec) {
		return nil
	}
	if el.suspect(rec) {
		why = causeExited
	}
	p, _ := el.prepare(now, rec, w, attempt{cause: why, target: ha.NoBroker, early: true})
	return p
}

// slavesDetached reports whether no live slave of the set, or retained member, has a stream from the master.
func (el *Elections) slavesDetached(now node.Time, rec *group.Record) bool {
	for _, id := range rec.History().Without(rec.Master) {
		m := rec.Member(id)
		switch o := el.brokers.RegisteredLife(rec.Key, m); {
		case el.brokers.Silent(now, rec.Key, m), o != nil && o.ClosedAt > 0:
		case o == nil || !o.Detached:
			return false
		}
	}
	return true
}
