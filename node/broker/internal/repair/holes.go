package repair

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/recovery"
	"lockstep/node/wire"
	"lockstep/storage"
)

const (
	// maxHoles bounds the damaged places that are tracked. Others are found again when they are read.
	maxHoles = 256
	// askBytes and askPause limit repairs to 10 MiB a second from each peer, and one record.
	askBytes = 256 << 10
	askPause = 25 * time.Millisecond
	// A hole that nobody could fill is asked for again after pauses that double.
	firstRetry = 500 * time.Millisecond
	lastRetry  = 30 * time.Second
	// maxBadEnd bounds the unsynced end of a log in which unreadable pages count as a torn write.
	maxBadEnd = 16 << 10
)

// hole is a place where the log cannot be read. A record begins there.
type hole struct {
	at       ha.LogOffset
	asking   []string                    // peers whose answer, or whose copy's write, is awaited
	verdicts map[string]recovery.Verdict // looked up, never ranged over
	asked    node.Time                   // 0: never
	next     node.Time
	pause    time.Duration
	failed   bool // every peer was asked in vain
	closed   bool // repaired, or no longer in the log
	// postponed is set while recovery does not want this record, at which it has stopped. No hole is asked for meanwhile.
	postponed bool
}

// holes tracks the damaged records, and fetches their copies.
type holes struct {
	*replica
	history *history
	peers   *peers

	list    []*hole
	nextAsk node.Time
	// throttled is when maxHaTransferByteInSecond admits the next copy.
	throttled node.Time
	// generation is that of the log to which the holes belong.
	generation uint32
}

// note returns the hole of a damaged record, and has it asked for soon.
func (hs *holes) note(d *storage.DamageError) *hole {
	if h := hs.at(d.Log); h != nil {
		h.next = min(h.next, h.asked.Add(firstRetry))
		return h
	}
	if len(hs.list) == maxHoles {
		oldest := hs.list[0]
		hs.drop(func(h *hole) bool { return h == oldest })
	}
	if (len(hs.peers.list) == 0 || hs.peers.pause == 0) && len(hs.list) == 0 {
		hs.peers.lookUpSoon(0)
	}
	hs.env.Emit(event.Event{Kind: event.DamageFound, Broker: hs.store.BrokerID(), Off: d.Log, Text: d.Error()})
	h := &hole{at: d.Log, verdicts: map[string]recovery.Verdict{}}
	hs.list = append(hs.list, h)
	return h
}

func (hs *holes) at(at ha.LogOffset) *hole {
	if i := slices.IndexFunc(hs.list, func(h *hole) bool { return h.at == at }); i >= 0 {
		return hs.list[i]
	}
	return nil
}

func (hs *holes) drop(gone func(*hole) bool) {
	hs.list = slices.DeleteFunc(hs.list, func(h *hole) bool {
		h.closed = gone(h)
		return h.closed
	})
}

// askAgain makes every hole due, because a peer has appeared.
func (hs *holes) askAgain() {
	for _, h := range hs.list {
		h.next = 0
	}
}

func (hs *holes) deadline() node.Time {
	d := node.Never
	for _, h := range hs.list {
		if h.postponed {
			return node.Never
		}
		due := max(h.next, hs.nextAsk)
		if !hs.stopsRecovery(h) {
			due = max(due, hs.throttled)
		}
		d = min(d, due)
	}
	return d
}

// stopsRecovery reports the hole that no throttle holds back: recovery soon takes silence about it for evidence (R3).
func (hs *holes) stopsRecovery(h *hole) bool {
	return hs.atHole() && hs.phase.Hole().Damage.Log == h.at
}

// settle asks all peers at once for the hole that has waited longest, so that a silent
// one delays nothing.
func (hs *holes) settle() {
	now := hs.env.Now.Mono
	if now >= hs.deadline() {
		h := slices.MinFunc(hs.list, func(a, b *hole) int { return int(a.next.Sub(b.next) / time.Millisecond) })
		if now < hs.throttled { // only the hole that stops recovery is due, and its copy begins a new pause
			h, hs.throttled = hs.at(hs.phase.Hole().Damage.Log), now
		}
		h.pause = min(max(2*h.pause, firstRetry), lastRetry)
		h.asked, h.next, hs.nextAsk = max(now, 1), now.Add(h.pause), now.Add(askPause)
		request := wire.ReadLogRequest{Offset: h.at, Bytes: askBytes, Salvaged: !hs.stale(), SalvagedRun: true}
		if hs.atHole() {
			request.Bytes = storage.MaxCopyBytes // each further hole costs another recovery
		}
		for _, addr := range hs.peers.addresses() {
			if !slices.Contains(h.asking, addr) {
				h.asking = append(h.asking, addr)
				hs.peers.read(addr, request, func(a *answer) { hs.answered(h, addr, a) })
			}
		}
	}
	for _, h := range hs.list {
		unasked := slices.ContainsFunc(hs.peers.list, func(p *peer) bool { return h.verdicts[p.addr] == recovery.Unasked })
		h.failed = h.failed || h.asked != 0 && len(h.asking) == 0 && !unasked && !hs.peers.lookingUp()
	}
}

