package rule

import (
	"cmp"
	"slices"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node/controller/internal/ballot"
	"lockstep/node/controller/internal/group"
)

// tally holds the reports, each with what the record says of its sender.
type tally struct {
	*Evidence
	rec     *group.Record
	history ha.IDs
	all     replicas // that are live
	silent  replicas
	log     ha.StoreID     // the name of the members' log; "" if none says
	highest ha.MasterEpoch // that was reported
}

// replica is one report and its weight.
type replica struct {
	*Report
	record *group.Member
	member bool // in the set or retained, on the store that it had there
	intact bool // a member with a current report, and nothing shows a loss
	voter  bool // intact, and not restarted
}

// count drops the reports that are not of a registered incarnation, or not believable.
func count(rec *group.Record, e *Evidence) *tally {
	t := &tally{Evidence: e, rec: rec, history: rec.History()}
	for i := range e.Reports {
		r := &replica{Report: &e.Reports[i], record: rec.Member(e.Reports[i].Life.Broker)}
		m, highest := r.record, max(r.Highest, r.Epoch)
		unregistered := m == nil || !m.Registered || m.Incarnation() != r.Life
		if unregistered || r.End < 0 || !rec.Believable(highest) {
			continue
		}
		// The master knows where its log ends even while it stops.
		trusted := r.Age == Current && (r.State != Unready || r.Life == rec.MasterAt)
		r.intact = t.history.Has(m.ID) && m.Electable && r.End >= rec.Floor && trusted
		r.member = r.intact || t.history.Has(m.ID) && m.Store == m.SetStore
		r.voter = r.intact && !r.Restarted && !rec.Doubted
		t.highest = max(t.highest, highest)
		if r.Age == Silent {
			t.silent = append(t.silent, r)
		} else {
			t.all = append(t.all, r)
		}
	}
	if named := t.longest(t.all.where(isMember).where(func(r *replica) bool { return r.Log != "" })); len(named) > 0 {
		t.log = named[0].Log
	}
	return t
}

func isMember(r *replica) bool   { return r.member }
func isIntact(r *replica) bool   { return r.intact }
func isVoter(r *replica) bool    { return r.voter }
func isExpected(r *replica) bool { return r.Age == Expected && !r.record.Learner }
func stands(r *replica) bool     { return r.Age == Current && r.State == Ready && !r.record.Learner }

func (t *tally) inHistory(r *replica) bool { return t.history.Has(r.Life.Broker) }

// comparable reports whether two logs may have one name. An empty log can become any.
func (r *replica) comparable(other *replica) bool {
	unnamed := r.Log == "" || other.Log == ""
	empty := r.End == 0 || other.End == 0
	return r.Log == other.Log || unnamed || empty
}

// mayFollow reports whether nothing shows that a replica has another log than the members.
func (t *tally) mayFollow(r *replica) bool {
	return r.Log == t.log || r.Log == "" || t.log == "" || r.End == 0
}

// hasGroupLog reports whether a replica is known to have the members' log: by its name or, if a
// name is missing, because this very store was in the set, or the one in which its log began.
func (t *tally) hasGroupLog(r *replica) bool {
	if r.Log != "" && t.log != "" {
		return r.Log == t.log
	}
	beganInSet := r.Log != "" && slices.ContainsFunc(t.rec.Members, func(m group.Member) bool { return m.SetStore == r.Log })
	wasInSet := r.record.Store != "" && r.record.Store == r.record.SetStore
	return beganInSet || wasInSet
}

// replicated reports whether every acknowledged message is on a slave too. A new master has
// committed no policy until a slave joins it, and the replicas' own settings stand in for that.
func (t *tally) replicated() bool {
	needsSlave := func(p ha.AckPolicy) bool { return p == ha.AckAll || p >= 2 }
	if t.rec.Policy != ha.AckUnknown {
		return needsSlave(t.rec.Policy)
	}
	if t.rec.MayLack > 0 {
		return true
	}
	running := t.all.where(func(r *replica) bool { return r.State != Repairing })
	alone := func(r *replica) bool { return !needsSlave(r.Policy) }
	return len(t.rec.Set) == 1 && t.rec.Level >= feature.AckPolicy && !slices.ContainsFunc(running, alone)
}

// coversQuorum reports whether a log that ends at p covers the master's, or those of MayLack+1 witnesses.
func (t *tally) coversQuorum(p Position, witnesses replicas) bool {
	covered := witnesses.where(func(w *replica) bool { return p.Covers(w.Position) })
	// A master that restarted before its barrier may have lost the tail that it won with.
	master := covered.find(t.rec.Master)
	coversMaster := master != nil && (master.Life == t.rec.MasterAt || master.Epoch == t.rec.Epoch)
	coversLastWord := t.LastWord != Position{} && p.Covers(t.LastWord)
	return len(covered) >= t.rec.ReadQuorum() || coversMaster || coversLastWord
}

