package election

import (
	"cmp"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/controller/internal/config"
	"lockstep/node/controller/internal/env"
	"lockstep/node/controller/internal/group"
	"lockstep/node/controller/internal/liveness"
	"lockstep/node/controller/internal/state"
	"lockstep/node/wire"
)

// Elections decides when a group gets a new master, and grants the leases in between.
type Elections struct {
	env     *env.Env
	o       *config.Options
	state   *state.State
	brokers *liveness.View
	raft    Log

	lead      *tenure       // nil unless this node leads
	Detection time.Duration // of the last election; 0 if there was none
}

// NewElections returns the elections of a controller that does not lead. Connect must follow.
func NewElections(en *env.Env, brokers *liveness.View) *Elections {
	return &Elections{env: en, o: en.Options, state: en.State, brokers: brokers}
}

// Connect sets the log to which elections are proposed.
func (el *Elections) Connect(log Log) { el.raft = log }

// tenure is everything that belongs to one term of leading and ends with it.
// None of it is replicated: a new leader starts from "everybody is alive until
// proven silent" and from "the old leader may have granted a lease until my term
// began".
type tenure struct {
	term     uint64
	since    node.Time // the term began, on this node's clock
	nextScan node.Time
	pace     scanPace
	watches  map[group.Key]*watch
	grants   uint64 // lease grants given, for generations
	// calm: the last look at groups and controllers found nothing to do and nothing that
	// time alone would bring; only the scan, or news, can change that.
	calm env.Mark
}

// watch is the leader's view of one group.
type watch struct {
	silent   bool      // the master passed its heartbeat deadline
	silentAt node.Time // when it did
	unready  bool      // the master has said for a time-out that its store may not be promoted
	blocked  obstacle  // why a needed election does not happen; zero when none is needed
	awaited  ha.IDs    // whose next report that is
	electing uint64    // sequence of an election command without result, 0 none
	firstAt  node.Time // when the group was first seen with a registered member; 0 not yet

	// Lease of the authority below, as granted in this term.
	granted ha.Authority
	until   node.Time // it has surely ended then

	fenced   ha.Authority // authority whose holder confirmed to have stopped
	fencedAt node.Time    // when that became known
	// finalEnd is where that holder's log ended then; 0 unknown. It outlasts its restart (P25).
	finalEnd ha.LogOffset
	lostAt   node.Time // when a later life of the master was first seen; 0 while there is none

	doubt     doubt
	witnesses witnessWait
	fence     fence

	reach      reach
	switchover *switchover
	rebuild    *rebuildOrder

	probe   probe
	notices []*notice // ascending by broker id
}

func (l *tenure) watch(k group.Key) *watch {
	w := l.watches[k]
	if w == nil {
		w = &watch{}
		l.watches[k] = w
	}
	return w
}

// dialler finds the probe or the notice that dialled a session. A nil tenure has none.
func (l *tenure) dialler(id node.SessionID) (*probe, *notice) {
	if l == nil {
		return nil, nil
	}
	for _, w := range l.watches { // tidy:unordered a session has one owner
		if w.probe.session == id {
			return &w.probe, nil
		}
		for _, n := range w.notices {
			if n.session == id {
				return nil, n
			}
		}
	}
	return nil, nil
}

// BeginTerm starts a term of leading.
func (el *Elections) BeginTerm(term uint64, now node.Time) {
	el.lead = &tenure{term: term, since: now, nextScan: now, watches: map[group.Key]*watch{}}
	el.brokers.BeginJudging(now)
}

// EndTerm ends the switchovers, probes and notices of a term.
func (el *Elections) EndTerm() {
	for i := range el.state.Groups {
		el.endSwitch(el.lead.watch(el.state.Groups[i].Key), env.Answer{Code: wire.CodeSystemError, Remark: "the leading controller changed and the outcome is unknown: check lockstep status"})
		el.lead.watch(el.state.Groups[i].Key).probe.end(el.env)
		for _, n := range el.lead.watch(el.state.Groups[i].Key).notices {
			if n.session != 0 {
				el.env.HangUp(n.session)
			}
		}
	}
	el.lead = nil
	el.brokers.EndJudging()
}

// RecordApplied keeps the leader's view in step with a command that was applied.
func (el *Elections) RecordApplied(cmd state.Command, out state.Outcome) {
	if cleaned, ok := cmd.(*state.Clean); ok && out.OK() {
		el.forgetCleaned(cleaned)
	}
	if a, ok := cmd.(*state.Alter); ok && out.OK() {
		el.brokers.Admit(el.state.Group(a.Key))
	}
	if _, ok := cmd.(*state.Doubt); ok && el.lead != nil {
		for i := range el.state.Groups {
			el.lead.watch(el.state.Groups[i].Key).doubt = doubt{since: max(el.env.Settled, 1)}
		}
	}
	e, ok := cmd.(*state.Elect)
	if !ok || !out.OK() {
		return
	}
	el.brokers.Admit(el.state.Group(e.Key))
	if el.lead == nil {
		return
	}
	w := el.lead.watch(e.Key)
	w.silent, w.blocked, w.lostAt, w.witnesses, w.fence = false, obstacle{}, 0, witnessWait{}, fence{}
	w.doubt.weighed = w.doubt.since != 0
	for _, n := range w.notices {
		n.at, n.pause = 0, 0
	}
}

// Unlock frees a group whose election command has its result, also one whose
// requester was already told "unknown".
func (el *Elections) Unlock(sequence uint64) {
	for i := range el.state.Groups {
		w := el.lead.watch(el.state.Groups[i].Key)
		if w.electing == sequence {
			w.electing = 0
		}
	}
}

// forgetCleaned drops the soft state of removed brokers.
func (el *Elections) forgetCleaned(cmd *state.Clean) {
	removed := func(id ha.BrokerID) bool { return len(cmd.IDs) == 0 || cmd.IDs.Has(id) }
	el.brokers.Forget(cmd.Key, removed)
	if el.lead == nil {
		return
	}
	w := el.lead.watch(cmd.Key)
	for i := len(w.notices) - 1; i >= 0; i-- {
		if id := w.notices[i].id; removed(id) {
			w.endNotice(el.env, id)
		}
	}
	if len(cmd.IDs) == 0 {
		w.probe.end(el.env)
		el.endSwitch(w, env.Answer{Code: wire.CodeElectMasterFailed, Remark: "the group was removed"})
		delete(el.lead.watches, cmd.Key)
	}
}

// DialUp takes a dialled session for a probe or a notice, or closes it.
func (el *Elections) DialUp(id node.SessionID) {
	if p, n := el.lead.dialler(id); n != nil {
		n.up = true
	} else if p == nil {
		el.env.HangUp(id) // its term is over
	}
}

// DialDown records the end of a probe's or a notice's session.
func (el *Elections) DialDown(now node.Now, id node.SessionID, reason string) {
	if p, n := el.lead.dialler(id); n != nil {
		n.session, n.up, n.at = 0, false, max(n.at, now.Mono.Add(el.o.RedialPause))
	} else if p != nil {
		p.down(now.Mono, el.o.Tick, reason)
	}
}

// BlockedBy says why a group that needs an election gets none, or for whom its master waits. It is "" otherwise.
func (el *Elections) BlockedBy(k group.Key) string {
	rec, w := el.state.Group(k), el.lead.watch(k)
	return cmp.Or(el.explain(rec, w.blocked), el.explainDoubt(el.env.Settled, rec, w.doubt))
}
