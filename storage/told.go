package storage

import (
	"errors"
	"fmt"

	"lockstep/internal/ha"
	"lockstep/storage/internal/identity"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/survey"
	"lockstep/storage/vfs"
)

// Told names the newest state of its group that controllers have told a broker. It is kept in
// NameHighestEpoch, so that controllers which have lost entries learn of it after a restart too.
type Told struct {
	Epoch    ha.MasterEpoch
	SetEpoch ha.SetEpoch
	// Led is the newest epoch in which the store was master, also if only a notice said so.
	Led ha.MasterEpoch
}

// Before reports whether t is the older state.
func (t Told) Before(u Told) bool {
	return t.Epoch < u.Epoch || t.Epoch == u.Epoch && t.SetEpoch < u.SetEpoch
}

// EncodeTold is EncodeHighestEpoch with a state that was told. The zero state adds nothing.
func EncodeTold(highest ha.MasterEpoch, log ha.StoreID, t Told) []byte {
	return EncodeSeen(highest, log, t, 0)
}

// EncodeSeen is EncodeTold with the boot that has written NameReceivedAcks, or 0. That flag can go
// missing without a trace, so recovery has this second witness of it.
func EncodeSeen(highest ha.MasterEpoch, log ha.StoreID, t Told, receivedBoot ha.Boot) []byte {
	if t == (Told{}) && receivedBoot == 0 {
		return EncodeHighestEpoch(highest, log)
	}
	fields := []sidefile.Line{
		sidefile.FieldInt("epoch", int64(highest)), sidefile.Field("log", string(log)),
		sidefile.FieldInt("told-epoch", int64(t.Epoch)), sidefile.FieldInt("told-set-epoch", int64(t.SetEpoch)),
		sidefile.FieldInt("led-epoch", int64(t.Led)),
	}
	if receivedBoot != 0 {
		fields = append(fields, sidefile.FieldInt(survey.KeyReceivedBoot, int64(receivedBoot)))
	}
	return sidefile.Encode("epoch", fields...)
}

// withdrawReceived removes the copy of NameReceivedAcks from the file, once the whole log is synced.
func (s *Store) withdrawReceived() error {
	f, _, _ := sidefile.Read(s.fsys, NameHighestEpoch, "epoch") // what cannot be read has no copy
	if f.Get(survey.KeyReceivedBoot) == "" {
		return nil
	}
	highest, log := highestEpochIn(f)
	if err := vfs.WriteAtomic(s.fsys, NameHighestEpoch, EncodeTold(highest, log, toldIn(f))); err != nil {
		return fmt.Errorf("write %s: %w", NameHighestEpoch, storefs.MapDisk(err))
	}
	return nil
}

// highestEpochIn returns the highest epoch ever seen and the log's name, or 0 and "" if the file
// is missing or damaged. The log and the master tell both again.
func highestEpochIn(f sidefile.Fields) (ha.MasterEpoch, ha.StoreID) {
	epoch, log, err := identity.HighestEpochIn(f)
	if err != nil {
		return 0, ""
	}
	return epoch, log
}

// toldIn returns the zero state if the file is missing or damaged, or has none.
func toldIn(s sidefile.Fields) Told {
	epoch, epochErr := s.Number("told-epoch")
	setEpoch, setErr := s.Number("told-set-epoch")
	led, ledErr := s.Number("led-epoch")
	if errors.Join(epochErr, setErr, ledErr) != nil || max(epoch, led) > int64(ha.MaxEpoch) || setEpoch > int64(ha.MaxSetEpoch) {
		return Told{}
	}
	return Told{ha.MasterEpoch(epoch), ha.SetEpoch(setEpoch), ha.MasterEpoch(led)}
}
