package storage

import (
	"errors"
	"fmt"
	"slices"

	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/identity"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/salvage"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/verdict"
	"lockstep/storage/vfs"
)

// act makes true what was judged. Everything in it can be interrupted and done
// again by the next start.
func (r *recovery) act(s *Store) error {
	if err := identity.MarkMode(r.fsys, r.o.owner()); err != nil {
		return err
	}
	// The claim comes first, because each of the following steps may remove what shows a loss.
	if err := r.saveClaim(); err != nil {
		return err
	}
	if err := r.takeOver(); err != nil {
		return err
	}
	// The mark is consumed before the first write, or it would vouch for that too.
	if err := storefs.RemoveDurably(r.fsys, storefs.NameClean); err != nil {
		return err
	}
	if !r.owned() {
		from := ha.LogOffset(-1)
		if r.o.RequirePropCRC {
			from = storefs.LogOff(r.tail.End)
		}
		var err error
		if r.owner, err = r.writeOwner(from); err != nil {
			return err
		}
		r.reader.CRCFrom.Store(int64(from))
	}
	if err := r.openFloor(s); err != nil {
		return err
	}
	if err := r.settleLog(s); err != nil {
		return err
	}
	if err := r.settleQueues(); err != nil {
		return err
	}
	err := r.replay()
	var damage *DamageError
	if errors.As(err, &damage) && !r.o.Repair {
		err = r.endAt(s, damage)
	}
	if err != nil {
		return err
	}
	return r.seal(s)
}

// takeOver notes that records up to the end of the log may lack our checksum because
// another broker wrote them. It comes before the marks go that tell so.
func (r *recovery) takeOver() error {
	if r.visited() {
		if err := r.log.EachFile(0, vfs.File.Sync); err != nil { // nobody knows what another broker has synced
			return err
		}
	}
	if r.visited() && r.owned() {
		r.owner.CRCFrom = storefs.LogOff(r.tail.End)
		if err := identity.SaveStoreFile(r.fsys, r.owner, r.o.owner()); err != nil {
			return err
		}
	}
	r.reader.CRCFrom.Store(int64(r.owner.CRCFrom))
	r.reader.Shared = false
	return nil
}

// endAt lets a log end at damage that lies below what the scan covered and was
// found while queues were rebuilt. Nothing is cut, neither log nor queue.
func (r *recovery) endAt(s *Store, damage *DamageError) error {
	at := int64(damage.Log)
	r.tail = commitlog.Tail{End: at, Last: at, Start: -1, Later: -1, Reason: damage.Reason, Damage: damage}
	if r.doubt.Text == "" {
		r.doubt.Text = fmt.Sprintf("damaged log at %d: %s", at, damage.Reason)
		if err := r.saveClaim(); err != nil {
			return err
		}
	}
	s.readOnly = fmt.Errorf("%w: %w", ErrReadOnly, damage)
	r.log.EndAt(at)
	r.dispatched, r.listed = at, false
	if err := r.loadQueues(); err != nil {
		return err
	}
	for _, q := range r.queues.Snapshot() {
		if err := q.Settle(r.trust(q), false); err != nil {
			return err
		}
	}
	return nil
}

// openFloor opens the floor file. A new one says what recovery starts from.
func (r *recovery) openFloor(s *Store) (err error) {
	if r.found.Whole.FloorState == checkpoint.FloorDamaged {
		if err := storefs.RemoveDurably(r.fsys, storefs.NameFloor); err != nil {
			return err
		}
	}
	mark := r.floor
	if !r.found.Floor.Good() {
		// After a crash before seal, the next start believes this file and no longer asks the checkpoint.
		mark.Confirm = r.confirm()
		if r.tail.Damage == nil { // records after damage are confirmed all the same (R13)
			mark.Confirm = min(mark.Confirm, storefs.LogOff(r.tail.End))
		}
	}
	s.floor, err = checkpoint.OpenFloor(r.fsys, mark)
	return err
}

