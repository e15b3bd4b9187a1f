package dedup

import (
	"cmp"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/storage"
)

const (
	loadChunk = 1 << 20
	// loadBytesEach times deduplicationMaxMessages is how far before the last segment a load may begin.
	loadBytesEach = 1 << 10
)

// load reads the marks that were in the log at the start. It steps back through the segments
// until one begins early enough or it meets the hint, and then reads forward.
type load struct {
	end    ha.LogOffset // of what Entered has not seen
	hinted ha.LogOffset // no mark in front of it is needed; 0 without a hint
	began  node.Time    // the first Settle
	wanted bool
	step   loadStep
	at     ha.LogOffset
	busy   bool
	// The forward pass began at from. Its first and last records have these store times.
	from           ha.LogOffset
	oldest, newest int64
	until          int64  // if not 0, ages count from this store time, and not from the clock
	turn           uint32 // rises with each cut, which voids the read under way
}

type loadStep uint8

const (
	loadIdle loadStep = iota
	loadBack
	loadForward
	loadDone
)

// atEnd reports that the forward pass has read all.
func (l *load) atEnd() bool { return l.step == loadForward && l.at >= l.end }

// first is the lowest offset that the load may read.
func (x *Index) first() ha.LogOffset { return max(x.log.Min(), x.load.hinted) }

// loadNeedless reports that the log had nothing to remember at the start, or that all of it is too old by now.
func (x *Index) loadNeedless() bool {
	l := &x.load
	outlived := l.began != 0 && x.env.Now.Mono.Sub(l.began) > x.o.DeduplicationWindow+proxyMemory
	return outlived || l.end <= x.first()
}

// Ready reports whether Find knows the whole log. If not, it will soon.
func (x *Index) Ready() bool {
	x.load.wanted = true
	x.settleLoad()
	return x.load.step == loadDone
}

// Settle forgets old messages and goes on loading. Without a window, only a proxy's resend makes it load.
func (x *Index) Settle() {
	if x.load.began == 0 {
		x.load.began = x.env.Now.Mono
	}
	x.forget()
	if x.o.DeduplicationWindow > 0 {
		x.ends.note(x.env.Now.Mono, x.log.End(), x.o.DeduplicationWindow)
	}
	if x.load.wanted || x.o.DeduplicationWindow > 0 {
		x.settleLoad()
	}
}

func (x *Index) settleLoad() {
	l := &x.load
	if l.step == loadDone || l.busy {
		return
	}
	if l.atEnd() && x.stoppedEarly() {
		x.loaded, l.step, l.at, l.until, l.oldest = table{}, loadBack, x.segmentOf(l.from-1), l.newest, 0
	}
	if x.loadNeedless() || l.atEnd() {
		l.step = loadDone
		return
	}
	noRole := !x.log.IsMaster() && !x.log.IsSlave()
	if x.log.ReadsFull() || noRole {
		return
	}
	if l.step == loadIdle {
		l.step, l.at = loadBack, x.segmentOf(l.end-1)
	}
	l.at, l.busy = max(l.at, x.first()), true
	op, turn := storage.Op{Kind: storage.OpRead, Off: l.at, Max: 1}, l.turn
	if l.step == loadForward {
		op.Max = int(min(loadChunk, l.end-l.at))
	}
	x.log.Read(op, func(_ node.Now, r storage.Result) {
		if turn != l.turn {
			return
		}
		switch l.busy = false; {
		case r.Op.Gen != x.log.Generation():
		case l.step == loadBack:
			x.stepBack(r.Bytes)
		default:
			x.stepForward(r.Bytes)
		}
	})
}

// stoppedEarly reports whether the load has read less than it must remember, by the log's own
// times. The clock may have jumped since they were written.
func (x *Index) stoppedEarly() bool {
	l := &x.load
	return l.until == 0 && l.from > x.first() && l.newest != 0 && !x.outdated(l.oldest, l.newest)
}

func (x *Index) outdated(stored, now int64) bool {
	return now-stored > (x.o.DeduplicationWindow + proxyMemory).Milliseconds()
}

func (x *Index) segmentOf(at ha.LogOffset) ha.LogOffset {
	return at - at%ha.LogOffset(x.o.MappedFileSizeCommitLog)
}

func (x *Index) next(b []byte) storage.Found {
	return storage.Next(b, x.load.at, storage.Check{PropCRC: storage.PropCRCIgnored, MaxRecord: x.o.MaxRecordBytes(), Segment: x.o.MappedFileSizeCommitLog})
}

// stepBack takes the first record of a segment.
func (x *Index) stepBack(b []byte) {
	l, f := &x.load, x.next(b)
	switch {
	case l.at == l.hinted && l.at > x.segmentOf(l.at) && len(b) == 0: // perhaps no record begins there
		l.at, l.hinted = x.segmentOf(l.at), 0
	case l.at <= x.first(), f.Kind == storage.FoundRecord && x.outdated(f.Record.StoreMillis, cmp.Or(l.until, x.env.Now.Wall)):
		l.step, l.from = loadForward, l.at
	case int64(x.segmentOf(l.end-1)-l.at) >= int64(x.o.DeduplicationMaxMessages)*loadBytesEach:
		l.step, l.from = loadForward, 0 // it goes no further back
		x.counts.Shortened++
	default:
		l.at = x.segmentOf(l.at - 1)
	}
}

// stepForward takes whole records. It skips the rest of a segment that cannot be read.
func (x *Index) stepForward(b []byte) {
	l, from := &x.load, x.load.at
	f := x.next(b)
	for ; f.Kind == storage.FoundRecord && l.at < l.end; f = x.next(b) {
		x.remember(&x.loaded, &f.Record)
		l.newest = f.Record.StoreMillis
		if l.oldest == 0 {
			l.oldest = l.newest
		}
		b, l.at = b[f.Size:], l.at+ha.LogOffset(f.Size)
	}
	if l.at > from {
		return
	}
	if f.Kind != storage.FoundBlank && l.at >= x.log.Min() {
		x.counts.Shortened++
	}
	l.at = x.segmentOf(l.at) + ha.LogOffset(x.o.MappedFileSizeCommitLog)
}
