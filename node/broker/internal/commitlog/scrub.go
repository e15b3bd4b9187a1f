package commitlog

import (
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/role"
	"lockstep/storage"
)

const (
	scrubStepBytes = 1 << 20
	// scrubStartDelay leaves the disk to catch-up after a start.
	scrubStartDelay = time.Minute
)

// ScrubStats count what the scrub has done since the broker started.
type ScrubStats struct {
	Bytes, Passes, Repairs, Errors int64
	// FinishedMillis is the wall time at which the last pass ended; 0 before the first.
	FinishedMillis int64
}

// Scrubber reads the whole log at a limited rate, pass after pass, to find damage before a
// consumer or an election does. After a restart it goes on where the store's hints say.
type Scrubber struct {
	log        *Log
	at, end    ha.LogOffset // what is left of this pass; end is 0 between passes
	generation uint32       // of the log in which they are record boundaries
	next       node.Time    // 0 before the first Settle
	busy       bool
	stats      ScrubStats
	// resumed says that at comes from a hint, and no read has shown yet that a record begins there.
	resumed bool
	// overtaken says that retention has deleted unread records of this pass, which then does not count.
	overtaken bool
	coverage  coverage
}

func (s *Scrubber) open(h storage.Hints) {
	marks := &s.log.marks
	if marks.min < h.Scrub.Next && h.Scrub.Next < marks.end {
		s.at, s.resumed = h.Scrub.Next, true
	}
	s.coverage.reached = min(h.Scrub.Reached, marks.end)
}

func (s *Scrubber) hint() storage.ScrubHint {
	return storage.ScrubHint{Next: s.at, Reached: s.coverage.reached}
}

// expired notes that retention has deleted [from, to).
func (s *Scrubber) expired(from, to ha.LogOffset) {
	if s.coverage.expired(from, to) && s.end != 0 {
		s.overtaken = true
	}
}

// Steady reports that no truncation, stop or failure keeps background work off the store.
func (cl *Log) Steady() bool {
	return !cl.cut.wanted && !cl.store.Failed() && cl.store.suspect == "" && cl.role.Stop() == role.StopNot
}

// Stats returns the counters.
func (s *Scrubber) Stats() ScrubStats { return s.stats }

func (s *Scrubber) deadline() node.Time {
	if s.busy || s.log.o.ScrubBytesPerSecond == 0 || !s.log.Steady() {
		return node.Never
	}
	return s.next
}

func (s *Scrubber) settle() {
	cl := s.log
	if s.next == 0 {
		s.next = cl.env.Now.Mono.Add(min(scrubStartDelay, cl.o.ScrubInterval))
	}
	if cl.env.Now.Mono < s.deadline() {
		return
	}
	if s.end == 0 || s.generation != cl.marks.gen {
		s.end, s.generation = min(cl.marks.durable, cl.queues.filed(cl.marks.durable)), cl.marks.gen
		s.coverage.reached = min(s.coverage.reached, cl.marks.end)
		if s.resumed {
			s.resumed, s.busy = false, true
			cl.Read(storage.Op{Kind: storage.OpRead, Off: s.at, Max: 1}, s.hintChecked)
			return
		}
		s.rewindSegment()
	}
	s.at = max(s.at, cl.marks.min)
	if s.at >= s.end {
		s.endPass()
		return
	}
	s.busy = true
	step := min(scrubStepBytes, cl.o.ScrubBytesPerSecond, int64(s.end-s.at))
	cl.Read(storage.Op{Kind: storage.OpScrub, Off: s.at, Dispatched: s.end, Max: int(step)}, s.stepDone)
}

// rewindSegment goes back to the nearest offset at which a record surely begins.
func (s *Scrubber) rewindSegment() { s.at -= s.at % ha.LogOffset(s.log.o.MappedFileSizeCommitLog) }

// hintChecked keeps the scrub from reporting the middle of a record as damage.
func (s *Scrubber) hintChecked(_ node.Now, r storage.Result) {
	s.busy = false
	if len(r.Bytes) == 0 || r.Err != nil {
		s.rewindSegment()
	}
}

func (s *Scrubber) endPass() {
	now := s.log.env.Now
	if !s.overtaken {
		s.stats.Passes++
		s.stats.FinishedMillis = now.Wall
	}
	s.coverage.passEnded()
	s.at, s.end, s.overtaken = 0, 0, false
	s.next = now.Mono.Add(s.log.o.ScrubInterval)
}

func (s *Scrubber) stepDone(now node.Now, r storage.Result) {
	cl := s.log
	s.busy, s.next = false, now.Mono.Add(cl.o.DiskRetryPause)
	if r.Scrub != nil && r.Scrub.Repaired > 0 {
		s.stats.Repairs += int64(r.Scrub.Repaired)
		cl.env.Emit(event.Event{Kind: event.DamageRepaired, Broker: cl.store.id.Broker, Count: int64(r.Scrub.Repaired), Text: r.Scrub.FirstRepair})
	}
	damaged := storage.ProbeOf(&r) != ""
	truncated := r.Op.Gen != cl.marks.gen || cl.cut.issued()
	// Such a step is repeated. Damage is reported and passed.
	passingError := r.Err != nil && !damaged
	if truncated || passingError {
		return
	}
	if damaged {
		s.stats.Errors++
		cl.store.NoteDamage(&r)
	}
	read := r.Offset - int64(max(s.at, cl.marks.min))
	if read <= 0 {
		return
	}
	s.stats.Bytes += read
	s.coverage.current.scrubbed += ha.LogOffset(read)
	s.coverage.reached = max(s.coverage.reached, ha.LogOffset(r.Offset))
	s.at, s.next = ha.LogOffset(r.Offset), now.Mono.Add(time.Duration(read*1e6/cl.o.ScrubBytesPerSecond+1)*time.Microsecond)
}