// settleLog sets the end of the log: bytes behind it are cut durably, or left
// alone in a damaged store, which then takes no writes.
func (r *recovery) settleLog(s *Store) error {
	t := r.tail
	if t.Damage != nil {
		s.readOnly = fmt.Errorf("%w: %w", ErrReadOnly, t.Damage)
	}
	action := r.end().Action
	cutting := action == verdict.Cut || action == verdict.SalvageAndCut
	if cutting {
		if err := r.salvage(action); err != nil {
			return err
		}
		c := cutter{fsys: r.fsys, log: r.log, queues: consumequeue.NewSet(r.fsys, r.o.QueueUnits, r.o.OpenFiles), lower: s.lowerMarks}
		if err := c.cut(t.End); err != nil {
			return err
		}
	}
	r.log.EndAt(t.End)
	r.dispatched = min(r.dispatched, t.End)
	r.from = min(r.from, t.End)
	return r.lowerList(cutting)
}

// lowerList brings the list down to a log that ends below it: cut, or without
// the zeros that a crash left of its tail. A damaged store is left as it is.
func (r *recovery) lowerList(cut bool) (err error) {
	end := storefs.LogOff(r.tail.End)
	switch {
	case !r.listed || !cut && r.list.Dispatched <= end:
		return nil
	case r.tail.Damage != nil:
		r.list, r.listed = r.list.Lowered(r.queues, end)
		return nil
	}
	if err = consumequeue.LowerList(r.fsys, r.queues, end); err == nil {
		r.list, r.listed, err = consumequeue.ReadList(r.fsys)
	}
	return err
}

// salvage keeps the bytes of a doubtful cut aside: if everything else fails, an
// operator may still find acknowledged records in them.
func (r *recovery) salvage(action verdict.Action) (err error) {
	if t := r.tail; action == verdict.SalvageAndCut {
		r.salvaged, err = salvage.Keep(r.fsys, r.reader, t.End, t.Last, t.Reason)
	}
	return err
}

func (r *recovery) saveClaim() error { return saveClaim(r.fsys, r.doubt.Text) }

// saveClaim makes durable why the claim is broken, unless the reason is "".
func saveClaim(fsys vfs.FS, broken string) error {
	if broken == "" {
		return nil
	}
	blob := sidefile.Encode("claim", sidefile.Field("reason", broken))
	if err := vfs.WriteAtomic(fsys, NameBrokenClaim, blob); err != nil {
		return fmt.Errorf("write %s: %w", NameBrokenClaim, storefs.MapDisk(err))
	}
	return nil
}

// settleQueues finds the queues' ends and decides whether one of them misses
// units that it had.
func (r *recovery) settleQueues() error {
	if r.resumed {
		return nil
	}
	r.ends = make(map[consumequeue.Key]int64, len(r.list.Queues))
	for _, l := range r.list.Queues {
		r.ends[consumequeue.Key{Topic: l.Topic, ID: l.Queue}] = l.Max
	}
	if err := r.queues.SettleAll(r.trust, !r.run.Clean() && r.tail.Damage == nil); err != nil {
		return err
	}
	if err := r.restartQueuesOfEmptyLog(); err != nil {
		return err
	}
	if len(r.queues.Snapshot()) == 0 {
		r.redo = r.dispatched > r.log.MinOffset()
	}
	for _, q := range r.queues.Snapshot() { // also without a list, and in a queue that is short
		if r.beginsInGap(q) {
			q.DropEntries(r.dispatched)
			r.redo = true
		}
	}
	if !r.listed {
		// Only the list can tell a queue that is short. Another broker never had one, and its own
		// rule says from where to dispatch, unless the log was ours before our files were lost.
		// A store file shows that an earlier start has been interrupted, perhaps between two queues.
		r.redo = r.redo || !r.ids.Foreign() || r.owned() || r.queuesShowOurLog()
		return nil
	}
	r.redo = r.redo || storefs.LogOff(r.log.MinOffset()) < r.list.LogMin // older segments have come back
	for _, want := range r.list.Queues {
		q := r.queues.Lookup(want.Topic, want.Queue)
		var lo, hi int64
		if q != nil {
			lo, hi = q.Bounds()
		}
		switch {
		case want.Min == want.Max:
		case q == nil || hi < want.Max:
			r.redo = true
			if lo < hi && r.tail.Damage == nil && r.misplaced(q, lo, hi-1) {
				if err := r.restartQueue(q); err != nil {
					return err
				}
			}
		case lo > want.Min && storefs.LogOff(r.log.MinOffset()) == r.list.LogMin:
			r.redo = true // its beginning is gone, and not because the log's is
		case lo > want.Min && !q.ExpiredInOrder(want.Min):
			q.DropEntries(r.dispatched)
			r.redo = true
		}
	}
	return nil
}

