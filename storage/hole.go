package storage

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"lockstep/internal/ha"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/salvage"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/verdict"
	"lockstep/storage/vfs"
)

// With Options.Repair, recovery stops at the first record that it cannot read (R3). The store
// then only serves and takes copies, until an OpReopen recovers it again.

// Hole is where recovery has stopped.
type Hole struct {
	Damage *DamageError
	// End is behind the last byte that the log may hold.
	End ha.LogOffset
	// Litter is how many bytes in front of End are neither valid records nor known to have been synced.
	Litter ha.LogOffset
	// Doubtful says that it lies above the durable floor, where a power loss leaves such bytes too.
	Doubtful bool
	// Precious says that it does not look torn, and that this is a classic master. No election
	// would pass it over if it cut what a slave holds.
	Precious bool
	// Tail says that the log holds nothing behind it, although more was synced.
	Tail bool
	// Absent says that its file is missing, or ends early.
	Absent bool
	// Oldest says that it is the whole of the first segment, and that the rest of the log has all metadata.
	// Usage is then the room on the disk.
	Oldest bool
	Usage  vfs.Usage
	// Known says that the broker has run without that segment before.
	Known bool
	// Stale says that the records from here on are valid, but older than the epoch file. They are
	// not of the epochs that Recovered lists.
	Stale    bool
	staleEnd int64
	// unread says that a read has failed, so records may reach beyond End.
	unread bool
	// sealed says that the last run has stopped cleanly, so nothing lies behind Synced.
	sealed bool
	// Synced is the durable floor.
	Synced ha.LogOffset
	// Confirmed says that it lies below the confirm offset. If the floor is lost, all that the other
	// files show to be synced counts as confirmed.
	Confirmed bool
	// StoredMillis is the store time of the first record behind its segment, by which
	// retention judges that segment's age. It is 0 if there is none.
	StoredMillis int64
}

// Reopen says what an OpReopen does about damage that is still there.
type Reopen string

// The choices.
const (
	// ReopenStrict stops at it.
	ReopenStrict Reopen = ""
	// ReopenPassing goes on behind a damaged message whose queue and offset are known.
	ReopenPassing Reopen = "pass"
	// ReopenCutting first cuts the log at the hole. That breaks the claim.
	ReopenCutting Reopen = "cut"
	// ReopenClearing first removes the records of a Stale hole. The floor stays, so they count as lost.
	ReopenClearing Reopen = "clear"
	// ReopenExpiring first removes the segments up to and including the hole's.
	ReopenExpiring Reopen = "expire"
	// ReopenDropping first lets the log begin behind an Oldest hole.
	ReopenDropping Reopen = "drop"
	// ReopenWithGap does the same, but remembers where the log began. See Recovered.Gap.
	ReopenWithGap Reopen = "gap"
	// ReopenExtended is for an open store, to which only another replica's records were appended.
	ReopenExtended Reopen = "extended"
)

// Passes reports whether the recovery goes on behind damaged messages.
func (how Reopen) Passes() bool {
	return !slices.Contains([]Reopen{ReopenStrict, ReopenClearing, ReopenDropping, ReopenWithGap}, how)
}

// settled is what earlier recoveries of this start have decided, so that the next one does not stop there again.
type settled struct {
	// gapLeft says that the log begins behind its missing oldest segments.
	gapLeft bool
	// begin is where the log begins, now that what lay in front has expired, was cut or was given up.
	begin ha.LogOffset
	// epochsProven says that a peer has the same record at a stale hole.
	epochsProven bool
	// wrongBytes says that the log had readable damage, which may reach beyond what a repair replaces.
	wrongBytes bool
}

// errHole is the state of a store that waits for a repair.
var errHole = fmt.Errorf("%w: recovery waits for a repair", ErrReadOnly)

// holeOf returns the damage that the scan has ended at, or nil if the start does not wait there.
func (r *recovery) holeOf() *Hole {
	t, end := &r.tail, r.end()
	switch {
	case end.Action != verdict.Wait:
		return nil
	case end.Reason == verdict.EndLost:
		return &Hole{Tail: true, Damage: r.log.DamageAt(t.End, fmt.Sprintf("the log ends here, and was synced up to offset %d", r.floor.Durable))}
	}
	damage := cmp.Or(t.Damage, r.log.DamageAt(t.End, t.Reason))
	if t.Unread && !end.AboveFloor && r.passedAt(t.Start) >= 0 { // only a whole page replaces a bad one, so begin where the damage does
		damage = cmp.Or(LogDamage(r.reader.Diagnose(t.End)), damage)
	}
	return &Hole{Damage: damage, Doubtful: end.MayBeUnsynced && t.Last-t.End <= commitlog.MaxSalvage, Precious: end.Precious}
}

