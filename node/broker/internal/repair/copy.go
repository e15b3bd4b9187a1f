package repair

import (
	"bytes"
	"slices"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker/internal/recovery"
	"lockstep/node/broker/internal/repair/phase"
	"lockstep/node/wire"
	"lockstep/storage"
)

// A classic master appends the records of a slave's longer log before it leads (R12).

// mayCopy reports that no copy is under way, and that the store remembers what it was shown. A crash
// would otherwise leave a part of the log that passes for the whole.
func (st *starter) mayCopy() bool { return !st.check.busy && st.saver.saved() }

// copyFrom asks a slave for the records behind the log's end. gap is what an empty log misses if it begins there.
func (st *starter) copyFrom(addr string, gap ha.LogOffset) {
	c := st.check
	source, at := c.described[addr], c.End
	if c.Min == c.End {
		at, source.log.Gap = source.log.First, gap
	}
	c.busy, c.nextCopy = true, st.env.Now.Mono.Add(askPeerPause)
	if c.room == 0 {
		st.measureRoom()
		return
	}
	if c.Min < c.End && source.log.First < c.End && c.source != source.store {
		st.compareSource(addr, source)
		return
	}
	c.source = source.store
	st.peers.read(addr, wire.ReadLogRequest{Offset: at, Bytes: storage.MaxCopyBytes}, func(a *answer) {
		c.busy = false
		if a == nil || !source.stillHolds(at, a) {
			delete(c.described, addr)
			return
		}
		if records, plain := st.validRecords(at, a.records); len(records) > 0 {
			c.nextCopy, c.damaged = st.holes.afterCopy(len(records)), nil
			st.appendCopy(addr, source.log, at, bytes.Clone(records), plain)
		} else if a.Damaged && !slices.Contains(c.damaged, source.store) {
			c.damaged = append(c.damaged, source.store)
		}
	})
}

// measureRoom finds out how much the log may grow. It keeps two segments free, as a start does.
func (st *starter) measureRoom() {
	c := st.check
	st.disk(storage.Op{Lane: storage.LaneRead, Kind: storage.OpUsage}, func(r *storage.Result) {
		c.busy, c.nextCopy, c.room = false, 0, ha.MaxLogOffset
		if r.Err == nil && r.Usage.Total > 0 {
			c.room = ha.LogOffset(max(1, r.Usage.Free-2*st.o.MappedFileSizeCommitLog))
		}
	})
}

// compareSource makes sure that a slave's records continue this log's.
func (st *starter) compareSource(addr string, source description) {
	c := st.check
	st.peers.compareWriter(addr, c.End-1, func(v recovery.Verdict) {
		c.busy = false
		switch v {
		case recovery.Silent:
			delete(c.described, addr)
		case recovery.Contradicts:
			c.forked = append(c.forked, source.store)
		default:
			c.source, c.nextCopy = source.store, 0
		}
	})
}

// stillHolds reports whether an answer for an offset comes from the log that was described, and from no master.
func (d description) stillHolds(at ha.LogOffset, a *answer) bool {
	was := d.log.At(at)
	hasOffset := a.Min <= at && at < a.End
	sameEpoch := a.Epoch == was.Epoch && a.EpochStart == was.EpochStart
	return a.Store == d.store && a.MasterEpoch == 0 && hasOffset && sameEpoch
}

// validRecords returns the whole records with which a copy begins. plain says that one has no property CRC.
func (st *starter) validRecords(at ha.LogOffset, b []byte) (records []byte, plain bool) {
	n := 0
	for {
		f := storage.Next(b[n:], at+ha.LogOffset(n), storage.Check{MaxRecord: len(b), Segment: st.o.MappedFileSizeCommitLog})
		invalid := f.Kind != storage.FoundRecord && f.Kind != storage.FoundBlank
		if invalid || n+f.Size > len(b) {
			return b[:n], plain
		}
		n, plain = n+f.Size, plain || f.Kind == storage.FoundRecord && !f.Record.HasPropCRC()
	}
}

// appendCopy writes fetched records.
func (st *starter) appendCopy(addr string, source recovery.Log, at ha.LogOffset, records []byte, plain bool) {
	c := st.check
	var ops []storage.Op
	if c.Min == c.End {
		ops = st.adopt(source)
	}
	ops = append(ops, storage.Op{Lane: storage.LaneLog, Kind: storage.OpAppend, Off: at, Data: [][]byte{records}, Plain: plain, Sync: true})
	c.busy = true
	st.diskInTurn(ops, func(r *storage.Result) {
		c.busy = false
		if r.Err != nil {
			st.quit(r)
			return
		}
		c.End, c.extended = at+ha.LogOffset(len(records)), true
		c.Epochs = storage.MergeEpochs(c.Epochs, source.Epochs, c.End)
		if c.End >= source.End {
			st.env.Emit(event.Event{Kind: event.DamageRepaired, Off: c.End, Text: "the end of the log, from the longer one of the slave at " + addr})
		}
	})
}

// adopt returns the operations that give an empty log the name, the beginning and the gap of its
// source, and the epoch there, whose barrier may have expired.
func (st *starter) adopt(source recovery.Log) []storage.Op {
	c := st.check
	save := func(name string, blob []byte) storage.Op {
		return storage.Op{Lane: storage.LaneMeta, Kind: storage.OpSave, Name: name, Blob: blob}
	}
	ops := []storage.Op{save(storage.NameHighestEpoch, storage.EncodeHighestEpoch(c.HighestEpoch, source.Name))}
	if source.Gap > 0 {
		ops = append(ops, st.saver.gapEndWrite(source.First))
	}
	ops = append(ops, storage.Op{Lane: storage.LaneLog, Kind: storage.OpReset, Off: source.First, Max: int(min(source.Gap, source.First))})
	c.Log, c.Min, c.End, c.Gap, c.Epochs = source.Name, source.First, source.First, source.Gap, source.Epochs.CutAt(source.First)
	if len(c.Epochs) > 0 {
		ops = append(ops, save(storage.NameEpochFile, storage.EncodeEpochFile(c.Epochs)))
	}
	return ops
}

// diskInTurn performs operations one after the other, until one fails.
func (st *starter) diskInTurn(ops []storage.Op, done func(*storage.Result)) {
	st.disk(ops[0], func(r *storage.Result) {
		if r.Err != nil || len(ops) == 1 {
			done(r)
		} else {
			st.diskInTurn(ops[1:], done)
		}
	})
}

// recoverExtended recovers the store again, which derives queues and tables from the new records.
func (st *starter) recoverExtended() {
	st.phase.Advance(phase.Draining)
	if st.phase.Step() == phase.Draining && !st.check.busy && len(st.ops) == 0 {
		st.reopen(storage.ReopenExtended)
	}
}
