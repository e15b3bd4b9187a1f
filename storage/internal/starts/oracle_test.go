package starts

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"lockstep/internal/ha"
	"lockstep/storage"
	"lockstep/storage/internal/salvage"
	"lockstep/storage/vfs"
)

// rule names what a start has got wrong. The package comment has the rules.
type rule string

const (
	falseClaim     rule = "false claim"
	takenAsExpired rule = "loss taken for retention"
	lostDoubt      rule = "doubt lost in a crash"
	wrongHole      rule = "wrong hole"
	destroyed      rule = "destroyed record"
	wrongID        rule = "wrong id"
	wrongRecord    rule = "wrong record"
	wrongEpoch     rule = "wrong epoch"
	unknownEpoch   rule = "unknown epoch"
	refused        rule = "refused"
	needlessDoubt  rule = "needless doubt"
	holeStays      rule = "hole stays"
	wrongQueue     rule = "wrong queue"
	reusedOffset   rule = "reused offset"
	noWrite        rule = "no write"
	panicked       rule = "panic"
)

// finding is a broken rule.
type finding struct {
	rule rule
	text string
	// record is the first one concerned, or nil.
	record *entry
}

// oracle judges one start.
type oracle struct {
	*trial
	*start
	mem *vfs.Mem
	// held has the records of the open log, and unread those of them that the store reports as damaged.
	held, unread []*entry
	findings     []finding
}

func (o *oracle) fail(r rule, record *entry, format string, args ...any) {
	if !slices.ContainsFunc(o.findings, func(f finding) bool { return f.rule == r }) {
		o.findings = append(o.findings, finding{r, fmt.Sprintf(format, args...), record})
	}
}

func (o *oracle) judge() {
	defer o.nothingDestroyed() // also by the write, which may land on records behind a wrong end
	o.holesAreTrue()
	switch {
	case o.refusal != nil:
		o.fail(refused, nil, "%v", o.refusal)
		return
	case o.err != nil:
		o.fail(holeStays, nil, "%v", o.err)
		return
	case o.gaveUp != nil:
		o.fail(holeStays, nil, "the replica's copy is not taken: %v", o.gaveUp.Damage)
	}
	o.idsAreTrue()
	if !o.readLog() {
		return
	}
	o.beginningIsTrue()
	o.claimIsTrue()
	o.epochsAreTrue()
	if readOnly := !o.disk.options.Repair && o.report().Suspect != "" && len(o.damages) > 0; !readOnly {
		o.queuesMatch()
		o.takesWrite()
	}
}

// onDisk reports whether a record can be read in its place.
func onDisk(m *vfs.Mem, e *entry) bool {
	b, ok := m.CachedAt(segmentFile(e.at), int64(e.at%segment), len(e.raw))
	return ok && bytes.Equal(b, e.raw)
}

// durable reports whether a record would outlive a power loss.
func durable(m *vfs.Mem, e *entry) bool {
	return m.DurableEqual(segmentFile(e.at), int64(e.at%segment), e.raw)
}

func (o *oracle) nothingDestroyed() {
	for _, e := range o.readable {
		if !o.truth.emptied && !onDisk(o.mem, e) && !bytes.HasPrefix(salvage.RecordsAt(o.mem, e.at, 0), e.raw) {
			o.fail(destroyed, e, "the record at %d is gone", e.at)
		}
	}
}

// holesAreTrue checks the field on which a broker cuts a hole after a short wait.
func (o *oracle) holesAreTrue() {
	if len(o.reports) == 0 || o.crash != "" { // a start that was interrupted may have cut the log
		return
	}
	h := o.reports[0].Hole
	if h != nil && h.Doubtful && h.Damage.Log < o.truth.checkpointed && !o.truth.emptied {
		o.fail(wrongHole, o.truth.recordAt(h.Damage.Log), "the hole at %d passes for one above the durable offset %d", h.Damage.Log, o.truth.checkpointed)
	}
}