// misplaced reports a unit whose own record is too damaged to confirm it, and whose offset does not fit between
// those of the queue's readable records. At the end of a short queue it would make a replay pass over some (R6).
func (r *recovery) misplaced(q *consumequeue.Queue, first, off int64) (contradicted bool) {
	u, confirmed := r.confirmedUnit(q, off)
	if confirmed {
		return false
	}
	from := r.log.MinOffset()
	for earlier := off - 1; earlier >= first; earlier-- {
		if e, ok := r.confirmedUnit(q, earlier); ok {
			from = min(e.Log, u.Log-u.Log%r.log.SegmentSize())
			break
		}
	}
	_ = r.reader.WalkAround(from, r.tail.End, func(f *Found, at int64) bool { // the replay reports an error
		if f.Kind != FoundRecord {
			return true
		}
		e, queued := EntryOf(&f.Record)
		if !queued || e.Topic != q.Topic || e.Queue != q.ID {
			return true
		}
		contradicted = at < u.Log && e.Offset >= off || at > u.Log && e.Offset <= off
		return at < u.Log && !contradicted
	}, func(int64, int64, error) {})
	return contradicted
}

// confirmedUnit reads a unit, and reports whether it leads to its own record.
func (r *recovery) confirmedUnit(q *consumequeue.Queue, off int64) (u consumequeue.Unit, ok bool) {
	u, err := q.UnitAt(off)
	if err != nil || !u.Message() {
		return u, false
	}
	rec, err := r.reader.Record(u.Log, int(u.Size), &commitlog.Window{})
	return u, err == nil && rec.QueueOffset == off && rec.QueueID == q.ID && string(rec.Topic) == q.Topic
}

// restartQueue empties a queue, and forgets the offsets that its units have given to damaged records.
func (r *recovery) restartQueue(q *consumequeue.Queue) error {
	r.passed = slices.DeleteFunc(r.passed, func(e QueueEntry) bool { return e.Topic == q.Topic && e.Queue == q.ID })
	return q.Restart()
}

// queuesShowOurLog reports that Lockstep has written to the log, even if its own files are lost.
func (r *recovery) queuesShowOurLog() bool { return r.queues.Lookup(BarrierTopic, MetaQueue) != nil }

// restartQueuesOfEmptyLog lets every queue begin at 0 if the log was cut there. A queue that has lost its
// first file would otherwise begin at its second, and a DLedger member could not number its first entry.
func (r *recovery) restartQueuesOfEmptyLog() error {
	if r.tail.End > 0 || r.tail.Damage != nil {
		return nil
	}
	for _, q := range r.queues.Snapshot() {
		if lo, hi := q.Bounds(); lo == hi && hi > 0 {
			if err := r.restartQueue(q); err != nil {
				return err
			}
		}
	}
	return nil
}

