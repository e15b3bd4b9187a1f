package repair

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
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
	// maxPadding bounds the padding that a new master puts in front of its barrier.
	maxPadding = 4 << 10
)

// verdict is what a peer has said about a hole.
type verdict uint8

const (
	unasked    verdict = iota
	silent             // no answer
	damaged            // it cannot read the record either
	lacks              // its log does not have the record
	newer              // it has the place in an epoch that this log does not know of
	overruled          // the group's log has moved on from this one: it has another epoch there, or begins behind its end
	expired            // it has expired the record, and holds the same log as this one from where it begins
	retired            // the same, said by the master, of a hole with records behind it
	unwritable         // its copy does not replace a whole unreadable page
)

// hole is a place where the log cannot be read. A record begins there.
type hole struct {
	at       ha.LogOffset
	asking   []string           // peers whose answer, or whose copy's write, is awaited
	verdicts map[string]verdict // looked up, never ranged over
	asked    node.Time          // 0: never
	next     node.Time
	pause    time.Duration
	failed   bool // every peer was asked in vain
	closed   bool // repaired, or no longer in the log
}

// noteHole returns the hole of a damaged record, and has it asked for soon.
func (s *Service) noteHole(d *storage.DamageError) *hole {
	if h := s.holeAt(d.Log); h != nil {
		h.next = min(h.next, h.asked.Add(firstRetry))
		return h
	}
	if len(s.holes) == maxHoles {
		oldest := s.holes[0]
		s.dropHoles(func(h *hole) bool { return h == oldest })
	}
	if (len(s.peers.list) == 0 || s.peers.pause == 0) && len(s.holes) == 0 {
		s.lookUpSoon(0)
	}
	s.env.Emit(event.Event{Kind: event.DamageFound, Broker: s.store.BrokerID(), Off: d.Log, Text: d.Error()})
	h := &hole{at: d.Log, verdicts: map[string]verdict{}}
	s.holes = append(s.holes, h)
	return h
}

func (s *Service) holeAt(at ha.LogOffset) *hole {
	if i := slices.IndexFunc(s.holes, func(h *hole) bool { return h.at == at }); i >= 0 {
		return s.holes[i]
	}
	return nil
}

func (s *Service) dropHoles(gone func(*hole) bool) {
	s.holes = slices.DeleteFunc(s.holes, func(h *hole) bool {
		h.closed = gone(h)
		return h.closed
	})
}

// askAgain makes every hole due, because a peer has appeared.
func (s *Service) askAgain() {
	for _, h := range s.holes {
		h.next = 0
	}
}

// count is how many of the known peers have given one of the verdicts.
func (s *Service) count(h *hole, verdicts ...verdict) (n int) {
	for _, p := range s.peers.list {
		if slices.Contains(verdicts, h.verdicts[p.addr]) {
			n++
		}
	}
	return n
}

func (s *Service) holesDeadline() node.Time {
	d := node.Never
	if s.stopped != nil && s.stopped.Hole.Oldest && !s.stopped.hole.closed && !s.wantsOldest() {
		return d
	}
	for _, h := range s.holes {
		d = min(d, max(h.next, s.nextAsk))
	}
	return d
}

// settleHoles asks all peers at once for the hole that has waited longest, so that a silent
// one delays nothing.
func (s *Service) settleHoles() {
	now := s.env.Now.Mono
	if now >= s.holesDeadline() {
		h := slices.MinFunc(s.holes, func(a, b *hole) int { return int(a.next.Sub(b.next) / time.Millisecond) })
		h.pause = min(max(2*h.pause, firstRetry), lastRetry)
		h.asked, h.next, s.nextAsk = max(now, 1), now.Add(h.pause), now.Add(askPause)
		request := wire.ReadLogRequest{Offset: h.at, Bytes: askBytes, Salvaged: true}
		if s.stopped != nil {
			request.Bytes = storage.MaxCopyBytes // each further hole costs another recovery
		}
		for _, addr := range s.peers.addresses() {
			if !slices.Contains(h.asking, addr) {
				h.asking = append(h.asking, addr)
				s.read(addr, request, func(a *answer) { s.answered(h, addr, a) })
			}
		}
	}
	for _, h := range s.holes {
		h.failed = h.failed || h.asked != 0 && len(h.asking) == 0 && s.count(h, unasked) == 0 && !s.lookingUp()
	}
}