func (o *oracle) idsAreTrue() {
	rec := o.report()
	if len(o.damages) == 0 && rec.Identity.Boot <= o.truth.id.Boot {
		o.fail(wrongID, nil, "boot %d is used again", rec.Identity.Boot)
	}
	if id := rec.Identity.Broker; id != brokerID && id != ha.NoBroker && !rec.BrokerIDUnproven {
		o.fail(wrongID, nil, "it passes for broker %d", id)
	}
	drawnBefore := o.truth.emptied || o.crash != "" // by the reset, or by the start that crashed
	if rec.Identity.Store != o.truth.id.Store && !rec.NewID && !drawnBefore {
		o.fail(wrongID, nil, "the store id %s is neither the old one nor reported as new", rec.Identity.Store)
	}
}

// readLog fills held and unread. It reports whether the log has only records that were written.
func (o *oracle) readLog() bool {
	rec := o.report()
	for at := rec.Min; at < rec.End; {
		res := o.do(storage.Op{Kind: storage.OpCopy, Off: at, Max: segment})
		for b := res.Bytes; len(b) > 0; {
			f := storage.Next(b, at, storage.Check{Segment: segment})
			e := o.truth.written[string(f.Record.Raw)]
			switch {
			case f.Kind == storage.FoundBlank:
			case e == nil:
				o.fail(wrongRecord, o.truth.recordAt(at), "the record at %d was never written", at)
				return false
			case len(o.damages) == 0 && !o.disk.interrupted && !slices.Contains(o.truth.log, e):
				o.fail(wrongRecord, e, "the record at %d was cut", at)
			case !durable(o.mem, e):
				o.fail(wrongRecord, e, "the record at %d is not durable", at)
			default:
				o.held = append(o.held, e)
			}
			b, at = b[f.Size:], at+ha.LogOffset(f.Size)
		}
		if res.Err == nil {
			continue
		}
		// A start reads only the end of the log. Damage in front of that is left to reads, which must report it.
		e := o.truth.recordAt(at)
		if storage.LogDamage(res.Err) == nil || e != nil && e.at == at && onDisk(o.mem, e) {
			o.fail(wrongRecord, e, "the log cannot be read at %d: %v", at, res.Err)
			return false
		}
		if e == nil || e.at != at { // padding
			at = segmentOf(at) + segment
			continue
		}
		o.held, o.unread, at = append(o.held, e), append(o.unread, e), e.end()
	}
	return true
}

// recordAt returns the record of the group's log that covers an offset, or nil.
func (t *truth) recordAt(at ha.LogOffset) *entry {
	for _, e := range t.log {
		if e.at <= at && at < e.end() {
			return e
		}
	}
	return nil
}

// vouches reports whether the group would rely on the store to hold all that it has acknowledged (P1).
func (o *oracle) vouches() bool {
	rec, was := o.report(), o.truth.id
	switch {
	case rec.Claim != ha.ClaimHolds:
		return false
	case rec.Raft != nil:
		return rec.Raft.Vote.Intact
	case was.Store == "": // the controllers know no incarnation of it yet
		return true
	}
	return rec.Identity.Store == was.Store && rec.Identity.Boot > was.Boot
}

// beginningIsTrue holds whatever the claim, because consumers are moved past records that count as expired.
func (o *oracle) beginningIsTrue() {
	rec, owed := o.report(), o.truth.owed()
	if len(owed) > 0 && owed[0].at < rec.Min-rec.Gap && !o.truth.emptied {
		o.fail(takenAsExpired, owed[0], "the log begins at %d, behind the record at %d", rec.Min-rec.Gap, owed[0].at)
	}
}

func (o *oracle) claimIsTrue() {
	rec := o.report()
	if len(o.damages) == 0 && !o.truth.doubtful && rec.Claim != ha.ClaimHolds && !o.cutAtHole() {
		o.fail(needlessDoubt, nil, "%s", rec.Broken)
	}
	if !o.vouches() {
		return
	}
	// A power loss may undo a reset whose mark was not durable yet.
	if first := o.uninterrupted; first != nil && len(first.reports) > 0 && first.report().Broken != "" && !o.truth.emptied {
		o.fail(lostDoubt, nil, "without the crash: %s", first.report().Broken)
	}
	if o.truth.behind {
		o.fail(falseClaim, nil, "an earlier run has lost records")
	}
	for _, e := range o.truth.owed() {
		if inGap := rec.Min-rec.Gap <= e.at && e.at < rec.Min; !inGap && !slices.Contains(o.held, e) {
			o.fail(falseClaim, e, "the log [%d, %d) lacks the record at %d", rec.Min, rec.End, e.at)
		}
	}
}