func (h *hole) decide(addr string, v recovery.Verdict) {
	h.verdicts[addr], h.asking = v, slices.DeleteFunc(h.asking, func(a string) bool { return a == addr })
}

// answered writes a peer's copy, if its log has the same record at the hole.
func (hs *holes) answered(h *hole, addr string, a *answer) {
	hs.followLog()
	if a == nil || h.closed || !hs.usable() {
		h.decide(addr, recovery.Silent)
		return
	}
	q := hs.inquiry(h.at)
	own := q.Place(&a.ReadLogResponse)
	end, same := recovery.SharedEnd(&own, &a.ReadLogResponse, q.Segment)
	if same {
		end = max(end, hs.endBeforePadding(h.at, own, a))
	}
	switch verdict := q.Assess(&a.ReadLogResponse, end, len(a.records) > 0); {
	case verdict == recovery.BeginsLater:
		hs.compareBeginning(h, addr, a.Min)
	case verdict != recovery.Offers:
		h.decide(addr, verdict)
	case a.Salvaged:
		hs.writeSalvaged(h, addr, bytes.Clone(a.records))
	default:
		hs.throttled = hs.afterCopy(len(a.records))
		hs.takeCopy(h, addr, bytes.Clone(a.records), end)
	}
}

// takeCopy writes a peer's records. A classic broker may have had no handshake with that peer,
// so it first checks that the same master wrote their epoch.
func (hs *holes) takeCopy(h *hole, addr string, records []byte, end ha.LogOffset) {
	if hs.o.Mode != config.ModeClassic || hs.stale() {
		hs.write(h, addr, records, end)
		return
	}
	hs.peers.compareWriter(addr, h.at, func(v recovery.Verdict) {
		switch {
		case v == recovery.Contradicts:
			h.decide(addr, recovery.Lacks)
		case v == recovery.Silent || h.closed || !hs.usable():
			h.decide(addr, recovery.Silent)
		default:
			hs.write(h, addr, records, end)
		}
	})
}

// compareBeginning asks a peer whose log begins behind a hole for the epoch at its first offset.
func (hs *holes) compareBeginning(h *hole, addr string, first ha.LogOffset) {
	hs.peers.read(addr, wire.ReadLogRequest{Offset: first}, func(a *answer) {
		if a == nil || h.closed || !hs.atHole() || a.Min != first {
			h.decide(addr, recovery.Silent)
			return
		}
		h.decide(addr, hs.inquiry(h.at).AssessBeginning(&a.ReadLogResponse))
	})
}

// afterCopy returns when the next copy may be asked for, if one of so many bytes has just come.
func (hs *holes) afterCopy(bytes int) node.Time {
	next := max(hs.nextAsk, hs.throttled, hs.env.Now.Mono)
	if rate := hs.o.MaxHATransferByteInSecond; rate > 0 {
		return next.Add(time.Duration(int64(bytes) * int64(time.Second) / rate))
	}
	return next
}

// endBeforePadding narrows what SharedEnd leaves out as possible padding. The peer's copy shows where its
// padding begins, and this log's is shorter than the barrier behind it.
func (hs *holes) endBeforePadding(at ha.LogOffset, own wire.ReadLogResponse, a *answer) ha.LogOffset {
	const barrierBytes, bytesPerEpoch = 512, 16
	segment, peer := ha.LogOffset(hs.o.MappedFileSizeCommitLog), a.ReadLogResponse
	if peer.EpochEnd != 0 {
		peer.EpochEnd = min(peer.EpochEnd, hs.endOfRecords(at, a.records))
		if peer.EpochEnd <= at {
			return 0
		}
	}
	if own.EpochEnd != 0 && own.EpochEnd%segment == 0 {
		next := hs.describe(own.EpochEnd).Epoch
		own.EpochEnd -= barrierBytes + bytesPerEpoch*ha.LogOffset(next)
		if next == 0 || own.EpochEnd <= at {
			return 0
		}
	}
	end, _ := recovery.SharedEnd(&own, &peer, segment)
	return end
}

// endOfRecords is where the first padding in a copy begins, or the copy ends.
func (hs *holes) endOfRecords(at ha.LogOffset, records []byte) ha.LogOffset {
	for {
		found := storage.Next(records, at, storage.Check{MaxRecord: len(records), Segment: hs.o.MappedFileSizeCommitLog})
		if found.Kind != storage.FoundRecord {
			return at
		}
		at, records = at+ha.LogOffset(found.Size), records[found.Size:]
	}
}

