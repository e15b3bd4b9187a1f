package ballot

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/ha"
	"lockstep/node/controller/internal/group"
	"lockstep/node/wire"
)

// The read quorum of an election (P21). Under a count policy, up to Record.MayLack of
// the set and the retained members lack any one acknowledged record. A log is therefore
// complete when it reaches as far as the logs of MayLack+1 of them, or as the master's.

// UncleanRemedy ends the reason of an election that waits for members.
const UncleanRemedy = "if they are gone for good, lockstep admin elect or enableElectUncleanMaster=true elects without them and may lose messages"

// Witnesses are the members whose reports count: they may hold acknowledged records and
// their stores are intact. The master knows where its log ends even while it stops.
func (c *Ballot) Witnesses(rec *group.Record) (out []*Candidate) {
	history := rec.History()
	for i := range c.Candidates {
		x := &c.Candidates[i]
		m := rec.Member(x.Life.Broker)
		if m == nil || m.Incarnation() != x.Life || !history.Has(m.ID) {
			continue
		}
		if m.Electable && x.End >= rec.Floor && (x.Ready != wire.ReadyNo || x.Life == rec.MasterAt) {
			out = append(out, x)
		}
	}
	return out
}

// complete keeps the candidates whose logs the witnesses prove complete.
func (c *Ballot) complete(rec *group.Record, pool []*Candidate) []*Candidate {
	if rec.MayLack == 0 {
		return pool
	}
	witnesses := c.Witnesses(rec)
	return slices.DeleteFunc(slices.Clone(pool), func(x *Candidate) bool { return !x.provenBy(witnesses, rec) })
}

func (x *Candidate) provenBy(witnesses []*Candidate, rec *group.Record) bool {
	covered := 0
	for _, w := range witnesses {
		if !x.Covers(w) {
			continue
		}
		// A master that restarted before its barrier may have lost the tail it won with.
		masterWithBarrier := w.Life.Broker == rec.Master && w.LastEpoch == rec.Epoch
		if w.Life == rec.MasterAt || masterWithBarrier {
			return true
		}
		covered++
	}
	return covered >= rec.ReadQuorum()
}

// awaitQuorum says for whom the election waits, or "" when the read quorum is not what
// stops it.
func (c *Ballot) awaitQuorum(rec *group.Record) string {
	var heard ha.IDs
	for _, w := range c.Witnesses(rec) {
		heard = append(heard, w.Life.Broker)
	}
	designatedUnheard := c.Designated != ha.NoBroker && !heard.Has(c.Designated)
	if rec.MayLack == 0 || len(heard) == 0 || designatedUnheard {
		return ""
	}
	var missing []string
	for _, id := range rec.History() {
		if !heard.Has(id) {
			missing = append(missing, fmt.Sprintf("%d (%s)", id, c.explain(rec, id)))
		}
	}
	why := fmt.Sprintf("others may hold acknowledged messages: a clean election needs a log as long as the master's or as those of %d of %v", rec.ReadQuorum(), rec.History())
	if len(missing) == 0 {
		return why
	}
	return fmt.Sprintf("%s; waiting for %s; %s", why, strings.Join(missing, ", "), UncleanRemedy)
}