// longest keeps the replicas whose logs cover all others. Of equal logs it keeps the best known:
// those of intact members, else of members.
func (t *tally) longest(list replicas) replicas {
	list = list.where(func(r *replica) bool { return list.coveredBy(r.Position) })
	for _, known := range []func(*replica) bool{isIntact, isMember} {
		if better := list.where(known); len(better) > 0 {
			return better
		}
	}
	return list
}

// unheardMembers have sent no current report. By a doubted record, any replica may be a member.
func (t *tally) unheardMembers() ha.IDs {
	members := t.history
	if t.rec.Doubted {
		members = t.rec.Leaders()
	}
	return t.missing(members, func(r *replica) bool { return r.Age == Current })
}

// absentMembers do not stand on the store that they had in the set.
func (t *tally) absentMembers() ha.IDs {
	return t.missing(t.history, func(r *replica) bool { return r.member && stands(r) })
}

// absentReplicas are registered and could lead, but do not stand.
func (t *tally) absentReplicas() ha.IDs {
	return t.missing(t.rec.Leaders(), stands)
}

func (t *tally) missing(ids ha.IDs, present func(*replica) bool) ha.IDs {
	here := t.all.where(present)
	return slices.DeleteFunc(slices.Clone(ids), func(id ha.BrokerID) bool { return here.find(id) != nil })
}

// enoughToWrite reports whether as many replicas stand as the winner's floor. An operator may have lowered it.
func (t *tally) enoughToWrite(winner *replica) bool {
	return len(t.all.where(stands)) >= int(cmp.Or(winner.MinInSync, t.rec.MinInSync))
}

// startsAnotherLog reports a winner with an empty store, while another replica may return with the
// group's log. That replica could never follow it, so only an operator may elect it.
func (t *tally) startsAnotherLog(winner *replica) bool {
	return winner.End == 0 && slices.ContainsFunc(t.rec.Members, func(m group.Member) bool {
		return m.ID != winner.Life.Broker && !m.Learner && (m.Electable || m.End > 0)
	})
}

// cleanWay names how a replica wins a clean election.
func (t *tally) cleanWay(r *replica) ballot.Way {
	switch {
	case !r.intact:
		return ballot.Longest
	case t.rec.Set.Has(r.Life.Broker):
		return ballot.Clean
	}
	return ballot.Retained
}

func always(way ballot.Way) func(*replica) ballot.Way {
	return func(*replica) ballot.Way { return way }
}

// elect ranks the winners. A voter comes first, unless a longer log may hold more that was acknowledged.
func (t *tally) elect(list replicas, way func(*replica) ballot.Way) Verdict {
	first := func(a, b bool) int {
		switch {
		case a == b:
			return 0
		case a:
			return -1
		}
		return 1
	}
	proven := func(r *replica) bool { return r.voter && t.replicated() && way(r) != ballot.Unclean }
	order := func(a, b *replica) int {
		return cmp.Or(first(t.mayFollow(a), t.mayFollow(b)), first(proven(a), proven(b)), b.Compare(a.Position),
			first(a.voter, b.voter), first(t.rec.Set.Has(a.Life.Broker), t.rec.Set.Has(b.Life.Broker)))
	}
	list = slices.SortedStableFunc(slices.Values(list), order)
	var v Verdict
	rank := 0
	for i, r := range list {
		if i > 0 && order(list[i-1], r) != 0 {
			rank++
		}
		how := way(r)
		v.Winners = append(v.Winners, Winner{Report: r.Report, Way: how, Unclean: how == ballot.Unclean || how == ballot.AllBack, Voter: r.voter, Rank: rank})
	}
	return v
}

// replicas is a list of reports.
type replicas []*replica

func (list replicas) where(pass func(*replica) bool) replicas {
	return slices.DeleteFunc(slices.Clone(list), func(r *replica) bool { return !pass(r) })
}

func (list replicas) find(id ha.BrokerID) *replica {
	if i := slices.IndexFunc(list, func(r *replica) bool { return r.Life.Broker == id }); i >= 0 {
		return list[i]
	}
	return nil
}

func (list replicas) ids() (ids ha.IDs) {
	for _, r := range list {
		ids = ids.With(r.Life.Broker)
	}
	return ids
}

func (list replicas) coveredBy(p Position) bool {
	return !slices.ContainsFunc(list, func(r *replica) bool { return !p.Covers(r.Position) })
}

// outdoing keeps the replicas that hold more than a log that ends at p, and may stand later.
func (list replicas) outdoing(p Position) replicas {
	return list.where(func(r *replica) bool { return !p.Covers(r.Position) && !stands(r) && !r.record.Learner })
}
