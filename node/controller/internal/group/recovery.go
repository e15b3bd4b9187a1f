package group

import "lockstep/internal/ha"

// A recovery skips the numbers that the lost controllers may have used without its knowledge.
const (
	epochGap    ha.MasterEpoch = 1000
	setEpochGap ha.SetEpoch    = 100_000
)

// SkipEpochs moves the record above epochs that only absent nodes may know.
func (r *Record) SkipEpochs() {
	r.Epoch = max(r.Epoch, r.Highest)
	r.Epoch += max(0, min(epochGap, ha.MaxEpoch-1-r.Epoch))
	r.SetEpoch += max(0, min(setEpochGap, ha.MaxSetEpoch-1-r.SetEpoch))
	r.Highest = r.Epoch
}

// BeyondLostEpochs is an epoch above those that a doubted record may have lost.
func (r *Record) BeyondLostEpochs() ha.MasterEpoch {
	return r.Epoch + max(0, min(epochGap, ha.MaxEpoch-2-r.Epoch))
}

// Distrust forgets who was master and in sync. A master that sees the new epoch steps down.
func (r *Record) Distrust() {
	r.SkipEpochs()
	r.Master, r.MasterAt, r.Set, r.Retained = ha.NoBroker, ha.Incarnation{}, nil, nil
	r.Floor, r.Policy, r.MayLack, r.Lost, r.Doubted = 0, ha.AckUnknown, 0, true, false
}

// Distrusted reports whether the record awaits its first election after a recovery.
func (r *Record) Distrusted() bool { return r.Lost && !r.Elected() }