func (h *hole) decide(addr string, v verdict) {
	h.verdicts[addr], h.asking = v, slices.DeleteFunc(h.asking, func(a string) bool { return a == addr })
}

// answered writes a peer's copy, if its log has the same record at the hole.
func (s *Service) answered(h *hole, addr string, a *answer) {
	if s.followLog(); a == nil || h.closed || !s.usable() {
		h.decide(addr, silent)
		return
	}
	own := s.describe(h.at)
	forgotten := own.EpochEnd == 0 && a.Epoch > own.Epoch
	if forgotten && s.stopped != nil && s.leadsUnelected() {
		own.Epoch, own.EpochStart = a.Epoch, a.EpochStart // a slave has its epochs from this master
	}
	end, same := sharedEnd(&own, &a.ReadLogResponse, ha.LogOffset(s.o.MappedFileSizeCommitLog))
	if same {
		end = max(end, s.endBeforePadding(h.at, own, a))
	}
	switch {
	case s.stopped != nil && sameName(own.Log, a.Log) && h.at < a.Min:
		s.compareBeginning(h, addr, a.Min)
	case s.stopped != nil && !same && s.fromMaster(a):
		h.decide(addr, overruled)
	case a.Salvaged:
		s.writeSalvaged(h, addr, bytes.Clone(a.records))
	case end > h.at && len(a.records) > 0:
		s.nextAsk = s.afterCopy(len(a.records))
		s.write(h, addr, bytes.Clone(a.records), end)
	case end > h.at && a.Damaged:
		h.decide(addr, damaged)
	case !same && forgotten && sameName(own.Log, a.Log) && a.End > h.at:
		h.decide(addr, newer)
	default:
		h.decide(addr, lacks)
	}
}

// afterCopy returns when the next copy may be asked for, if one of so many bytes has just come.
func (s *Service) afterCopy(bytes int) node.Time {
	next := max(s.nextAsk, s.env.Now.Mono)
	if rate := s.o.MaxHATransferByteInSecond; rate > 0 {
		return next.Add(time.Duration(int64(bytes) * int64(time.Second) / rate))
	}
	return next
}

// endBeforePadding narrows what sharedEnd leaves out as possible padding. The peer's copy shows where its
// padding begins, and this log's is shorter than the barrier behind it.
func (s *Service) endBeforePadding(at ha.LogOffset, own wire.ReadLogResponse, a *answer) ha.LogOffset {
	const barrierBytes, bytesPerEpoch = 512, 16
	segment, peer := ha.LogOffset(s.o.MappedFileSizeCommitLog), a.ReadLogResponse
	if peer.EpochEnd != 0 {
		if peer.EpochEnd = min(peer.EpochEnd, s.endOfRecords(at, a.records)); peer.EpochEnd <= at {
			return 0
		}
	}
	if own.EpochEnd != 0 && own.EpochEnd%segment == 0 {
		next := s.describe(own.EpochEnd).Epoch
		if own.EpochEnd -= barrierBytes + bytesPerEpoch*ha.LogOffset(next); next == 0 || own.EpochEnd <= at {
			return 0
		}
	}
	end, _ := sharedEnd(&own, &peer, segment)
	return end
}

// endOfRecords is where the first padding in a copy begins, or the copy ends.
func (s *Service) endOfRecords(at ha.LogOffset, records []byte) ha.LogOffset {
	for {
		found := storage.Next(records, at, storage.Check{MaxRecord: len(records), Segment: s.o.MappedFileSizeCommitLog})
		if found.Kind != storage.FoundRecord {
			return at
		}
		at, records = at+ha.LogOffset(found.Size), records[found.Size:]
	}
}

// write replaces damaged records below end by a peer's, which begin at the hole.
func (s *Service) write(h *hole, addr string, records []byte, end ha.LogOffset) {
	op := storage.Op{Lane: storage.LaneMeta, Kind: storage.OpRepair, Gen: s.log.Generation(), Off: h.at, Blob: records, Dispatched: end}
	s.disk(op, func(r *storage.Result) {
		if s.written(h, addr, r) {
			return
		}
		if end-h.at >= ha.LogOffset(len(records)) || s.describe(end).EpochStart != end {
			s.blocked(h, addr, op)
			return
		}
		s.extend(h, addr, records[:end-h.at])
	})
}

