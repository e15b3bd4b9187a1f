package commitlog

import (
	"errors"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// SaveSlot names a small file of the core. The newest content of each is what
// counts, so a slot holds one wanted content and one under way.
type SaveSlot uint8

// The small files.
const (
	SaveIdentity SaveSlot = iota
	SaveEpochs
	SaveHighest
	saveReceived // the flag that bytes may be acknowledged before they are durable (P1)
	saveBroken   // removal of the broken-claim mark
	saveDamage   // the read that fails
	SaveClassic  // the role in classic mode
	SaveVote     // DLedger mode
	SaveTopics   // the JSON tables
	SaveGroups
	SaveOffsets
	SaveSlaveHint // like the tables, it gives way on a full disk
	saveHints     // its failure matters only if the device causes it
	numSaves
)

var saveNames = [numSaves]string{storage.NameIdentity, storage.NameEpochFile, storage.NameHighestEpoch, storage.NameReceivedAcks, storage.NameBrokenClaim, storage.NameDamage, storage.NameClassicRole, storage.NameRaftVote,
	storage.NameTopicTable, storage.NameGroupTable, storage.NameOffsetTable, storage.NameSlaveHint, storage.NameHints}

// saves are the small files on their way to the disk.
type saves struct {
	slots [numSaves]struct {
		blob  []byte
		dirty bool   // blob is newer than what is under way
		op    uint64 // outstanding OpSave
		ever  bool   // saved at least once in this life
	}
	wanted bool // a slot is dirty
	retry  node.Time
}

// Save asks for a file's content; a nil blob removes the file. Durable when
// saved reports so.
func (st *Store) Save(s SaveSlot, blob []byte) {
	st.saves.slots[s].blob, st.saves.slots[s].dirty, st.saves.wanted = blob, true, true
}

// Saved reports whether the newest content of the file is durable.
func (st *Store) Saved(s SaveSlot) bool {
	x := &st.saves.slots[s]
	return !x.dirty && x.op == 0 && x.ever
}

// settleSaves issues what is wanted.
func (st *Store) settleSaves() {
	if st.sealed() || st.env.Now.Mono < st.saves.retry {
		return
	}
	st.saves.wanted = false
	for s := range st.saves.slots {
		x := &st.saves.slots[s]
		if x.dirty && x.op == 0 && !st.early(SaveSlot(s)) {
			x.dirty = false
			x.op = st.env.Disk(&storage.Op{Lane: storage.LaneMeta, Kind: storage.OpSave, Name: saveNames[s], Blob: x.blob}, env.OwnerSave)
		}
		st.saves.wanted = st.saves.wanted || x.dirty
	}
}

// early reports that a file would run ahead of the log: the epoch list names an
// epoch only when a record of it is durable. Recovery takes a list beside an empty
// log for a log that was lost (P1, P9).
func (st *Store) early(s SaveSlot) bool {
	return s == SaveEpochs && len(st.log.epochs) > 0 && st.log.marks.durable <= st.log.epochs.Last().Start
}

// saveDone records the end of an OpSave.
func (st *Store) saveDone(r *storage.Result) {
	for s := range st.saves.slots {
		x := &st.saves.slots[s]
		if x.op != r.Op.ID {
			continue
		}
		x.op = 0
		if SaveSlot(s) == saveHints && !errors.Is(r.Err, vfs.ErrIO) {
			return
		}
		if SaveSlot(s) >= SaveTopics && errors.Is(r.Err, storage.ErrDiskFull) {
			st.metadata.TablesNotSaved() // a cache is worth neither refusing messages nor a stop without its mark
			return
		}
		if st.diskFull(r) {
			x.dirty, st.saves.wanted, st.saves.retry = true, true, st.env.Now.Mono.Add(st.o.DiskRetryPause)
			return
		}
		if !st.DiskFailed(r) {
			x.ever = true
			if !x.dirty {
				x.blob = nil // tables can be large
			}
			if SaveSlot(s) == SaveEpochs && !x.dirty && len(st.log.epochs) > 0 { // beside an empty list, a start reads the backup
				st.log.listsCutEpoch = false
			}
		}
		return
	}
}

// savesDeadline is when a save is tried again after a full disk.
func (st *Store) savesDeadline() node.Time {
	if !st.saves.wanted {
		return node.Never
	}
	for s := range st.saves.slots {
		if x := &st.saves.slots[s]; x.dirty && x.op == 0 && !st.early(SaveSlot(s)) && !st.sealed() {
			return max(st.saves.retry, st.env.Now.Mono)
		}
	}
	return node.Never
}

// savesIdle reports that nothing is under way, or wanted that can go now.
func (st *Store) savesIdle() bool {
	for s := range st.saves.slots {
		if x := &st.saves.slots[s]; x.dirty && !st.early(SaveSlot(s)) || x.op != 0 {
			return false
		}
	}
	return true
}

// SaveSeen keeps the highest epoch, the name of the log, and what the controllers have told.
func (st *Store) SaveSeen() {
	st.Save(SaveHighest, storage.EncodeSeen(st.highest, st.lineage, st.told, st.receivedBoot))
}

// SaveLoose makes the received-acks flag durable, once a role begins, before the first
// byte is acknowledged that is not: as a master under ASYNC_FLUSH, or as a slave of class
// received. Without the flag a crash would leave a claim that is not true (P1).
// The file of SaveSeen repeats it.
func (st *Store) SaveLoose(master bool) {
	loose := master && st.o.FlushDiskType == config.AsyncFlush || st.o.AckClass == ha.ClassReceived
	x := &st.saves.slots[saveReceived]
	if loose && !x.ever && !x.dirty && x.op == 0 {
		st.Save(saveReceived, []byte("received\n"))
		st.receivedBoot = st.id.Boot
		st.SaveSeen()
	}
}

// LooseAllowed reports whether bytes may be acknowledged before they are durable.
func (st *Store) LooseAllowed() bool { return st.saves.slots[saveReceived].ever }

// Saving reports whether a file is on its way to the disk.
func (st *Store) Saving(s SaveSlot) bool { return st.saves.slots[s].dirty || st.saves.slots[s].op != 0 }

// TakesCaches reports whether files that are only caches may be written now.
func (st *Store) TakesCaches() bool { return !st.log.marks.full && !st.sealed() && !st.log.cut.wanted }
