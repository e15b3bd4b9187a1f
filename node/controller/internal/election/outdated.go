package election

import (
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/controller/internal/group"
	"lockstep/node/controller/internal/state"
	"lockstep/node/wire"
)

// outdated returns the command that discards a record of which a broker knows a newer state, or nil (P28).
func (el *Elections) outdated(rec *group.Record) *state.Distrust {
	if el.state.Level < feature.LostEntries {
		return nil
	}
	for i := range rec.Members {
		o := el.brokers.RegisteredLife(rec.Key, &rec.Members[i])
		if o == nil {
			continue
		}
		told := group.Version{Epoch: o.Reach.ToldEpoch, SetEpoch: o.Reach.ToldSetEpoch, Led: o.Reach.LedEpoch}
		if rec.OutdatedBy(o.Life.Broker, told) {
			return &state.Distrust{Key: rec.Key, Broker: o.Life.Broker, Reported: told}
		}
	}
	return nil
}

// distrust proposes that command, and reports whether it did. Like an election, it ends the leases.
func (el *Elections) distrust(now node.Now, w *watch, cmd *state.Distrust) (proposed bool) {
	if w.electing != 0 {
		return false
	}
	w.electing, proposed = el.raft.Propose(now, cmd, nil, nil)
	return proposed
}

// vouch proposes to end the doubt about a record, and reports whether it did. Every replica must have
// reported since the doubt began, and none a newer state. Absent ones are given up after the time that a
// restarted member waits for its witnesses. Retained members stand for the doubted set, so the doubt outlasts them.
func (el *Elections) vouch(now node.Now, rec *group.Record, w *watch) (proposed bool) {
	if !rec.Doubted {
		w.doubtedAt = 0
		return false
	}
	if w.doubtedAt == 0 {
		w.doubtedAt = max(now.Mono, 1)
	}
	waited := now.Mono >= w.doubtedAt.Add(el.o.RestartedElectionWait) && el.hasLiveMaster(rec)
	confirmed := waited || el.allReported(rec, rec.Leaders(), w.doubtedAt)
	if !confirmed || len(rec.Retained) > 0 || w.electing != 0 || el.raft.InDoubt() {
		return false
	}
	w.electing, proposed = el.raft.Propose(now, &state.Vouch{Key: rec.Key}, nil, nil)
	return proposed
}

// MayBeDeposed reports whether a replica may have won a lost election. The record's master must then acknowledge
// nothing without that replica, whose later epoch would outrank those messages. It goes on with what it knew before:
// it may not change its set, takes no news from the record, and gets a lease only if it waits for its whole set.
// The record does not say who could have won, because it may hold entries that were appended after the logs parted.
func (el *Elections) MayBeDeposed(now node.Time, rec *group.Record) bool {
	if el.lead == nil || !rec.Elected() || !rec.Doubted && !el.raft.InDoubt() {
		return false
	}
	since := el.lead.watch(rec.Key).doubtedAt
	if since == 0 || el.raft.InDoubt() || el.outdated(rec) != nil {
		return true
	}
	return now < since.Add(el.o.RestartedElectionWait) && !el.allReported(rec, rec.Leaders(), since)
}

// MasterView is what an answer or a notice says of a record.
func (el *Elections) MasterView(now node.Time, rec *group.Record) wire.MasterView {
	view := el.state.MasterView(rec, el.raft.CurrentTerm())
	view.MayBeDeposed = el.MayBeDeposed(now, rec)
	return view
}

// allReported reports whether each of the brokers has sent a report at or after since.
func (el *Elections) allReported(rec *group.Record, ids ha.IDs, since node.Time) bool {
	for _, id := range ids {
		if o := el.brokers.RegisteredLife(rec.Key, rec.Member(id)); o == nil || o.NotBefore < since {
			return false
		}
	}
	return true
}