// write replaces damaged records below end by a peer's, which begin at the hole.
func (hs *holes) write(h *hole, addr string, records []byte, end ha.LogOffset) {
	op := storage.Op{Lane: storage.LaneMeta, Kind: storage.OpRepair, Gen: hs.log.Generation(), Off: h.at, Blob: records, Dispatched: end}
	hs.disk(op, func(r *storage.Result) {
		if hs.written(h, addr, r) {
			return
		}
		if end-h.at >= ha.LogOffset(len(records)) || hs.describe(end).EpochStart != end {
			hs.blocked(h, addr, op)
			return
		}
		hs.extend(h, addr, op)
	})
}

// writeSalvaged offers the store records that a peer has cut from its log (R7).
func (hs *holes) writeSalvaged(h *hole, addr string, records []byte) {
	hs.throttled = hs.afterCopy(len(records))
	end := h.at + ha.LogOffset(len(records))
	op := storage.Op{Lane: storage.LaneMeta, Kind: storage.OpRepair, Gen: hs.log.Generation(), Off: h.at, Blob: records, Dispatched: end, Salvaged: true}
	hs.disk(op, func(r *storage.Result) {
		if !hs.written(h, addr, r) {
			h.decide(addr, recovery.Lacks)
		}
	})
}

// blocked follows a copy that ends inside an unreadable page. Recovery clears the rest of that page,
// which is then the next hole. It leaves an unsynced end to the rows for a torn write.
func (hs *holes) blocked(h *hole, addr string, op storage.Op) {
	if !hs.atHole() || !hs.usable() || h.closed || hs.atUnsyncedEnd(h) {
		h.decide(addr, recovery.Unwritable)
		return
	}
	op.WholePages = true
	hs.disk(op, func(r *storage.Result) {
		if !hs.written(h, addr, r) {
			h.decide(addr, recovery.Unwritable)
		}
	})
}

func (hs *holes) atUnsyncedEnd(h *hole) bool {
	stopped := hs.unstarted()
	return stopped.Hole.Doubtful && stopped.End-h.at <= maxBadEnd
}

// extend adds the next epoch's records to the copy of op, which ends with its epoch inside an unreadable page.
func (hs *holes) extend(h *hole, addr string, op storage.Op) {
	at := op.Dispatched
	hs.peers.read(addr, wire.ReadLogRequest{Offset: at, Bytes: askBytes}, func(a *answer) {
		hs.followLog()
		if a == nil || h.closed || !hs.usable() {
			h.decide(addr, recovery.Silent)
			return
		}
		own := hs.describe(at)
		end, _ := recovery.SharedEnd(&own, &a.ReadLogResponse, ha.LogOffset(hs.o.MappedFileSizeCommitLog))
		if end <= at || len(a.records) == 0 {
			hs.blocked(h, addr, op)
			return
		}
		hs.write(h, addr, slices.Concat(op.Blob[:at-h.at], a.records), end)
	})
}

// written takes the result of an OpRepair, unless an unreadable neighbour was in the way.
func (hs *holes) written(h *hole, addr string, r *storage.Result) (taken bool) {
	_, forked := errors.AsType[*storage.ForkError](r.Err)
	switch {
	case r.Err == nil:
		if r.Offset > 0 {
			hs.history.noteRepaired(h.at, r.Offset, addr)
		}
		hs.filled(h)
		if r.Op.Gen != hs.log.Generation() {
			break
		}
		hs.drop(func(x *hole) bool { return h.at < x.at && x.at < r.Readable }) // each would fetch the same copy again
		if r.Damage != nil {
			hs.note(r.Damage)
		}
	case errors.Is(r.Err, storage.ErrFailed):
		h.decide(addr, recovery.Silent)
		hs.diskFailed(r)
	case forked && hs.stale():
		h.decide(addr, recovery.Contradicts)
	case forked, errors.Is(r.Err, storage.ErrInvalid):
		h.decide(addr, recovery.Lacks)
	case errors.Is(r.Err, storage.ErrStale), errors.Is(r.Err, storage.ErrRange), errors.Is(r.Err, storage.ErrDiskFull):
		h.decide(addr, recovery.Silent)
	default:
		return false
	}
	return true
}

// filled ends a hole whose place can be read again.
func (hs *holes) filled(h *hole) {
	hs.drop(func(x *hole) bool { return x == h })
	hs.store.RetryDamage()
}

// followLog forgets what truncation and retention have removed.
func (hs *holes) followLog() {
	if hs.unstarted() != nil {
		return
	}
	if gen := hs.log.Generation(); gen != hs.generation {
		hs.generation = gen
		hs.drop(func(h *hole) bool { return h.at >= hs.store.CutAt() })
	}
	if len(hs.list) > 0 {
		hs.drop(func(h *hole) bool { return h.at < hs.log.Min() })
	}
}