// stopAt leaves the store waiting for a repair, and reports what a repair needs to know.
func (r *recovery) stopAt(s *Store, h *Hole) (Recovered, error) {
	s.readOnly, s.stoppedAt, h.Synced = errHole, h, r.floor.Durable
	s.stoppedEpochs, h.sealed = new(ha.Epochs), r.run.Sealed
	s.settled.wrongBytes = s.settled.wrongBytes || !r.tail.Unread
	floorLost := !r.found.Floor.Good()
	h.Confirmed = h.Damage.Log < r.floor.Confirm || floorLost && h.Damage.Log < h.Synced
	r.log.EndWithFiles()
	if err := r.loadQueues(); err != nil { // for OpSkip
		return Recovered{}, err
	}
	rec := Recovered{Hole: h, Min: storefs.LogOff(r.log.MinOffset()), Confirm: r.floor.Confirm, Claim: ha.ClaimBroken, Gap: r.gap(),
		Identity: Identity{Cluster: r.o.Cluster, Group: r.o.Group, Broker: r.ids.Broker, Store: r.owner.ID}}
	rec.End = max(storefs.LogOff(r.tail.Last), r.floor.Durable, h.Damage.Log+1)
	stop := int64(rec.End)
	if r.tail.Unread {
		stop = r.log.EndOffset()
	}
	var derived, newest ha.Epochs // the epoch file may lag behind the log
	from := min(r.from, r.tail.End)
	if len(r.epochs) == 0 {
		from = r.log.MinOffset()
	}
	proven := max(r.floor.Durable, h.Damage.Log)
	err := r.reader.WalkAround(from, stop, func(f *Found, at int64) bool {
		end := storefs.LogOff(at + int64(f.Size))
		rec.End = max(rec.End, end)
		if f.Kind == FoundRecord { // a filler does not name its place
			proven = max(proven, end)
		}
		switch string(f.Record.Topic) {
		case BarrierTopic:
			if b, err := DecodeBarrier(f.Record.Body); err == nil && !h.Stale {
				derived, newest = b.Epochs(), b.Epochs()
			}
		case MetaTopic:
			if !h.Stale {
				derived = r.withNamed(derived, &f.Record)
			}
		case RaftTopic:
			if e, err := DecodeTrailer(&f.Record); err == nil {
				rec.Log = e.Log.Name()
			}
		}
		return true
	}, func(int64, int64, error) {})
	if r.tail.Unread { // only a whole page replaces a bad one
		rec.End, h.unread = min(rec.End+vfs.PageSize, storefs.LogOff(r.log.EndOffset())), true
	}
	h.Litter = max(0, rec.End-proven)
	h.End, rec.Epochs = rec.End, r.epochsWith(derived, newest, rec.End)
	*s.stoppedEpochs = rec.Epochs
	highest, name := highestEpochIn(r.found.Whole.Epoch)
	rec.HighestEpoch = max(highest, rec.Epochs.Last().Epoch)
	if r.o.RaftMember == "" {
		rec.Log = name
	}
	if err == nil {
		h.StoredMillis, err = r.storedBehind(h)
	}
	return rec, err
}

// reopen performs an OpReopen. No other operation is under way.
func (s *Store) reopen(how Reopen) (*Recovered, error) {
	s.meta.Lock()
	defer s.meta.Unlock()
	if s.stoppedAt == nil && how != ReopenExtended {
		return nil, fmt.Errorf("%w: the store is open", ErrInvalid)
	}
	var kept *Salvaged
	err := s.log.Usable()
	switch {
	case err != nil:
	case how == ReopenCutting:
		kept, err = s.markCut(s.stoppedAt)
	case how == ReopenClearing:
		kept, err = s.clearStale(s.stoppedAt)
	case how == ReopenExpiring:
		err = s.expireHole(s.stoppedAt)
	case how == ReopenDropping:
		err = s.dropOldest(s.stoppedAt)
	case how == ReopenWithGap:
		err = s.leaveGap(s.stoppedAt)
	}
	if err != nil {
		return nil, err
	}
	first := storefs.LogOff(s.log.MinOffset())
	cutWholeLog := how == ReopenCutting && s.stoppedAt.Damage.Log == first
	if how == ReopenExpiring || how == ReopenDropping || cutWholeLog {
		s.settled.begin = first
	}
	if err := s.closeFiles(); err != nil {
		return nil, err
	}
	rec, err := s.recover(how.Passes())
	if kept != nil {
		rec.Salvaged = kept
	}
	return &rec, err
}

// markCut makes the next recovery cut the log at a hole.
func (s *Store) markCut(h *Hole) (*Salvaged, error) {
	at := int64(h.Damage.Log)
	if err := saveClaim(s.fsys, fmt.Sprintf("the log was cut at a bad record at %d (%s)", at, h.Damage.Reason)); err != nil {
		return nil, err
	}
	kept, err := salvage.Keep(s.fsys, s.puller.Reader, at, s.endOfRecords(h), h.Damage.Reason)
	if err != nil {
		return nil, err
	}
	return kept, storefs.MapDisk(vfs.WriteAtomic(s.fsys, storefs.NameCut, encodeCut(at)))
}

