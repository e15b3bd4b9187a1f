package worlds

import (
	"bytes"
	"path"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

const (
	salvagedMark = "cut messages salvaged"
	outlivedMark = "expired messages left to the master"
)

// judgeSalvage demands that a truncation keeps the last message that it cuts (R7), unless that has
// expired, cannot be read, or found no room. A replica that starts over need not keep what is outlived.
func judgeSalvage(r *harness.Run) {
	tails := map[string]logTail{} // by node
	for _, kind := range []event.Kind{event.Started, event.Demoted} {
		r.Each(kind, func(e event.Event) bool { return harness.IsBroker(e.Node) }, func(e event.Event) { tails[e.Node] = tailOf(r, e.Node) })
	}
	r.Each(event.Truncated, nil, func(e event.Event) {
		if tail := tails[e.Node]; tail.outlived(r, e, r.WallMillis(e.Node)) {
			r.Mark(outlivedMark)
			r.Judge.Checks.Skips(checker.Salvage, true)
		} else {
			checkSalvage(r, e, tail.last)
		}
		delete(tails, e.Node)
	})
}

// logTail is a broker's log before it may truncate: its first offset, and the offset and bytes of its last message.
type logTail struct {
	first, last ha.LogOffset
	message     []byte
}

func tailOf(r *harness.Run, node string) logTail {
	group, id := harness.GroupOf(node), r.IDOf(node)
	tail := logTail{first: r.Truth.MinOffset(group, id), last: lastMessage(r, node)}
	if tail.last == 0 {
		return tail
	}
	r.Truth.Scan(group, id, tail.last, func(rec *checker.Record) {
		if rec.Log == tail.last {
			tail.message = bytes.Clone(r.Truth.Cached(group, id, rec.Log, rec.Size))
		}
	})
	return tail
}

// outlived reports a cut of the whole log, whose last message is older than fileReservedTime and is still in the
// master's log. Retention deletes whole segments, so such a message has not left the group yet.
func (t logTail) outlived(r *harness.Run, cut event.Event, nowMillis int64) bool {
	rec, err := checker.ParseRecord(t.message)
	if err != nil || cut.Off > t.first {
		return false
	}
	reserved := time.Duration(r.Setup.Policy().Reserved)
	expired := reserved > 0 && nowMillis-rec.StoreMillis > reserved.Milliseconds()
	group := harness.GroupOf(cut.Node)
	master, found := r.Judge.First(event.Serving, func(e event.Event) bool { return e.Epoch == cut.Epoch && harness.GroupOf(e.Node) == group })
	return expired && found && bytes.Equal(r.Truth.Cached(group, r.IDOf(master.Node), t.last, len(t.message)), t.message)
}

// checkSalvage judges one truncation of a log whose last message was at an offset.
func checkSalvage(r *harness.Run, e event.Event, last ha.LogOffset) {
	full := judge.Faults(r.Truth).Suffered(e.Node, faultmodel.FillsDisk, 0)
	cutsMessage := last != 0 && last >= e.Off && last < e.Off2
	if !cutsMessage || r.Judge.Checks.Skips(checker.Salvage, last < r.Truth.Expired(harness.GroupOf(e.Node)) || full) {
		return
	}
	found := false
	err := visitNewestCut(r.Disk(e.Node), func(f *storage.SalvagedFile) error {
		f.Messages(func(rec *storage.Record) { found = found || rec.Physical == last })
		return nil
	})
	switch {
	case found:
		r.Mark(salvagedMark)
	case r.Judge.Damaged(e.Node):
		r.Judge.Ledger.Excused.Use(checker.DamagedLog, "the salvage of "+e.Node)
	default:
		r.Fail("repair", "not-salvaged", "%s cuts its log to %d and does not keep the message at %d (%v)", e.Node, e.Off, last, err)
	}
}

// visitNewestCut leaves out the files of earlier cuts, which a disk that ignored syncs may have torn since.
func visitNewestCut(disk *vfs.Mem, visit func(*storage.SalvagedFile) error) error {
	content, err := vfs.ReadFile(disk.Clone(), storage.NameSalvaged)
	if err != nil {
		return err
	}
	alone := vfs.NewMem(vfs.MemOptions{})
	if err := alone.MkdirAll(path.Dir(storage.NameSalvaged)); err != nil {
		return err
	}
	if err := vfs.WriteAtomic(alone, storage.NameSalvaged, content); err != nil {
		return err
	}
	return storage.EachSalvaged(alone, visit)
}

// lastMessage is the offset of the last message that a broker can read from its log, or 0. That need not be
// the last one that it has written: a disk that ignores syncs can bring back a tail that was cut.
func lastMessage(r *harness.Run, node string) (last ha.LogOffset) {
	group, id := harness.GroupOf(node), r.IDOf(node)
	first, logs := r.Truth.MinOffset(group, id), judge.Written(r.Truth)
	r.Truth.Scan(group, id, first, func(rec *checker.Record) {
		file, offset := place(r, rec.Log)
		scar, scarred := r.Disk(node).ScarAt(file, offset, rec.Size)
		rotten := scarred && scar.Cause == vfs.CauseRot // the scan does not check the properties
		if string(rec.Topic) == setup.Topic && !rotten {
			last = rec.Log
		}
	})
	if r.Disk(node).Sound() {
		return last
	}
	// Damage ends that scan, and intact messages may follow it.
	r.ScanLog(group, id, first, func(rec *checker.Record) {
		written := logs.Cached(group, id, rec.Log, rec.Size)
		if bytes.Equal(logs.Actual(group, id, rec.Log, rec.Size), written) {
			last = max(last, rec.Log)
		}
	})
	return last
}
