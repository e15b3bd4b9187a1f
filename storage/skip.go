package storage

import (
	"errors"
	"fmt"

	"lockstep/internal/ha"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/skipplan"
)

// ErrNotDamaged is the error of an OpSkip whose damage has been repaired or skipped meanwhile. It matches ErrInvalid.
var ErrNotDamaged = fmt.Errorf("%w: the record is not damaged", ErrInvalid)

// LogRange is the log offsets [From, To).
type LogRange = skipplan.Range

// SkipPlan says what an OpSkip gives up.
type SkipPlan struct {
	// Lost lists the records that get a placeholder, in log order, and Ranges all that is replaced.
	Lost   []QueueEntry
	Ranges []LogRange
	// Packed says that some placeholders may not lie where their records did.
	Packed bool
	// Unaccounted says that the damage may also hold a queue's last messages, which no file lists.
	Unaccounted bool
	// Gone says that the log has no record left. It gets no placeholders: ReopenCutting lets it start empty.
	Gone bool

	patches []skipplan.Patch
}

// skip performs an OpSkip.
func (s *Store) skip(res *Result) (err error) {
	op := &res.Op
	res.Skip = op.Skip
	if res.Skip == nil {
		if res.Skip, err = s.planSkip(op.Off); err != nil {
			return err
		}
	}
	res.Entries = res.Skip.Lost
	if op.Name == "" {
		return nil
	}
	return s.applySkip(op, res.Skip)
}

// planSkip only reads, and takes no lock: it may have to read the whole log.
func (s *Store) planSkip(at ha.LogOffset) (*SkipPlan, error) {
	if h := s.stoppedAt; h != nil && h.Oldest && h.Damage.Log == at { // ReopenDropping needs no placeholders
		return &SkipPlan{Lost: s.queues.Within(int64(at), s.o.segmentEnd(at))}, nil
	}
	_, _, cuts := s.log.Bounds()
	plan, err := s.planFromSurvey(at, false)
	if errors.Is(err, skipplan.ErrUnread) {
		plan, err = s.planFromSurvey(at, true)
	}
	if errors.Is(err, skipplan.ErrNoPlan) {
		err = fmt.Errorf("%w: %w. Nothing was changed. If no copy turns up, print what is left with `lockstep store dump`, "+
			"then move storePathRootDir and any storePathCommitLog away and start empty", ErrCorrupt, err)
	}
	return plan, s.puller.Reader.Overtaken(cuts, err)
}

func (s *Store) planFromSurvey(at ha.LogOffset, whole bool) (*SkipPlan, error) {
	v, err := s.survey(at, whole)
	if err != nil {
		return nil, err
	}
	if h := s.stoppedAt; h != nil && h.Absent && v.records == 0 && at == v.log.From {
		if len(v.Unread) > 0 {
			return nil, skipplan.ErrUnread
		}
		if s.o.RaftMember != "" && at > 0 {
			return nil, fmt.Errorf("%w: no record is left to tell the Raft index at log offset %d, so this member could not lead", skipplan.ErrNoPlan, at)
		}
		return &SkipPlan{Gone: true}, nil
	}
	made, err := skipplan.Make(&v.Survey)
	if err != nil {
		return nil, err
	}
	plan := &SkipPlan{Packed: made.Packed, Unaccounted: s.mayHaveLostMore(), patches: made.Patches}
	for _, patch := range made.Patches {
		if err := v.giveTrailersBodies(patch); err != nil {
			return nil, err
		}
		rest := patch.To - patch.From
		for _, p := range patch.Places {
			if p.Topic != "" {
				plan.Lost = append(plan.Lost, QueueEntry{Topic: p.Topic, Queue: p.Queue, Offset: p.Offset, Log: p.Log, Size: int32(p.Size)})
				rest -= ha.LogOffset(p.Size)
			}
		}
		endsUnknown := s.stoppedAt != nil && patch.To > v.list.Dispatched
		plan.Unaccounted = plan.Unaccounted || (endsUnknown && (made.Packed || rest >= MinRecord))
		plan.Ranges = append(plan.Ranges, patch.Range)
	}
	return plan, nil
}

// mayHaveLostMore reports a start that waits at the lost end of a crashed log, which may have gone on behind its floor.
func (s *Store) mayHaveLostMore() bool {
	h := s.stoppedAt
	if h == nil || h.sealed {
		return false
	}
	lastSegmentGone := h.Absent && s.o.segmentEnd(h.Damage.Log) >= int64(h.End)
	return h.Tail || lastSegmentGone
}