// trust is what may be believed of a queue.
func (r *recovery) trust(q *consumequeue.Queue) consumequeue.Trust {
	t := consumequeue.Trust{Dispatched: r.dispatched, LogMin: r.log.MinOffset(), End: consumequeue.MaxOffset}
	// A list that ends in front of the log says nothing of expired records.
	if r.listed && int64(r.list.Dispatched) >= r.log.MinOffset() {
		t.End = r.ends[consumequeue.Key{Topic: q.Topic, ID: q.ID}]
	}
	if !r.run.Clean() || !r.ids.Foreign() || r.queuesShowOurLog() {
		t.Proves = func(off int64, u consumequeue.Unit) bool { return r.proves(q, off, u) }
	}
	return t
}

// proves reports whether a queue unit points to its own record, and this to the
// synced part of the queue. One whose record has expired can no longer be asked;
// settle has not looked behind what is listed, and it serves none of them.
func (r *recovery) proves(q *consumequeue.Queue, off int64, u consumequeue.Unit) bool {
	if !u.Message() || u.Log >= r.dispatched {
		return false
	}
	if u.Log < r.log.MinOffset() {
		return u.Log >= 0
	}
	rec, err := r.reader.Record(u.Log, int(u.Size), &commitlog.Window{})
	if r.o.Repair && r.listed && errors.Is(err, commitlog.ErrNoRecord) { // without the list it might be left from a cut
		return r.damaged.Covers(r.reader, u.Log) // a skip needs the unit to keep its offset (R5)
	}
	return r.o.Repair && LogDamage(err) != nil || err == nil && rec.QueueOffset == off && rec.QueueID == q.ID && string(rec.Topic) == q.Topic
}

// replay reads the verified log once more: bytes above the floor are written
// again, so that the sync that follows covers what only a cache may have held
// (rule P5a), and records are dispatched to the queues that lack them.
func (r *recovery) replay() error {
	from, floor := min(r.from, r.tail.End), int64(r.floor.Durable)
	if r.redo {
		from, r.dispatched = r.log.MinOffset(), r.log.MinOffset()
	}
	rewrite := !r.run.Clean() && r.tail.Damage == nil
	s := r.reader.Scanner(from, r.tail.End, commitlog.ChunkBytes(r.log.SegmentSize()))
	var batch []QueueEntry
	for {
		f, at, done, err := s.Next()
		if err != nil { // the device cannot read what it could a moment ago, or what lies below
			f = record.Corrupt(err.Error())
		}
		bad := !done && f.Kind != FoundRecord && f.Kind != FoundBlank
		if bad && r.pass(at) > at {
			if at >= r.dispatched {
				batch = append(batch, r.passed[r.passedAt(at)])
			}
			s = r.reader.Scanner(r.pass(at), r.tail.End, commitlog.ChunkBytes(r.log.SegmentSize()))
			continue
		}
		if len(batch) > 0 && (done || bad || len(batch) >= 8192) {
			if err := r.dispatchAgain(batch); err != nil {
				return err
			}
			batch = batch[:0]
		}
		if bad {
			return r.changed(at, f)
		}
		if done {
			return nil
		}
		if rewrite && at+int64(f.Size) > floor {
			if err := r.rewrite(f, at); err != nil {
				return err
			}
		}
		if f.Kind == FoundRecord && at >= r.dispatched {
			if e, ok := EntryOf(&f.Record); ok && SafeTopic(e.Topic) {
				batch = append(batch, e)
			}
		}
	}
}

// dispatchAgain gives the queues what they lack of a batch of entries.
func (r *recovery) dispatchAgain(batch []QueueEntry) error {
	if r.redo {
		if err := r.queues.RestartHeadless(batch); err != nil {
			return err
		}
	}
	return r.queues.Replay(batch, r.tail.End)
}

// changed is for a record that was good a moment ago, or that lies below what
// the scan covered: damage is found while queues are rebuilt.
func (r *recovery) changed(at int64, f Found) error {
	reason := f.Reason
	if f.Kind == FoundUnwritten {
		reason = "zeros where a record was written"
	}
	return r.log.DamageAt(at, reason)
}

