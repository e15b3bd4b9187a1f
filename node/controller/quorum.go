package controller

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/ha"
	"lockstep/node/wire"
)

// The read quorum of an election (P21). Under a count policy, up to Record.MayLack of
// the set and the retained members lack any one acknowledged record. A log is therefore
// complete when it reaches as far as the logs of MayLack+1 of them, or as the master's.

// uncleanRemedy ends the reason of an election that waits for members.
const uncleanRemedy = "if they are gone for good, lockstep admin elect or enableElectUncleanMaster=true elects without them and may lose messages"

// commitPolicy records the master's policy with the set that was just committed. The
// master proposes only sets that hold every acknowledged record as often as its policy
// asks. While members are retained, the bound of the set they came from still applies.
func (r *Record) commitPolicy(policy ha.AckPolicy) {
	r.Policy = policy
	if len(r.Retained) == 0 {
		r.MayLack = 0
	}
	if policy >= 2 {
		r.MayLack = max(r.MayLack, int32(len(r.Set))-int32(policy))
	}
}

// reach is the end of a member's log as an election compares it. A durable end says too
// little of a member that acknowledges before it syncs, and a crash ends such a
// member's claim. A master that cannot win is taken at its whole log too.
func (o *observation) reach(rec *Record) ha.LogOffset {
	leaving := o.life == rec.MasterAt && (o.handOver || o.report.ready == wire.ReadyNo)
	if rec.MayLack > 0 && (o.report.class == ha.ClassReceived || leaving) {
		return max(o.report.end, o.appended)
	}
	return o.report.end
}

// witnesses are the members whose reports count: they may hold acknowledged records and
// their stores are intact. The master knows where its log ends even while it stops.
func (c *elect) witnesses(rec *Record) (out []*candidate) {
	history := rec.history()
	for i := range c.candidates {
		x := &c.candidates[i]
		m := rec.member(x.life.Broker)
		if m == nil || m.Incarnation() != x.life || !history.Has(m.ID) {
			continue
		}
		if m.Electable && x.end >= rec.Floor && (x.ready != wire.ReadyNo || x.life == rec.MasterAt) {
			out = append(out, x)
		}
	}
	return out
}

// readQuorum is how many witnesses prove a log complete without the master's report.
func (r *Record) readQuorum() int { return min(int(r.MayLack)+1, len(r.history())) }

// complete keeps the candidates whose logs the witnesses prove complete.
func (c *elect) complete(rec *Record, pool []*candidate) []*candidate {
	if rec.MayLack == 0 {
		return pool
	}
	witnesses := c.witnesses(rec)
	return slices.DeleteFunc(slices.Clone(pool), func(x *candidate) bool { return !x.provenBy(witnesses, rec) })
}

func (x *candidate) provenBy(witnesses []*candidate, rec *Record) bool {
	covered := 0
	for _, w := range witnesses {
		if cmp.Or(cmp.Compare(x.lastEpoch, w.lastEpoch), cmp.Compare(x.end, w.end)) < 0 {
			continue
		}
		// A master that restarted before its barrier may have lost the tail it won with.
		if w.life == rec.MasterAt || w.life.Broker == rec.Master && w.lastEpoch == rec.Epoch {
			return true
		}
		covered++
	}
	return covered >= rec.readQuorum()
}

// awaitQuorum says for whom the election waits, or "" when the read quorum is not what
// stops it.
func (c *elect) awaitQuorum(rec *Record) string {
	var heard ha.IDs
	for _, w := range c.witnesses(rec) {
		heard = append(heard, w.life.Broker)
	}
	if rec.MayLack == 0 || len(heard) == 0 || c.designated != ha.NoBroker && !heard.Has(c.designated) {
		return ""
	}
	var missing []string
	for _, id := range rec.history() {
		if !heard.Has(id) {
			missing = append(missing, fmt.Sprintf("%d (%s)", id, c.explain(rec, id)))
		}
	}
	why := fmt.Sprintf("others may hold acknowledged messages: a clean election needs a log as long as the master's or as those of %d of %v", rec.readQuorum(), rec.history())
	if len(missing) == 0 {
		return why
	}
	return fmt.Sprintf("%s; waiting for %s; %s", why, strings.Join(missing, ", "), uncleanRemedy)
}
