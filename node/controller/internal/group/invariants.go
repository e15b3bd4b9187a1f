package group

import "lockstep/internal/invariant"

// CheckMembers asserts how the members fit the record. Unlike Flaw it is not asked of stored records, nor by daemons.
func (r *Record) CheckMembers() {
	for i := range r.Members {
		m := &r.Members[i]
		invariant.That(i == 0 || r.Members[i-1].ID < m.ID, "%s: members out of order at %d", r.Key, m.ID)
		invariant.That(m.ID < r.NextID && m.Boot <= m.BootFloor, "%s: member %d has boot %d of %d, and the next id is %d", r.Key, m.ID, m.Boot, m.BootFloor, r.NextID)
		invariant.That(m.Highest <= max(r.Highest, r.Epoch), "%s: member %d has seen epoch %d, which the next one need not exceed", r.Key, m.ID, m.Highest)
		invariant.That(!m.Registered || r.Elected() || r.MinInSync >= max(m.MinInSync, 1), "%s: the floor is %d, and member %d wants %d", r.Key, r.MinInSync, m.ID, m.MinInSync)
		invariant.That(!m.Electable || m.Store == m.SetStore && !m.Reused, "%s: member %d is electable on a store that was never in the set", r.Key, m.ID)
	}
	if m := r.Member(r.Master); m != nil && !r.Lost {
		invariant.That(m.Incarnation() == r.MasterAt, "%s: the master was elected as %v, and goes on as %v", r.Key, r.MasterAt, m.Incarnation())
	}
}

// CheckChange asserts how one command may change a record.
func (r *Record) CheckChange(was *Record) {
	invariant.That(r.Epoch >= was.Epoch && r.SetEpoch >= was.SetEpoch && r.Highest >= was.Highest && r.Level >= was.Level,
		"%s: an epoch or the level falls; the epochs were %d/%d/%d, and are %d/%d/%d", r.Key, was.Epoch, was.SetEpoch, was.Highest, r.Epoch, r.SetEpoch, r.Highest)
	setChanged := r.SetEpoch > was.SetEpoch
	invariant.That(setChanged || r.Set.Equal(was.Set), "%s: the set goes from %v to %v in one set epoch", r.Key, was.Set, r.Set)
	for i := range r.Members {
		m := &r.Members[i]
		if old := was.Member(m.ID); m.Electable && (old == nil || !old.Electable) {
			invariant.That(setChanged && r.Set.Has(m.ID), "%s: member %d becomes electable without a set that names it", r.Key, m.ID)
		}
	}
	if len(r.Retained) > 0 {
		invariant.That(r.MayLack >= was.MayLack, "%s: %d members might lack a record, and now %d while some are retained (P21)", r.Key, was.MayLack, r.MayLack)
	}
	switch {
	case r.Epoch == was.Epoch:
		invariant.That(r.MasterAt == was.MasterAt && (r.Lost || !was.Lost), "%s: epoch %d gets another master, or its lost one back", r.Key, r.Epoch)
		invariant.That(r.Floor >= was.Floor && r.Unclean == was.Unclean, "%s: epoch %d changes what it was elected on", r.Key, r.Epoch)
		r.checkLost(was)
	case r.Elected() && r.SetEpoch == was.SetEpoch+1:
		r.checkElection(was)
	}
	if belowFloor := setChanged && r.Elected() && int32(len(r.Set)) < r.MinInSync; belowFloor && !r.Unclean && r.MinInSync >= was.MinInSync {
		for _, id := range was.History() {
			invariant.That(r.History().Has(id), "%s: member %d leaves a set below its floor, and is not retained (P6)", r.Key, id)
		}
	}
}

// checkLost asserts that only its own restart ends a master's epoch.
func (r *Record) checkLost(was *Record) {
	m, old := r.Member(r.Master), was.Member(r.Master)
	if !r.Lost || was.Lost || m == nil || old == nil || !old.Registered {
		return
	}
	restarted := m.Incarnation() != old.Incarnation() || m.Nonce != old.Nonce
	invariant.That(restarted, "%s: master %d counts as restarted, and is the same process", r.Key, m.ID)
}

// checkElection asserts what a new epoch begins with.
func (r *Record) checkElection(was *Record) {
	invariant.That(r.Epoch > was.Highest, "%s: epoch %d begins, and a broker has seen %d", r.Key, r.Epoch, was.Highest)
	invariant.That(len(r.Set) == 1 && !r.Lost && r.Member(r.Master).Electable, "%s: epoch %d begins with the set %v, or a lost master", r.Key, r.Epoch, r.Set)
	invariant.That(r.Unclean || r.Floor >= was.Floor, "%s: a clean election lowers the set offset from %d to %d", r.Key, was.Floor, r.Floor)
}
