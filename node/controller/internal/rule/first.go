package rule

import (
	"slices"

	"lockstep/internal/ha"
	"lockstep/node/controller/internal/ballot"
	"lockstep/node/controller/internal/group"
)

// withoutSet decides for a group that the controllers have no SyncStateSet of (P17). Every replica
// then counts as a member, and none as a voter.
func (t *tally) withoutSet(waived Waivers) Verdict {
	if expected := t.all.where(isExpected); len(expected) > 0 {
		return t.wait(ReportDue, expected.ids())
	}
	hadMaster := t.highest > 0 || slices.ContainsFunc(t.rec.Members, func(m group.Member) bool { return max(m.Highest, m.LastEpoch) > 0 })
	if hadMaster || t.rec.Distrusted() {
		return t.rebuilt(waived)
	}
	return t.first(waived)
}

// rebuilt elects the longest log of a group whose record was lost, once all its replicas are back.
func (t *tally) rebuilt(waived Waivers) Verdict {
	absent, standing := t.absentReplicas(), t.all.where(stands)
	allBack := len(absent) == 0 && t.rec.Registered() >= t.rec.Replicas()
	// Without a set, any absent replica may have the longest log (P17).
	awaitsReplicas := !allBack && !waived.Quorum
	if len(standing) == 0 || awaitsReplicas {
		return t.wait(RecordLost, absent)
	}
	winners := standing.where(func(r *replica) bool { return standing.where(r.comparable).coveredBy(r.Position) })
	if len(winners.where(winners[0].comparable)) < len(winners) && !waived.Quorum {
		return t.wait(DifferentLogs, winners.ids())
	}
	v := t.elect(winners, always(ballot.Rebuilt))
	broken := slices.ContainsFunc(t.rec.Members, func(m group.Member) bool { return m.Claim != ha.ClaimHolds })
	for i := range v.Winners {
		v.Winners[i].Unclean = broken && allBack
	}
	return v
}

// first elects the first master. Logs without epochs cannot be compared, so at most one may have records.
func (t *tally) first(waived Waivers) Verdict {
	standing := t.all.where(stands)
	var owners ha.IDs
	for i := range t.rec.Members {
		m := &t.rec.Members[i]
		end := m.End
		if r := standing.find(m.ID); r != nil {
			end = r.End
		}
		if m.Registered && !m.Learner && end > 0 {
			owners = append(owners, m.ID)
		}
	}
	switch {
	case len(owners) == 1 && standing.find(owners[0]) != nil:
		return t.elect(replicas{standing.find(owners[0])}, always(ballot.First))
	case len(owners) == 1 && !waived.Quorum:
		return t.wait(OwnerAway, owners)
	case len(owners) > 1 && !waived.Quorum:
		return t.wait(DifferentLogs, owners)
	case len(standing) == 0:
		return t.wait(NoCandidate, t.absentReplicas())
	}
	return t.elect(standing, always(ballot.First))
}
