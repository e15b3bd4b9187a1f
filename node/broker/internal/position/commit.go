package position

import (
	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
)

// Commit judges the commit of a consumer that awaits no answer (Q4). The verdict's target is the offset to store, also
// if the commit passes. One that stalls does not count.
func (t *Tracker) Commit(s node.SessionID, k metadata.GroupQueue, offset int64, h Habits) Verdict {
	if h.CommitsFailures && t.mayPassFailure(s, k) {
		return Verdict{Action: Stall}
	}
	f, fenced := t.fences[k]
	fenced = fenced && h.KeepsOffset
	if fenced && f.holdsUp(offset) {
		return Verdict{Action: Stall}
	}
	if t.doubts(s, k) {
		e := t.evidenceAt(k, offset)
		t.tail.setServed(k, e.servedAfterDoubt())
		if v := decide(doubtedCommit, e).verdict(e); v.Action == Move {
			return v
		}
	}
	if fenced && offset <= t.broker.Bounds(k.Topic, k.Queue).End {
		f.passed(offset)
		t.fences.set(k, f)
	}
	return Verdict{Action: Pass, Target: offset}
}

// Committed comes just before a master stores any commit, and raises the marks for which it counts (Q8).
func (t *Tracker) Committed(from Origin, k metadata.GroupQueue, offset int64) {
	if m := t.marksFor(from, k, 0); m != nil {
		m.commit(m.committer(m.state.Readers, m.member), offset)
		t.storeMarks(m)
	}
}
