package dedup

import (
	"lockstep/internal/ha"
	"lockstep/storage"
)

// Store times cannot show that a record is old: a pause between two records looks like a step of the clock.
// The running broker knows it from its monotonic clock, and leaves a hint for its next start.

// Open starts on the recovered log. It follows a hint only if the log still has the records that the hint
// has passed, and if the window has not grown.
func (x *Index) Open(hint storage.MarksHint) {
	x.load.end = x.log.End()
	sameRecords := hint.From <= x.log.End() && hint.Epoch == x.epochBefore(hint.From)
	if sameRecords && hint.Window >= x.o.DeduplicationWindow {
		x.load.hinted = hint.From
	}
}

// Hint says where a start would have to begin reading to remember all that the index does.
// It stays within what is confirmed and durable, so that an ordinary crash or truncation does not void it.
func (x *Index) Hint() storage.MarksHint {
	from := min(x.oldestNeeded(), x.log.Confirm(), x.log.Durable())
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
