package repair

import (
	"errors"
	"fmt"
	"strings"

	"lockstep/internal/event"
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/recovery"
	"lockstep/node/wire"
	"lockstep/storage"
)

// maxListed bounds the lost messages that a risk names.
const maxListed = 5

// ServeSkip answers wire.ReqSkipDamaged (R5). The other replicas copy the placeholders as they
// would copy the records.
func (s *Service) ServeSkip(_ node.Now, id node.SessionID, f *wire.Frame) {
	var h wire.SkipDamagedRequest
	if !s.env.Header(id, f, &h) {
		return
	}
	s.followLog()
	if risk, giveUp := s.rangeAt(h.Offset); giveUp != nil {
		s.skipRange(id, f, &h, risk, giveUp)
		return
	}
	target := s.holeAt(h.Offset)
	if why := s.refuseSkip(target, &h); why != "" {
		s.env.Reject(id, f, wire.CodeSystemError, why)
		return
	}
	op := storage.Op{Lane: storage.LaneMeta, Kind: storage.OpSkip, Off: h.Offset, WallMillis: s.env.Now.Wall}
	stopped := s.stopped
	oldest := stopped != nil && stopped.Hole.Oldest && stopped.hole == target // it needs no placeholders
	if h.AcceptLoss && !oldest {
		op.Name = h.Reason
	}
	user := userOf(f, &h)
	request := wire.Frame{Head: wire.Head{Code: f.Head.Code, Opaque: f.Head.Opaque, Flag: f.Head.Flag, Sealed: f.Head.Sealed}}
	s.disk(op, func(r *storage.Result) {
		risk := s.risk(target, r.Entries)
		switch {
		case r.Err != nil:
			if errors.Is(r.Err, storage.ErrFailed) {
				s.diskFailed(r)
			}
			s.env.Reject(id, &request, wire.CodeSystemError, r.Err.Error())
		case !h.AcceptLoss:
			s.env.Reply(id, &request, wire.CodeLossNotAccepted, risk, nil, nil)
		default:
			if oldest {
				stopped.givenUp = true
			} else {
				s.filled(target)
			}
			s.auditSkip(user, &h, risk)
			s.env.ReplyOK(id, &request, nil)
		}
	})
}

func userOf(f *wire.Frame, h *wire.SkipDamagedRequest) string {
	if f.Caller != nil {
		return f.Caller.Name()
	}
	return fmt.Sprintf("%.64s (unverified)", h.Login)
}

func lacksReason(h *wire.SkipDamagedRequest) string {
	if h.AcceptLoss && (strings.TrimSpace(h.Reason) == "" || len(h.Reason) > wire.MaxReasonBytes) {
		return fmt.Sprintf("give a reason of at most %d bytes", wire.MaxReasonBytes)
	}
	return ""
}

func (s *Service) auditSkip(user string, h *wire.SkipDamagedRequest, risk string) {
	s.env.Emit(event.Event{Kind: event.Audited, Group: s.o.BrokerName, Broker: s.store.BrokerID(), Off: h.Offset,
		Text: fmt.Sprintf("%s skips a damaged record (%s): %s", user, h.Reason, risk)})
}

// missingRange returns where records are missing that have no hole: those of a gap, or of a slave's
// log that this classic master cannot have now.
func (s *Service) missingRange() (at ha.LogOffset, open bool) {
	if s.hasGap() {
		return s.gapStart(), true
	}
	if s.check == nil || s.check.origin != "" {
		return 0, false
	}
	switch recovery.Decide(s.startEvidence()).Reason {
	case recovery.DifferentLogs, recovery.NewerLogDiverges, recovery.SourceDamaged, recovery.LongerLog, recovery.NewerLogBeginsLater, recovery.ShownLogAway:
		return s.check.End, true
	}
	return 0, false
}

// rangeAt returns the risk of giving up records that get no placeholders, and the function that does so.
// That is nil if no such records begin at the offset.
func (s *Service) rangeAt(offset ha.LogOffset) (risk string, giveUp func()) {
	switch at, open := s.missingRange(); {
	case s.stale() && s.stopped.hole.at == offset && s.stopped.hole.failed:
		return fmt.Sprintf("the older records from log offset %d on are kept aside and removed; what belongs there is then still missing", offset),
			func() { s.stopped.givenUp = true }
	case open && s.check != nil: // a copy may have moved the end meanwhile
		return fmt.Sprintf("this master leads with a log that ends at %d; a slave has shown one up to %d, and cannot follow afterwards", at, s.shown.End),
			func() { s.givenUp = true }
	case open && at == offset:
		return fmt.Sprintf("consumers of this broker pass over what lay between the log offsets %d and %d, and its timers are dropped; other replicas may still have it", at, s.log.Min()),
			func() { s.gap.givenUp = true }
	}
	return "", nil
}

func (s *Service) skipRange(id node.SessionID, f *wire.Frame, h *wire.SkipDamagedRequest, risk string, giveUp func()) {
	switch {
	case lacksReason(h) != "":
		s.env.Reject(id, f, wire.CodeSystemError, lacksReason(h))
	case !h.AcceptLoss:
		s.env.Reply(id, f, wire.CodeLossNotAccepted, risk, nil, nil)
	default:
		giveUp()
		s.auditSkip(userOf(f, h), h, risk)
		s.env.ReplyOK(id, f, nil)
	}
}

func (s *Service) refuseSkip(target *hole, h *wire.SkipDamagedRequest) string {
	switch {
	case !s.usable():
		return "the log is being changed: try again"
	case target == nil:
		return fmt.Sprintf("no damaged record is known at log offset %d", h.Offset)
	case !target.failed:
		return "the other replicas are still being asked for this record: try again"
	case lacksReason(h) != "":
		return lacksReason(h)
	case s.stopped != nil:
		return ""
	case !s.role.Master(): // a DLedger leader serves only once a follower has passed the damage
		return "this broker is no master: skip the record on the master, and the others follow"
	case s.parts.GroupLevel() < feature.SkippedRecords:
		return fmt.Sprintf("skipping needs feature level %d, and the group is at %d: upgrade every node", feature.SkippedRecords, s.parts.GroupLevel())
	}
	return ""
}

// risk says what a skip gives up, and who might still have it.
func (s *Service) risk(h *hole, lost []storage.QueueEntry) string {
	var names, absent []string
	for _, e := range lost[:min(len(lost), maxListed)] {
		names = append(names, fmt.Sprintf("%s queue %d offset %d", e.Topic, e.Queue, e.Offset))
	}
	if n := len(lost) - maxListed; n > 0 {
		names = append(names, fmt.Sprintf("%d more", n))
	}
	if len(lost) == 0 {
		names = []string{"no queue lists it"}
	}
	text := fmt.Sprintf("what is damaged at log offset %d is lost for good (%s)", h.at, strings.Join(names, ", "))
	for _, p := range s.peers.list {
		if h.verdicts[p.addr] <= recovery.Silent {
			absent = append(absent, p.addr)
		}
	}
	if len(absent) > 0 {
		text += "; " + strings.Join(absent, ", ") + " did not answer and may hold a copy"
	}
	return text
}