// endOfRecords returns up to where the cut of a hole is salvaged. The walk that found Hole.End may have passed
// a record that begins next to a bad sector, so this one searches sector by sector.
func (s *Store) endOfRecords(h *Hole) int64 {
	end := int64(h.End)
	for at := max(int64(h.Damage.Log), end-vfs.PageSize); h.unread && at < s.log.EndOffset(); {
		raw, _ := s.puller.Reader.FirstIntact(at, s.log.EndOffset()) // what cannot be read cannot be kept
		at = s.log.SegmentEnd(at)
		if rec, reason := DecodeRecord(raw); reason == "" {
			at = int64(rec.End())
			end = max(end, at)
		}
	}
	return end
}

// pass returns the end of the damaged message at a log offset, if its place in its queue is
// known. Otherwise it returns at. If the start needs the record itself, it stops there later.
func (r *recovery) pass(at int64) int64 {
	i := r.passedAt(at)
	if i < 0 {
		e, ok := r.identify(at)
		if !ok {
			return at
		}
		i, r.passed = len(r.passed), append(r.passed, e)
	}
	return at + int64(r.passed[i].Size)
}

func (r *recovery) passedAt(at int64) int {
	return slices.IndexFunc(r.passed, func(e QueueEntry) bool { return int64(e.Log) == at })
}

// identify asks the queues' files, and then the record itself if the damage lies in its body.
func (r *recovery) identify(at int64) (QueueEntry, bool) {
	if !r.passing || at >= int64(r.floor.Durable) {
		return QueueEntry{}, false
	}
	end := r.reader.SkipDamage(at, int64(r.floor.Durable))
	if r.blocksWrites(end) {
		return QueueEntry{}, false
	}
	// From r.dispatched on, a power loss can bring back the entries of records that an earlier start has removed.
	// They agree with each other, so only the next valid record can bear them out.
	if found := r.queues.Within(at, end); fillsFront(found, at, end) && (at < r.dispatched || fillsAll(found, at, end)) {
		return found[0], true
	}
	return entryOfDamaged(r.reader, at, end)
}

// blocksWrites reports whether damage that ends at an offset reaches into the floor's page, and that
// page has a bad sector. The first write behind the floor would fail, and end the broker. That also holds
// if the log ends in a later page, because replay writes all records above the floor again (P5a).
func (r *recovery) blocksWrites(end int64) bool {
	floor := int64(r.floor.Durable)
	return end > floor-floor%vfs.PageSize && r.pageIsBad(floor)
}

// entryOfDamaged returns the queue entry of the first record in a damaged range, if its body is what is damaged.
func entryOfDamaged(reader *commitlog.Reader, at, end int64) (QueueEntry, bool) {
	b := make([]byte, min(end-at, int64(reader.Limit)))
	if len(b) < MinRecord || reader.Fill(b, at) != nil {
		return QueueEntry{}, false
	}
	rec, reason := DecodeRecord(b[:min(len(b), int(binary.BigEndian.Uint32(b)))])
	if reason != "" || int64(rec.Physical) != at || CRC(rec.Body) == rec.BodyCRC {
		return QueueEntry{}, false
	}
	e, ok := EntryOf(&rec)
	return e, ok && SafeTopic(e.Topic)
}

// fillsFront reports whether the first of the entries in a damaged range reaches from its beginning to
// the next record. An entry has no checksum, and a wrong size would lead into the middle of a record.
func fillsFront(entries []QueueEntry, from, to int64) bool {
	if len(entries) == 0 || int64(entries[0].Log) != from {
		return false
	}
	if len(entries) > 1 {
		to = int64(entries[1].Log)
	}
	return from+int64(entries[0].Size) == to
}

// settle judges the store and acts, unless it has to wait for a repair.
func (r *recovery) settle(s *Store) (Recovered, error) {
	if err := r.judge(); err != nil {
		return Recovered{}, err
	}
	if r.doubt.SaveNow {
		if err := r.saveClaim(); err != nil {
			return Recovered{}, err
		}
	}
	stale, err := r.checkEpochs(s.settled.epochsProven)
	if err != nil {
		return Recovered{}, err
	}
	h, err := r.missingPart()
	if err != nil {
		return Recovered{}, err
	}
	h = cmp.Or(stale, r.lostEndBefore(h), h, r.holeOf())
	if h != nil && r.o.Repair {
		if r.doubt.SaveAtHole {
			if err := r.saveClaim(); err != nil {
				return Recovered{}, err
			}
		}
		return r.stopAt(s, h)
	}
	rec, err := r.start(s)
	if d := LogDamage(err); d != nil && r.o.Repair && !errors.Is(err, ErrFailed) {
		return r.stopAt(s, &Hole{Damage: d}) // below what the scan covered
	}
	return rec, err
}

// fillsAll reports whether entries follow each other without a gap, from the beginning of a damaged range to its end.
func fillsAll(entries []QueueEntry, from, to int64) bool {
	for _, e := range entries {
		if int64(e.Log) != from {
			return false
		}
		from += int64(e.Size)
	}
	return from == to
}
