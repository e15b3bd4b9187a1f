package repair

import (
	"bytes"
	"slices"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker/internal/recovery"
	"lockstep/node/wire"
	"lockstep/storage"
)

// A classic master appends the records of a slave's longer log before it leads (R12).

// mayCopy reports that no copy is under way, and that the store remembers what it was shown. A crash
// would otherwise leave a part of the log that passes for the whole.
func (s *Service) mayCopy() bool { return !s.check.busy && !s.unsaved && !s.saving }

// copyFrom asks a slave for the records behind the log's end. gap is what an empty log misses if it begins there.
func (s *Service) copyFrom(addr string, gap ha.LogOffset) {
	c := s.check
	source, at := c.described[addr], c.End
	if c.Min == c.End {
		at, source.log.Gap = source.log.First, gap
	}
	c.busy, c.nextCopy = true, s.env.Now.Mono.Add(askPeerPause)
	if c.room == 0 {
		s.measureRoom()
		return
	}
	if c.Min < c.End && source.log.First < c.End && c.source != source.store {
		s.compareSource(addr, source)
		return
	}
	c.source = source.store
	s.read(addr, wire.ReadLogRequest{Offset: at, Bytes: storage.MaxCopyBytes}, func(a *answer) {
		c.busy = false
		if a == nil || !source.stillHolds(at, a) {
			delete(c.described, addr)
			return
		}
		if records, plain := s.validRecords(at, a.records); len(records) > 0 {
			c.nextCopy, c.damaged = s.afterCopy(len(records)), nil
			s.appendCopy(addr, source.log, at, bytes.Clone(records), plain)
		} else if a.Damaged && !slices.Contains(c.damaged, source.store) {
			c.damaged = append(c.damaged, source.store)
		}
	})
}

// measureRoom finds out how much the log may grow. It keeps two segments free, as a start does.
func (s *Service) measureRoom() {
	c := s.check
	s.disk(storage.Op{Lane: storage.LaneRead, Kind: storage.OpUsage}, func(r *storage.Result) {
		c.busy, c.nextCopy, c.room = false, 0, ha.MaxLogOffset
		if r.Err == nil && r.Usage.Total > 0 {
			c.room = ha.LogOffset(max(1, r.Usage.Free-2*s.o.MappedFileSizeCommitLog))
		}
	})
}

