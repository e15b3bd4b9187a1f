package storage

import (
	"errors"
	"fmt"

	"lockstep/internal/ha"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/storefs"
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
		fields = append(fields, sidefile.FieldInt(receivedBootField, int64(receivedBoot)))
	}
	return sidefile.Encode("epoch", fields...)
}

const receivedBootField = "received-acks-boot"

// ackedReceived reports whether the file says that a boot has written NameReceivedAcks. A later boot
// counts too, because the boot file may be lost or older.
func ackedReceived(fsys vfs.FS, boot ha.Boot) bool {
	s, _, err := sidefile.Read(fsys, NameHighestEpoch, "epoch")
	noted, missing := s.Number(receivedBootField)
	return err == nil && missing == nil && noted >= int64(boot)
}

// withdrawReceived removes the copy of NameReceivedAcks from the file, once the whole log is synced.
func (s *Store) withdrawReceived() error {
	if !ackedReceived(s.fsys, s.identity.Boot) {
		return nil
	}
	highest, log := readHighestEpoch(s.fsys)
	if err := vfs.WriteAtomic(s.fsys, NameHighestEpoch, EncodeTold(highest, log, readTold(s.fsys))); err != nil {
		return fmt.Errorf("write %s: %w", NameHighestEpoch, storefs.MapDisk(err))
	}
	return nil
}

// readTold returns the zero state if the file is missing or damaged, or has none.
func readTold(fsys vfs.FS) Told {
	s, _, err := sidefile.Read(fsys, NameHighestEpoch, "epoch")
	epoch, epochErr := s.Number("told-epoch")
	setEpoch, setErr := s.Number("told-set-epoch")
	led, ledErr := s.Number("led-epoch")
	if errors.Join(err, epochErr, setErr, ledErr) != nil || max(epoch, led) > int64(ha.MaxEpoch) || setEpoch > int64(ha.MaxSetEpoch) {
		return Told{}
	}
	return Told{ha.MasterEpoch(epoch), ha.SetEpoch(setEpoch), ha.MasterEpoch(led)}
}
