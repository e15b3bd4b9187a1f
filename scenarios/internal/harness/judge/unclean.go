package judge

import (
	"slices"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// noteElection records whether an election is unclean for a reason that the judges accept: a setting, an operator's
// request or a fault. A strict world accepts no reason, so its judges check on, whatever the controllers call the election.
func (j *Judge) noteElection(e event.Event) {
	rec := j.truth.Refresh(e.Group)
	atRisk := slices.ContainsFunc(j.truth.Brokers(e.Group), func(id ha.BrokerID) bool { return j.truth.AtRisk(j.truth.Node(e.Group, id)) })
	explained := j.setup.Unclean || j.allowsUnclean || j.forced[e.Group] || j.Invariants.Forgotten || atRisk
	// If the winner of an unclean election never served, the next epoch bears its losses.
	inherited := j.unclean[e.Group] && j.Led[e.Group] < e.Epoch-1
	j.unclean[e.Group] = !j.setup.Strict && ((rec.Unclean && explained) || inherited)
	if j.unclean[e.Group] {
		delete(j.forced, e.Group)
		NoteRewrite(j, UncleanElection)
		j.Ledger.ElectedUncleanly(e.Group, e.Epoch)
	}
}

// Unclean reports whether a group's epoch follows an unclean election that the judges accept.
func (j *Judge) Unclean(group string) bool { return j.unclean[group] }

// noteReadable tells the ledger how far a starting broker can read its log after a fault. That matters only if
// the broker could win an unclean election, or may hold the only copy of a message.
func (j *Judge) noteReadable(node string) {
	onlyCopy := !j.setup.All && j.setup.Count == 1
	matters := j.setup.Unclean || onlyCopy
	if !matters || !j.truth.AtRisk(node) {
		return
	}
	group, id, bad := setup.GroupOf(node), j.truth.ID(node), ha.MaxLogOffset
	check := storage.Check{PropCRC: storage.PropCRCPresent, MaxRecord: int(j.setup.SegmentBytes), Segment: int64(j.setup.SegmentBytes)}
	end := j.truth.Scan(group, id, j.truth.MinOffset(group, id), func(rec *checker.Record) {
		if storage.Next(j.truth.Cached(group, id, rec.Log, rec.Size), rec.Log, check).Kind != storage.FoundRecord {
			bad = min(bad, rec.Log)
		}
	})
	j.Ledger.StartsWith(group, id, min(bad, end))
}
