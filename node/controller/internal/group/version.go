package group

import "lockstep/internal/ha"

// Version names one state of a record's visible part.
type Version struct {
	Epoch    ha.MasterEpoch
	SetEpoch ha.SetEpoch
	// Led is the newest epoch in which the reporting store was master.
	Led ha.MasterEpoch
}

// maxSetEpochJump bounds how far a reported set epoch is believed above the record's. It leaves room for some lost recoveries.
const maxSetEpochJump = 10 * setEpochGap

// OutdatedBy reports whether a broker was told a state that this record has never reached. Only a store
// that has been in the set is believed: any other may come from another cluster.
func (r *Record) OutdatedBy(id ha.BrokerID, told Version) bool {
	m := r.Member(id)
	if !r.Elected() || m == nil || m.Store == "" || m.Store != m.SetStore {
		return false
	}
	if !r.Believable(told.Epoch) || told.SetEpoch < 0 || told.SetEpoch >= ha.MaxSetEpoch || told.SetEpoch-r.SetEpoch > maxSetEpochJump {
		return false
	}
	// Anybody may send the notice that makes a master, so that counts only against a doubted record.
	wonLostElection := told.Led > r.Epoch && r.Believable(told.Led) || told.Led == r.Epoch && id != r.Master
	return r.Doubted && wonLostElection || told.Epoch > r.Epoch || told.Epoch == r.Epoch && told.SetEpoch > r.SetEpoch
}
