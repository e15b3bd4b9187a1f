package repair

import (
	"fmt"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/recovery"
	"lockstep/node/wire"
	"lockstep/storage"
)

// A broker runs with a gap if its oldest segments are missing and could not be fetched at its start (R11).
// It counts as damaged until the plan drops the gap, or its own retention moves on.

// gapPause is the time between two looks at the gap's age and at the master's first offset.
const gapPause = 2 * time.Second

// gap is what is known of the missing segments.
type gap struct {
	// end is the log's first offset, or 0 without a gap. It is saved, so that the next start does not wait for them.
	end  ha.LogOffset
	told bool
	// storedMillis is the store time of the record at end, by which retention would judge their age. It is 0 until read.
	storedMillis int64
	verdict      recovery.Verdict
	asking       []string
	next         node.Time
	givenUp      bool
	dropping     bool
}

func (s *Service) hasGap() bool { return s.unstarted() == nil && s.log.Gap() > 0 }

func (s *Service) gapStart() ha.LogOffset { return s.log.Min() - s.log.Gap() }

// Gap names the oldest segments that are missing, and the remedy. It is "" if there are none.
func (s *Service) Gap() string {
	if !s.hasGap() {
		return ""
	}
	files := s.fileOf(s.gapStart())
	if last := s.fileOf(s.log.Min() - 1); last != files {
		files += " to " + last
	}
	if s.role.Master() && s.gapPinned() {
		files += "; a pending message may lie there, and retention waits for it"
	}
	return fmt.Sprintf("%s (%s): %s", recovery.GapOpen, files, recovery.GapOpen.Remedy(s.target()))
}

func (s *Service) gapPinned() bool { return s.parts.KeepFrom() < s.log.Min() }

func (s *Service) gapDeadline() node.Time {
	if !s.hasGap() {
		return node.Never
	}
	return s.gap.next
}

func (s *Service) settleGap() {
	g := &s.gap
	if !s.hasGap() {
		if g.end != 0 && s.unstarted() == nil {
			*g, s.unsaved = gap{}, true
		}
		return
	}
	if !g.told || g.end != s.log.Min() {
		*g, s.unsaved = gap{end: s.log.Min(), told: true}, true
		s.env.Emit(event.Event{Kind: event.DamageFound, Broker: s.store.BrokerID(), Off: s.gapStart(), Text: s.Gap()})
	}
	if s.env.Now.Mono >= g.next {
		g.next, g.dropping = s.env.Now.Mono.Add(gapPause), false
		s.readGapAge()
		s.askAboutGap()
	}
	segment := recovery.Segment{Expired: g.storedMillis != 0 && s.isOld(g.storedMillis), Pinned: s.gapPinned()}
	plan := recovery.Decide(&recovery.Evidence{Stage: recovery.WithGap, GivenUp: g.givenUp, Segment: segment, Peers: []recovery.Peer{{Verdict: g.verdict}}})
	if plan.Action == recovery.Drop && !g.dropping && !s.log.Cutting() {
		g.dropping = true
		s.dropGap(plan.Reason)
	}
}

func (s *Service) readGapAge() {
	end := s.gap.end
	if s.gap.storedMillis != 0 || end >= s.log.Written() {
		return
	}
	s.readOwn(storage.Op{Kind: storage.OpCopy, Off: end, Max: 1}, func(r *storage.Result) {
		if first, unreadable := storage.DecodeRecord(r.Bytes); unreadable == "" && s.gap.end == end {
			s.gap.storedMillis = first.StoreMillis
		}
	})
}

func (s *Service) askAboutGap() {
	g := &s.gap
	for _, addr := range s.peers.addresses() {
		if s.role.Master() || slices.Contains(g.asking, addr) {
			continue
		}
		g.asking = append(g.asking, addr)
		s.read(addr, wire.ReadLogRequest{Offset: g.end}, func(a *answer) {
			g.asking = slices.DeleteFunc(g.asking, func(x string) bool { return x == addr })
			if a != nil && s.hasGap() && g.verdict != recovery.Retired {
				g.verdict = s.inquiry(g.end).AssessGap(&a.ReadLogResponse)
			}
		})
	}
}

// dropGap forgets the missing segments, durably. After a failure the next look tries again.
func (s *Service) dropGap(why recovery.Reason) {
	end, file := s.gap.end, s.fileOf(s.gapStart())
	s.disk(storage.Op{Lane: storage.LaneMeta, Kind: storage.OpDropGap}, func(r *storage.Result) {
		if r.Err == nil && s.hasGap() && s.log.Min() == end {
			s.log.SetGap(0)
			s.env.News = true
			s.env.Emit(event.Event{Kind: event.Expired, Off: end, Text: fmt.Sprintf("the log is missing from %s on, and is not fetched again: %s", file, why)})
		}
	})
}
