package group

import "lockstep/internal/ha"

// Version is what a broker knows of the newest state of its group's record.
type Version struct {
	Epoch    ha.MasterEpoch
	SetEpoch ha.SetEpoch
	// Led is the newest epoch in which the reporting store was master.
	Led ha.MasterEpoch
	// Set is the SyncStateSet of that state. It is empty unless the broker is its master.
	Set ha.IDs
	// SameLog says that the broker's log has the name of a log that has been in the set.
	SameLog bool
}

// maxSetEpochJump bounds how far a reported set epoch is believed above the record's. It leaves room for some lost recoveries.
const maxSetEpochJump = 10 * setEpochGap

// OutdatedBy reports whether a broker was told a state that this record has never reached.
func (r *Record) OutdatedBy(id ha.BrokerID, told Version) bool {
	if !r.Elected() || !r.believes(id, told) {
		return false
	}
	newer := told.Epoch > r.Epoch || told.Epoch == r.Epoch && told.SetEpoch > r.SetEpoch
	// A doubted record may have gone on where the lost entries did (P28).
	otherBranch := r.Doubted && r.partsFrom(id, told)
	return newer || otherBranch
}

// believes reports whether a broker's word counts. A store that has never been in the set may come
// from another cluster. A doubted record may have lost its entry into the set, so there its log decides.
func (r *Record) believes(id ha.BrokerID, told Version) bool {
	m := r.Member(id)
	if m == nil || m.Store == "" {
		return false
	}
	ofGroup := m.Store == m.SetStore || r.Doubted && told.SameLog
	inBounds := told.SetEpoch >= 0 && told.SetEpoch < ha.MaxSetEpoch && told.SetEpoch-r.SetEpoch <= maxSetEpochJump
	return ofGroup && inBounds && r.Believable(told.Epoch)
}

// partsFrom reports whether a state that is not newer lies on another branch of the controllers' log.
// That counts only against a doubted record: anybody may send the notice that makes a master, and
// controllers that were wiped count set epochs anew.
func (r *Record) partsFrom(id ha.BrokerID, told Version) bool {
	wonLostElection := told.Led > r.Epoch && r.Believable(told.Led) || told.Led == r.Epoch && id != r.Master
	// Each election raises the set epoch too.
	missedElection := told.Epoch < r.Epoch && told.SetEpoch >= r.SetEpoch
	otherSet := told.Epoch == r.Epoch && told.SetEpoch == r.SetEpoch && len(told.Set) > 0 && !told.Set.Equal(r.Set)
	return wonLostElection || missedElection || otherSet
}