// cutAtHole reports a classic master that has cut a torn write, which it takes for a hole, without an answer.
func (o *oracle) cutAtHole() bool { return o.alone && o.report().ClassicRole == storage.ClassicMaster }

func (o *oracle) epochsAreTrue() {
	rec := o.report()
	for _, e := range o.held {
		listed, _, known := rec.Epochs.At(e.at, rec.End)
		if !known {
			o.fail(unknownEpoch, e, "%v lacks the record at %d", rec.Epochs, e.at)
		} else if listed.Epoch != e.epoch {
			o.fail(wrongEpoch, e, "%v misnames the record at %d of epoch %d", rec.Epochs, e.at, e.epoch)
		}
	}
}

func (o *oracle) bounds(q queueID) storage.QueueBounds {
	for _, b := range o.report().Queues {
		if q == (queueID{b.Topic, b.Queue}) {
			return b
		}
	}
	return storage.QueueBounds{}
}

// pull returns the records of a queue from an offset on.
func (o *oracle) pull(q queueID, from int64, limit ha.LogOffset) (records []byte, err error) {
	for {
		args := storage.PullArgs{Topic: q.topic, Queue: q.id, Offset: from, MaxMsgs: 32, MaxBytes: 4 * segment, Limit: limit}
		res := o.do(storage.Op{Lane: storage.LaneRead, Kind: storage.OpPull, Pull: args})
		records = append(records, res.Bytes...)
		if res.Err != nil || len(res.Bytes) == 0 {
			return records, res.Err
		}
		from = res.Pull.Next
	}
}

func (o *oracle) queuesMatch() {
	for _, q := range []queueID{{topic, 0}, {topic, 1}, {topic, 2}, {storage.MetaTopic, 0}, {storage.BarrierTopic, 0}, {storage.RaftTopic, 0}} {
		other := func(e *entry) bool { return e.queue != q }
		held, b := slices.DeleteFunc(slices.Clone(o.held), other), o.bounds(q)
		if len(held) == 0 {
			o.emptyQueueMatches(q, b)
			continue
		}
		if b.Min != held[0].offset || b.Max != last(held).offset+1 {
			o.fail(wrongQueue, held[0], "queue %v has [%d, %d), and the log [%d, %d]", q, b.Min, b.Max, held[0].offset, last(held).offset)
		}
		if len(o.unread) > 0 { // a pull may read ahead into the damage
			continue
		}
		var want []byte
		for _, e := range held {
			want = append(want, e.raw...)
		}
		if got, err := o.pull(q, b.Min, o.report().End); err != nil || !bytes.Equal(got, want) {
			o.fail(wrongQueue, held[0], "queue %v gives %d bytes, and the log has %d (%v)", q, len(got), len(want), err)
		}
	}
}

// emptyQueueMatches checks a queue of which the log has no record. It must not give expired offsets out again.
func (o *oracle) emptyQueueMatches(q queueID, b storage.QueueBounds) {
	if b.Min != b.Max {
		o.fail(wrongQueue, nil, "queue %v has [%d, %d), and the log no record of it", q, b.Min, b.Max)
	}
	for _, e := range o.truth.log {
		if e.queue == q && e.at < o.truth.first && b.Max <= e.offset {
			o.fail(reusedOffset, e, "queue %v goes on at %d, and had offset %d", q, b.Max, e.offset)
		}
	}
}

func (o *oracle) takesWrite() {
	q, end := queueID{topic, 0}, o.report().End
	offset := o.bounds(q).Max
	data, record := layOut(newDriver().prepare(message(q.id, -1)), end, offset, o.disk.wall)
	filed, _ := storage.EntryOf(&record)
	err := cmp.Or(
		o.do(storage.Op{Kind: storage.OpAppend, Off: end, Data: [][]byte{data}, Sync: true}).Err,
		o.do(storage.Op{Kind: storage.OpQueue, Entries: []storage.QueueEntry{filed}}).Err,
	)
	if err != nil {
		o.fail(noWrite, nil, "%v", err)
	} else if got, err := o.pull(q, offset, record.End()); !bytes.Equal(got, record.Raw) {
		o.fail(noWrite, nil, "a pull of the new message gives %d bytes (%v)", len(got), err)
	}
}
