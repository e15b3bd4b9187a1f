package position

import "lockstep/node/broker/internal/metadata"

// A client with the habit KeepsOffsetAfterMove goes on committing offsets from before a move back: its old progress, that
// of a message which it had fetched, and the highest offset that it ever had. Say it is moved from 150 to 100, and fetches
// up to 164. It still commits 150, although it has finished nothing. So a move fences off those offsets (Q4).
//
// A fence belongs to the group's queue, because the client keeps its offsets across connections. It holds up only the
// offsets that may be old, so that a long replay is committed as it goes. The price is repeats.

// maxFences bounds the queues that have a fence. Beyond it, all fences end.
const maxFences = 1 << 18

// span is the offsets from low to high. Its zero value has none that matters.
type span struct{ low, high int64 }

func (s span) has(offset int64) bool { return offset > 0 && s.low <= offset && offset <= s.high }

func (s span) covers(other span) bool { return s.has(other.low) && s.has(other.high) }

func (s span) joined(other span) span {
	if s == (span{}) {
		return other
	}
	return span{min(s.low, other.low), max(s.high, other.high)}
}

// fence is the offsets in one queue whose commits do not count. The zero value is not stored.
type fence struct {
	// The latest span stands alone, so that an old one far ahead does not fence off everything up to it.
	latest, earlier span
	// idleAt is where a pull has found nothing since the last move, or 0. The client takes that for its progress.
	idleAt int64
}

func (f *fence) add(s span) {
	switch {
	case f.latest.covers(s), f.earlier.covers(s):
	case f.latest == span{}:
		f.latest = s
	default:
		f.earlier = f.earlier.joined(f.latest)
		f.latest = s
	}
}

func (f *fence) holdsUp(offset int64) bool {
	return (f.latest.has(offset) || f.earlier.has(offset)) && offset != f.idleAt
}

// passed ends the spans before a commit that counts.
func (f *fence) passed(offset int64) {
	for _, s := range [...]*span{&f.latest, &f.earlier} {
		if s.high < offset {
			*s = span{}
		}
	}
}

// fences lasts across changes of role.
type fences map[metadata.GroupQueue]fence

// set replaces a fence. The names in k may point into a frame.
func (fs fences) set(k metadata.GroupQueue, f fence) {
	switch was, known := fs[k]; {
	case f.latest == span{} && f.earlier == span{}:
		delete(fs, k)
	case f != was:
		if !known && len(fs) >= maxFences {
			clear(fs)
		}
		fs[detached(k)] = f // an assignment replaces the key too
	}
}

// Moved follows an answer that moves a pull to target.
func (t *Tracker) Moved(p *Pull, target int64, why Reason) {
	if !p.KeepsOffset || p.Progress == metadata.NoOffset || target >= p.Offset {
		return
	}
	low := min(p.Progress, p.Offset)
	if p.Progress == UnknownProgress && why == MissedOffset { // It has begun at this offset.
		low = p.Offset
	}
	if why == LostRetry { // After an earlier move, it may hold messages before its progress.
		low = target
	}
	f := t.fences[p.Queue]
	// When it regains a queue, the client counts its first offset as fetched.
	f.add(span{max(low, target+1), max(p.Offset+1, p.Progress)})
	f.idleAt = 0
	t.fences.set(p.Queue, f)
}

// FoundNothing follows the answer to a pull that has waited in vain at the queue's end.
func (t *Tracker) FoundNothing(p *Pull) {
	if f, fenced := t.fences[p.Queue]; fenced {
		f.idleAt = p.Offset
		t.fences.set(p.Queue, f)
	}
}

// fenceProgress fences a progress beyond its own pull. It shows a move that another broker has made.
func (t *Tracker) fenceProgress(p *Pull) {
	if p.KeepsOffset && p.Progress > max(p.Offset, 0) {
		f := t.fences[p.Queue]
		f.add(span{p.Progress, p.Progress})
		t.fences.set(p.Queue, f)
	}
}