// writeSalvaged offers the store a record that a peer has cut from its log (R7).
func (s *Service) writeSalvaged(h *hole, addr string, record []byte) {
	op := storage.Op{Lane: storage.LaneMeta, Kind: storage.OpRepair, Gen: s.log.Generation(), Off: h.at, Blob: record, Dispatched: h.at + 1, Salvaged: true}
	s.disk(op, func(r *storage.Result) {
		if !s.written(h, addr, r) {
			h.decide(addr, lacks)
		}
	})
}

// blocked follows a copy that ends inside an unreadable page. In the middle of the log, recovery clears
// the rest of that page, which is then the next hole. At the end it cuts the log instead.
func (s *Service) blocked(h *hole, addr string, op storage.Op) {
	if s.stopped == nil || !s.usable() || h.closed || s.stopped.End-h.at <= maxBadEnd {
		h.decide(addr, unwritable)
		return
	}
	op.WholePages = true
	s.disk(op, func(r *storage.Result) {
		if !s.written(h, addr, r) {
			h.decide(addr, unwritable)
		}
	})
}

// extend adds the next epoch's records to a copy that ends inside an unreadable page.
func (s *Service) extend(h *hole, addr string, records []byte) {
	at := h.at + ha.LogOffset(len(records))
	s.read(addr, wire.ReadLogRequest{Offset: at, Bytes: askBytes}, func(a *answer) {
		if s.followLog(); a == nil || h.closed || !s.usable() {
			h.decide(addr, silent)
			return
		}
		own := s.describe(at)
		if end, _ := sharedEnd(&own, &a.ReadLogResponse, ha.LogOffset(s.o.MappedFileSizeCommitLog)); end > at && len(a.records) > 0 {
			s.write(h, addr, slices.Concat(records, a.records), end)
		} else {
			h.decide(addr, unwritable)
		}
	})
}

func sameName(a, b ha.StoreID) bool { return a == b || a == "" || b == "" }

// sharedEnd says up to where two logs hold the same records, from the offset that both
// describe. They do only if they have the same name and the same epoch there (R1).
func sharedEnd(own, peer *wire.ReadLogResponse, segment ha.LogOffset) (end ha.LogOffset, same bool) {
	if !sameName(own.Log, peer.Log) || own.Epoch != peer.Epoch || own.EpochStart != peer.EpochStart {
		return 0, false
	}
	if own.Epoch == 0 && own.EpochEnd != peer.EpochEnd { // RocketMQ wrote it, and only its end can be compared
		return 0, false
	}
	end = ha.MaxLogOffset
	for _, e := range [...]ha.LogOffset{own.EpochEnd, peer.EpochEnd} {
		if e != 0 && e%segment == 0 && own.EpochEnd != peer.EpochEnd {
			end = min(end, e-maxPadding) // padding counts to the old epoch, whose master may have a record there (P24)
		} else if e != 0 {
			end = min(end, e)
		}
	}
	return end, true
}

// written takes the result of an OpRepair, unless an unreadable neighbour was in the way.
func (s *Service) written(h *hole, addr string, r *storage.Result) (taken bool) {
	_, forked := errors.AsType[*storage.ForkError](r.Err)
	switch {
	case r.Err == nil:
		if r.Offset > 0 {
			s.noteRepaired(h.at, r.Offset, addr)
		}
		if s.filled(h); r.Damage != nil && r.Op.Gen == s.log.Generation() {
			s.noteHole(r.Damage)
		}
	case errors.Is(r.Err, storage.ErrFailed):
		s.diskFailed(r)
	case forked, errors.Is(r.Err, storage.ErrInvalid):
		h.decide(addr, lacks)
	case errors.Is(r.Err, storage.ErrStale), errors.Is(r.Err, storage.ErrRange), errors.Is(r.Err, storage.ErrDiskFull):
		h.decide(addr, silent)
	default:
		return false
	}
	return true
}

// filled ends a hole whose place can be read again.
func (s *Service) filled(h *hole) {
	s.dropHoles(func(x *hole) bool { return x == h })
	s.store.RetryDamage()
}
