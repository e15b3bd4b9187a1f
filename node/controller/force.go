package controller

import (
	"fmt"
	"strings"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

const forceRemedy = "if a replica is gone for good, designate a master with lockstep admin elect, which may lose messages"

// forceRequest elects a live broker of a group whose election is stuck. It waives the
// SyncStateSet, but never the old master's lease.
func (c *Controller) forceRequest(now node.Now, id node.SessionID, f *wire.Frame) {
	r := requester(id, f)
	h, rec := c.replicaAction(now, id, f)
	if rec == nil || !c.upgraded(r) {
		return
	}
	w := c.lead.watch(rec.Key)
	c.watchMaster(now, rec, w)
	over, since := c.leaseOver(now.Mono, rec, w)
	e := &elect{key: rec.Key, base: rec.Epoch, exclude: ha.NoBroker, designated: h.BrokerID, cause: "forced", forced: true,
		unknownReady: c.o.ElectUnknownReadiness, gated: rec.Elected() && c.o.leaseOf(rec.Group) != LeaseOff}
	e.candidates, _, _ = c.candidates(now.Mono, rec, since, ha.NoBroker)
	switch ch := e.choose(rec); {
	case c.hasLiveMaster(rec):
		c.refuse(id, f, wire.CodeMasterStillExist, "master %d is alive or has not timed out yet: lockstep admin switch moves a live master", rec.Master)
	case !over:
		c.refuse(id, f, wire.CodeElectMasterFailed, "the old master may hold a lease for another %d ms: ask again", since.Sub(now.Mono).Milliseconds())
	case w.electing != 0 || len(w.awaited) > 0:
		c.refuse(id, f, wire.CodeElectMasterFailed, "an election is under way: ask again")
	case ch.winner == nil:
		c.refuse(id, f, wire.CodeElectMasterFailed, "%s", ch.why)
	default:
		e.designated = ch.winner.life.Broker
		record := c.auditRecord(now, r, h.Consent, "elect", fmt.Sprintf("%s broker %d", rec.Key, e.designated))
		if c.accepted(r, h.Consent, &record, c.electionRisk(rec, ch.winner)) {
			w.electing, _ = c.propose(now, &audited{record, e}, r)
		}
	}
}

// force chooses the designated or best live broker, in or out of the SyncStateSet.
func (c *elect) force(rec *Record, pool []*candidate) choice {
	switch win := c.best(pool, func(*candidate, *Member) bool { return true }, rec); {
	case win != nil:
		return choice{winner: win, why: "unclean", unclean: true}
	case c.designated != ha.NoBroker:
		return nobody("broker %d cannot be the master: %s", c.designated, c.explain(rec, c.designated))
	}
	return nobody("no broker of %s has reported a promotable store: start one, and ask again", rec.Key)
}

// electionRisk says what an unclean election of win can lose.
func (c *Controller) electionRisk(rec *Record, win *candidate) string {
	others, longest := []string{}, rec.Floor
	for i := range rec.Members {
		m := &rec.Members[i]
		if m.ID == win.life.Broker {
			continue
		}
		others = append(others, c.describeLog(rec, m.ID))
		if o := c.registeredLife(rec.Key, m); o != nil {
			longest = max(longest, o.report.end)
		}
	}
	amount := "an unknown amount"
	if longest > win.end {
		amount = fmt.Sprintf("at least %d bytes", longest-win.end)
	}
	risk := fmt.Sprintf("Messages, topics and offsets that %s lacks are lost: %s. The other replicas truncate their logs to it.", c.describeLog(rec, win.life.Broker), amount)
	if len(others) > 0 {
		risk += " Last reports: " + strings.Join(others, ", ") + "."
	}
	return risk
}

// auditElection attaches a record to a switchover, and to an election that can lose messages.
func (c *Controller) auditElection(now node.Now, rec *Record, w *watch, e *elect, from *read) command {
	recordLost := !rec.Elected() && rec.Highest > 0
	if ch := e.choose(rec); ch.why == "unclean" || ch.why == "designated" && recordLost {
		record := wire.AuditRecord{UnixMillis: now.Wall, User: "controller " + c.o.SelfID}
		if from != nil && from.elect.DesignateElect {
			record = c.auditRecord(now, from, wire.Consent{}, "", "")
		}
		record.Action, record.Target = "elect", clip(fmt.Sprintf("%s broker %d", rec.Key, ch.winner.life.Broker), maxText)
		record.Reason, record.Risk = "enableElectUncleanMaster=true", clip(c.electionRisk(rec, ch.winner), maxText)
		if recordLost {
			record.Reason = "designated after the group's record was lost"
		}
		return c.withAudit(e, record)
	}
	if s := w.switchover; s != nil && s.to == e.designated {
		return c.withAudit(e, s.record)
	}
	return e
}