// rewrite puts a record, or a blank's header, where it is.
func (r *recovery) rewrite(f Found, at int64) error {
	b := f.Record.Raw
	if f.Kind == FoundBlank {
		b = make([]byte, f.Size)
		Blank(b)
	}
	return r.log.Rewrite(at, b)
}

// seal makes the outcome durable and starts the new life. Queues are synced only
// when the next recovery would otherwise have too much to dispatch again, and resumed
// ones by the checkpoints that follow.
func (r *recovery) seal(s *Store) error {
	r.queues.SetFiled(r.log.EndOffset(), r.tail.Start)
	if err := r.log.Sync(); err != nil {
		return err
	}
	if r.tail.Damage == nil {
		end := storefs.LogOff(r.log.EndOffset())
		confirm := max(min(r.confirm(), end), storefs.LogOff(r.log.MinOffset()))
		m := checkpoint.Floor{Durable: end, Confirm: confirm, Dispatched: storefs.LogOff(r.dispatched), Anchor: min(r.floor.Anchor, storefs.LogOff(r.dispatched)), Begin: r.floor.Begin}
		syncQueues := r.redo || !r.listed || !r.resumed && r.log.EndOffset()-r.dispatched >= r.o.QueueSync
		if syncQueues {
			m.Dispatched, m.Anchor = end, s.anchor(end)
		}
		if err := s.saveFloor(m, r.found.Whole.Checkpoint.PhysicMillis, syncQueues); err != nil {
			return err
		}
	}
	// The flag of received acknowledgements has become a broken claim, or a clean
	// stop has made good on it; either way this life starts without it.
	if err := storefs.RemoveDurably(r.fsys, NameReceivedAcks); err != nil {
		return err
	}
	noted := r.ids.Broker
	if r.ids.BrokerUnproven {
		noted = ha.NoBroker // a copy would vouch for it at the next start
	}
	boot, nonce, err := identity.NextBoot(r.fsys, r.o.Entropy, identity.BootFile{Store: r.owner.ID, Broker: noted, Boot: r.ids.LastBoot})
	if err != nil {
		return err
	}
	if err := writeAbort(r.fsys, r.o.ProcessID); err != nil {
		return err
	}
	s.owner, s.noted = r.owner, noted
	s.identity = Identity{
		Cluster: r.o.Cluster, Group: r.o.Group, Broker: r.ids.Broker,
		Store: r.owner.ID, Boot: boot, Nonce: nonce,
	}
	invariant.That(r.log.MinOffset() <= r.log.EndOffset(), "log [%d, %d)", r.log.MinOffset(), r.log.EndOffset())
	return nil
}

// confirm is the persisted confirm offset: the floor's, or else the native checkpoint's. That has no checksum, and is
// written in place. So ours counts only if it equals the flushed offset beside it, or is a boundary in front of that.
func (r *recovery) confirm() ha.LogOffset {
	if r.found.Floor.Good() {
		return r.floor.Confirm
	}
	c := r.found.Whole.Checkpoint
	plausible := c.Confirm == c.MasterFlushed || c.Confirm < c.MasterFlushed && r.betweenRecords(int64(c.Confirm))
	if r.found.Earlier.Origin == verdict.Ours && !plausible {
		return 0
	}
	return max(c.Confirm, 0)
}

// betweenRecords reports whether a record or padding begins at an offset, or the log ends there.
func (r *recovery) betweenRecords(off int64) bool {
	end := r.log.EndOffset()
	if off < r.log.MinOffset() || off >= end {
		return off == end
	}
	s := r.reader.Scanner(off, end, commitlog.WindowBytes)
	f, _, _, err := s.Next()
	return err == nil && (f.Kind == FoundRecord || f.Kind == FoundBlank)
}