// compareSource makes sure that a slave's records continue this log's.
func (s *Service) compareSource(addr string, source description) {
	c := s.check
	s.compareWriter(addr, c.End-1, func(v recovery.Verdict) {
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

// compareWriter tells whether one master wrote the epoch at an offset in this log and in a peer's: two classic
// masters can begin the same epoch at the same offset. One record shows that, because it carries the address and
// the clock of a process that only appended. Damage on either side leaves the epochs as the only evidence.
func (s *Service) compareWriter(addr string, off ha.LogOffset, done func(recovery.Verdict)) {
	at := max(s.own().At(off).EpochStart, off-off%ha.LogOffset(s.o.MappedFileSizeCommitLog))
	s.read(addr, wire.ReadLogRequest{Offset: at, Bytes: 1}, func(a *answer) {
		if a == nil || !s.usable() {
			done(recovery.Silent)
			return
		}
		theirs := bytes.Clone(a.records)
		s.disk(storage.Op{Lane: storage.LaneRead, Kind: storage.OpCopy, Gen: s.log.Generation(), Off: at, Max: 1}, func(own *storage.Result) {
			if isOriginal(own.Bytes) && isOriginal(theirs) && !bytes.Equal(own.Bytes, theirs) {
				done(recovery.Contradicts)
			} else {
				done(recovery.Offers)
			}
		})
	})
}

// isOriginal reports a valid record that is no placeholder.
func isOriginal(b []byte) bool {
	r, unreadable := storage.DecodeRecord(b)
	return unreadable == "" && !r.Skipped()
}

// stillHolds reports whether an answer for an offset comes from the log that was described, and from no master.
func (d description) stillHolds(at ha.LogOffset, a *answer) bool {
	was := d.log.At(at)
	return a.Store == d.store && a.MasterEpoch == 0 && a.Min <= at && at < a.End && a.Epoch == was.Epoch && a.EpochStart == was.EpochStart
}

// validRecords returns the whole records with which a copy begins. plain says that one has no property CRC.
func (s *Service) validRecords(at ha.LogOffset, b []byte) (records []byte, plain bool) {
	n := 0
	for {
		f := storage.Next(b[n:], at+ha.LogOffset(n), storage.Check{MaxRecord: len(b), Segment: s.o.MappedFileSizeCommitLog})
		if f.Kind != storage.FoundRecord && f.Kind != storage.FoundBlank || n+f.Size > len(b) {
			return b[:n], plain
		}
		n, plain = n+f.Size, plain || f.Kind == storage.FoundRecord && !f.Record.HasPropCRC()
	}
}

// appendCopy writes fetched records.
func (s *Service) appendCopy(addr string, source recovery.Log, at ha.LogOffset, records []byte, plain bool) {
	c := s.check
	var ops []storage.Op
	if c.Min == c.End {
		ops = s.adopt(source)
	}
	ops = append(ops, storage.Op{Lane: storage.LaneLog, Kind: storage.OpAppend, Off: at, Data: [][]byte{records}, Plain: plain, Sync: true})
	c.busy = true
	s.diskInTurn(ops, func(r *storage.Result) {
		c.busy = false
		if r.Err != nil {
			s.quit(r)
			return
		}
		c.End, c.extended = at+ha.LogOffset(len(records)), true
		c.Epochs = storage.MergeEpochs(c.Epochs, source.Epochs, c.End)
		if c.End >= source.End {
			s.env.Emit(event.Event{Kind: event.DamageRepaired, Off: c.End, Text: "the end of the log, from the longer one of the slave at " + addr})
		}
	})
}

// adopt returns the operations that give an empty log the name, the beginning and the gap of its
// source, and the epoch there, whose barrier may have expired.
func (s *Service) adopt(source recovery.Log) []storage.Op {
	c := s.check
	save := func(name string, blob []byte) storage.Op {
		return storage.Op{Lane: storage.LaneMeta, Kind: storage.OpSave, Name: name, Blob: blob}
	}
	ops := []storage.Op{save(storage.NameHighestEpoch, storage.EncodeHighestEpoch(c.HighestEpoch, source.Name))}
	if source.Gap > 0 {
		s.gap.end = source.First
		ops = append(ops, save(storage.NameRepairState, s.state().Encode()))
	}
	ops = append(ops, storage.Op{Lane: storage.LaneLog, Kind: storage.OpReset, Off: source.First, Max: int(min(source.Gap, source.First))})
	c.Log, c.Min, c.End, c.Gap, c.Epochs = source.Name, source.First, source.First, source.Gap, source.Epochs.CutAt(source.First)
	if len(c.Epochs) > 0 {
		ops = append(ops, save(storage.NameEpochFile, storage.EncodeEpochFile(c.Epochs)))
	}
	return ops
}

// diskInTurn performs operations one after the other, until one fails.
func (s *Service) diskInTurn(ops []storage.Op, done func(*storage.Result)) {
	s.disk(ops[0], func(r *storage.Result) {
		if r.Err != nil || len(ops) == 1 {
			done(r)
		} else {
			s.diskInTurn(ops[1:], done)
		}
	})
}

// recoverExtended recovers the store again, which derives queues and tables from the new records.
func (s *Service) recoverExtended() {
	c := s.check
	c.closing = true
	if !c.busy && len(s.ops) == 0 {
		c.busy = true
		s.disk(storage.Op{Lane: storage.LaneMeta, Kind: storage.OpReopen, Name: string(storage.ReopenExtended)}, s.reopened)
	}
}
