package dedup

import (
	"slices"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/storage"
)

// Store times cannot show that a record is old: a pause between two records looks like a step of the clock.
// The running broker knows it from its monotonic clock, and leaves a hint for its next start.

// endsPerWindow is how often the log's end is noted within one window.
const endsPerWindow = 8

// pastEnd says that the log had reached an offset at a time.
type pastEnd struct {
	at  node.Time
	end ha.LogOffset
}

// pastEnds tell which records are surely older than the window. The index itself believes their store
// times, and the hint must not keep a wrong clock's mistake beyond a restart.
type pastEnds struct {
	outside ha.LogOffset // the log's end at least a window ago
	within  []pastEnd    // ascending
}

func (p *pastEnds) note(now node.Time, end ha.LogOffset, window time.Duration) {
	if n := len(p.within); n == 0 || now.Sub(p.within[n-1].at) >= window/endsPerWindow {
		p.within = append(p.within, pastEnd{now, end})
	}
	for len(p.within) > 0 && now.Sub(p.within[0].at) >= window {
		p.outside = p.within[0].end
		p.within = slices.Delete(p.within, 0, 1)
	}
}

func (p *pastEnds) cut(at ha.LogOffset) {
	p.outside = min(p.outside, at)
	for i := range p.within {
		p.within[i].end = min(p.within[i].end, at)
	}
}

// Open starts on the recovered log. It follows a hint only if the log still has the records that the hint
// has passed, and if the window has not grown.
func (x *Index) Open(hint storage.MarksHint) {
	x.load.end = x.log.End()
	sameRecords := hint.From <= x.log.End() && hint.Epoch == x.epochBefore(hint.From)
	if sameRecords && hint.Window >= x.o.DeduplicationWindow {
		x.load.hinted, x.ends.outside = hint.From, hint.From
	}
}

// Hint says where a start would have to begin reading to remember all that the index does.
// It stays within what is confirmed and durable, so that an ordinary crash or truncation does not void it.
func (x *Index) Hint() storage.MarksHint {
	from := min(x.oldestNeeded(), x.log.Confirm(), x.log.Durable())
	if x.o.DeduplicationWindow > 0 {
		from = min(from, x.ends.outside)
	}
	return storage.MarksHint{From: from, Epoch: x.epochBefore(from), Window: x.o.DeduplicationWindow}
}

func (x *Index) oldestNeeded() ha.LogOffset {
	if x.load.step != loadDone && !x.loadNeedless() {
		return x.load.hinted
	}
	for _, t := range [...]*table{&x.loaded, &x.recent} {
		if t.len() > 0 {
			return t.at(t.first).log
		}
	}
	return x.log.End()
}

func (x *Index) epochBefore(at ha.LogOffset) ha.MasterEpoch {
	found, _, _ := x.log.Epochs().At(at-1, x.log.End())
	return found.Epoch
}
