package storage

import (
	"fmt"
	"strconv"

	"lockstep/internal/ha"
	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// The clean-stop mark is written as the last act of a life, when everything is
// synced, and consumed durably before the first write of the next (rule P1). It
// names store and boot, so that a copy of it cannot vouch for another life. The
// native abort file says the same to a Java broker, the other way round: it
// exists while a broker runs.

// cleanMark is the content of the mark.
type cleanMark struct {
	store ha.StoreID
	boot  ha.Boot
	end   ha.LogOffset
}

func (m cleanMark) encode() []byte {
	return sidefile.Encode("clean", sidefile.Field("store", string(m.store)), sidefile.FieldInt("boot", int64(m.boot)), sidefile.FieldInt("end", int64(m.end)))
}

// writeAbort makes the native abort file, whose content is the process id.
func writeAbort(fsys vfs.FS, pid int) error {
	if err := vfs.WriteAtomic(fsys, storefs.NameAbort, strconv.AppendInt(nil, int64(pid), 10)); err != nil {
		return fmt.Errorf("write %s: %w", storefs.NameAbort, storefs.MapDisk(err))
	}
	return nil
}

// cleanStop syncs everything and leaves the marks of a clean stop. The order
// matters: the flag of received acknowledgements goes once their bytes are
// durable; the abort file goes before the mark comes, so that both together can
// only mean that another broker ran here and crashed.
func (s *Store) cleanStop(confirm ha.LogOffset) error {
	if err := s.writable(); err != nil {
		return err
	}
	if err := s.log.Sync(); err != nil {
		return err
	}
	s.meta.Lock()
	defer s.meta.Unlock()
	if s.crashed {
		if err := s.failing(s.queues.OpenAll()); err != nil {
			return err
		}
	}
	end := storefs.LogOff(s.log.DurableEnd())
	filed, _ := s.queues.FiledTo()
	m := checkpoint.Floor{Durable: end, Confirm: min(confirm, end), Dispatched: min(end, filed), Begin: s.floor.Mark().Begin}
	m.Anchor = s.anchor(m.Dispatched)
	if err := s.saveFloor(m, s.wall, true); err != nil {
		return err
	}
	if err := s.withdrawReceived(); err != nil {
		return err
	}
	for _, name := range []string{NameReceivedAcks, storefs.NameAbort} {
		if err := storefs.RemoveDurably(s.fsys, name); err != nil {
			return s.log.Fail(err)
		}
	}
	mark := cleanMark{store: s.identity.Store, boot: s.identity.Boot, end: end}
	if err := vfs.WriteAtomic(s.fsys, storefs.NameClean, mark.encode()); err != nil {
		return fmt.Errorf("write %s: %w", storefs.NameClean, storefs.MapDisk(err))
	}
	s.stopped.Store(true)
	return nil
}
