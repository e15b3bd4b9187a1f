package liveness

import (
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/controller/internal/config"
	"lockstep/node/controller/internal/group"
)

// WritesUnanswered reports whether a silent master gets more time, because its heartbeats arrive and
// only their answers are lost. Without leases it goes on acknowledging what a successor would lack.
func (lv *View) WritesUnanswered(now node.Time, rec *group.Record) bool {
	if rec.Lost || lv.o.LeaseOf(rec.Group) != config.LeaseOff || rec.FencedBySuccessor() {
		return false
	}
	o := lv.RegisteredLife(rec.Key, rec.Member(rec.Master))
	return o != nil && o.Arrived > o.At && now < min(o.Arrived.Add(o.Timeout), o.At.Add(3*o.Timeout))
}

// AwaitedBeforeTerm is when an earlier leader began to wait for missing members (P25), by what this
// controller heard as a follower; Never if the wait belongs to this term. Without it, leaders that
// change often would wait for ever. Each missing member still gets its time-out in this term.
func (lv *View) AwaitedBeforeTerm(rec *group.Record, missing ha.IDs) node.Time {
	since, timeout := max(lv.env.Started, lv.env.Awake), lv.o.HeartbeatTimeout
	for _, id := range rec.History() {
		switch o := lv.Newest(rec.Key, id); {
		case o == nil:
		case missing.Has(id):
			since, timeout = max(since, o.Arrived), max(timeout, o.Timeout)
		default:
			since = max(since, o.Since)
		}
	}
	since = since.Add(max(timeout, lv.o.LeaseDuration))
	if since >= lv.since { // no wait begins before the old master's end
		return node.Never
	}
	return max(since, lv.since.Add(timeout-lv.o.RestartedElectionWait))
}