func (v *surveyor) giveTrailersBodies(patch skipplan.Patch) error {
	for i, p := range patch.Places {
		if p.Topic != RaftTopic {
			continue
		}
		like, err := DecodeTrailer(&Record{Body: v.store.trailerLike(p), Physical: ha.MaxLogOffset})
		if term, _, known := v.epochs.At(p.Log, 0); known { // the damage may have taken a barrier too
			like.Term, like.TermStart = term.Epoch, term.Start
		}
		body := EncodeTrailer(like)
		if err != nil || like.TermStart > p.Log || p.Size < len(body)+v.Least(p.Topic) {
			return fmt.Errorf("%w: nothing is left to replace the Raft trailer at %d with", skipplan.ErrNoPlan, p.Log)
		}
		patch.Places[i].Body = body
	}
	return nil
}

// applySkip writes a plan's placeholders, in log order. After a crash, a new plan covers what is left.
func (s *Store) applySkip(op *Op, plan *SkipPlan) error {
	s.meta.Lock()
	defer s.meta.Unlock()
	if _, err := s.repairable(op); err != nil {
		return err
	}
	for _, r := range plan.Ranges {
		_, err := s.puller.Reader.Copy(int64(r.From), int64(r.From)+1)
		end, _ := s.puller.Reader.EndOfDamage(int64(r.From), int64(r.To))
		if !commitlog.Unreadable(err) || end < int64(r.To) {
			return fmt.Errorf("%w: the damage at log offset %d has changed since it was looked at: try again", ErrStale, r.From)
		}
	}
	for _, patch := range plan.patches {
		fill, err := s.encodePatch(patch, op.WallMillis)
		if err != nil {
			return err
		}
		if err := s.log.OverwritePages(int64(patch.From), fill); err != nil {
			return err
		}
	}
	if s.stoppedAt == nil {
		for _, e := range plan.Lost { // a pull corrects an entry that this misses
			_, _ = s.puller.Entries(PullArgs{Topic: e.Topic, Queue: e.Queue, Offset: e.Offset, MaxMsgs: 1})
		}
	}
	return nil
}

// encodePatch returns bytes that this store's reader accepts. They take the store time of the next
// record if there is one, because retention and searches by time read it.
func (s *Store) encodePatch(patch skipplan.Patch, millis int64) ([]byte, error) {
	reader := s.puller.Reader
	behind, _ := reader.Copy(int64(patch.To), int64(patch.To)+1)
	if next, unreadable := DecodeRecord(behind); unreadable == "" {
		millis = next.StoreMillis
	}
	out := make([]byte, patch.To-patch.From)
	rest := out
	for _, p := range patch.Places {
		b, err := record.Placeholder(p, millis)
		if err != nil || record.Next(b, p.Log, reader.Check(int64(p.Log))).Kind != FoundRecord {
			return nil, errors.Join(fmt.Errorf("%w: no valid placeholder has the %d bytes at %d", ErrCorrupt, p.Size, p.Log), err)
		}
		rest = rest[copy(rest, b):]
	}
	if len(rest) >= BlankHeader {
		Blank(rest)
	}
	return out, nil
}

// trailerLike returns the body of a neighbouring trailer of the same term, which a lost one
// shares, or nil.
func (s *Store) trailerLike(lost record.Place) (body []byte) {
	const reach = 64 << 20
	at, reader := int64(lost.Log), s.puller.Reader
	searched := false
	visit := func(f *Found, off int64) bool {
		switch topic := string(f.Record.Topic); {
		case topic == BarrierTopic && off < at:
			body = nil
		case topic == BarrierTopic:
			searched = true
		case topic == RaftTopic && !searched:
			body, searched = append([]byte(nil), f.Record.Body...), off > at
		}
		return !searched
	}
	_ = reader.WalkAround(max(at-at%s.o.Segment-s.o.Segment, s.log.MinOffset()), min(at+reach, s.log.EndOffset()), visit, func(int64, int64, error) {}) // nil says that it failed
	return body
}

// beginsSkipped reports a log of a master or slave whose first barrier an operator has given up.
func (r *recovery) beginsSkipped() bool {
	if r.ids.Foreign() || r.o.RaftMember != "" {
		return false
	}
	first, _ := r.reader.Copy(0, 1) // an expired or unreadable record is no placeholder
	if len(first) == 0 {
		return false
	}
	rec, reason := DecodeRecord(first)
	placeholder := reason == "" && rec.Skipped()
	return record.IsBlank(first) || placeholder
}
