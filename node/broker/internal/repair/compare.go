package repair

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/recovery"
	"lockstep/node/wire"
	"lockstep/storage"
)

const (
	// maxRanges bounds the digests that wait for the master. The next pass of the scrub covers the rest.
	maxRanges = 4096
	// comparePause is the time before a comparison is tried again, and maxTries how often.
	comparePause = time.Second
	maxTries     = 10
)

// digested is a range of the log that the scrub has found whole.
type digested struct {
	from, to ha.LogOffset
	digest   storage.Digest
}

// comparison checks a follower's confirmed log against its master's, behind the scrub (R4).
type comparison struct {
	ranges  []digested
	busy    bool
	next    node.Time
	tries   int
	checked ha.MasterEpoch // see checkLeader
}

func (s *Service) scrubbed(r *storage.Result) {
	c, to := &s.compared, ha.LogOffset(r.Offset)
	s.followLog()
	hasRecords := r.Op.Off < to && r.Digest != 0 // padding behind damage may be another segment's
	if s.role.Following() && r.Op.Gen == s.generation && hasRecords && len(c.ranges) < maxRanges {
		c.ranges = append(c.ranges, digested{r.Op.Off, to, r.Digest})
	}
}

// joined reports whether this log claims to be a prefix of the master's: it has that master's barrier.
func (s *Service) joined() bool {
	return s.role.Following() && !s.log.Cutting() && s.log.Epochs().Last().Epoch == s.role.Epoch()
}

func (s *Service) comparisonDeadline() node.Time {
	c := &s.compared
	if c.busy || len(s.peers.list) == 0 || !s.leaderUnchecked() && (len(c.ranges) == 0 || !s.joined() || c.ranges[0].to > s.log.Confirm()) {
		return node.Never
	}
	return c.next
}

func (s *Service) settleComparison() {
	c := &s.compared
	if s.env.Now.Mono < s.comparisonDeadline() {
		return
	}
	addr, generation := s.peers.master, s.generation
	if addr == "" {
		addr = s.peers.list[c.tries%len(s.peers.list)].addr
	}
	if c.busy = true; s.leaderUnchecked() {
		s.checkLeader(addr)
		return
	}
	r := c.ranges[0]
	request := wire.ReadLogRequest{Offset: r.from, Bytes: int32(min(r.to-r.from, storage.MaxCopyBytes)), Compare: true, Digest: int64(r.digest)}
	s.read(addr, request, func(a *answer) {
		last := s.log.Epochs().Last()
		switch {
		case a == nil || a.MasterEpoch != last.Epoch || a.MasterStart != last.Start:
			s.peers.master = ""
			s.compareLater(r)
		case !s.usable() || !s.joined() || generation != s.log.Generation() || !recovery.SameName(a.Log, s.parts.LogName()) || a.End < r.to:
			s.compareLater(r)
		default:
			s.peers.master = addr
			s.judge(r, addr, a)
		}
	})
}

// leaderUnchecked reports a DLedger follower that does not have its leader's barrier. Raft has
// no handshake that would notice why.
func (s *Service) leaderUnchecked() bool {
	return s.o.Mode == config.ModeDLedger && s.role.Following() && !s.joined() && s.compared.checked != s.role.Epoch() && s.log.Confirm() > s.log.Min()
}

// checkLeader asks which epoch the leader has at the last confirmed byte.
func (s *Service) checkLeader(addr string) {
	c, at := &s.compared, s.log.Confirm()-1
	s.read(addr, wire.ReadLogRequest{Offset: at}, func(a *answer) {
		c.busy, c.next = false, s.env.Now.Mono.Add(comparePause)
		if a == nil || a.MasterEpoch != s.role.Epoch() || !s.usable() || at >= s.log.Confirm() {
			s.peers.master, c.tries = "", (c.tries+1)%maxTries
			return
		}
		c.checked = a.MasterEpoch
		if own := s.describe(at); at >= max(a.Min, own.Min) && min(own.Epoch, a.Epoch) > 0 && (own.Epoch != a.Epoch || own.EpochStart != a.EpochStart) {
			s.Fork(max(own.EpochStart, a.EpochStart), fmt.Sprintf("this member has committed term %d there, and the leader at %s has term %d", own.Epoch, addr, a.Epoch))
		}
	})
}

// judge takes the master's answer. Damage on either side is repaired first, and only valid
// records count as a fork.
func (s *Service) judge(r digested, master string, a *answer) {
	switch {
	case r.from < max(a.Min, s.log.Min()):
		s.compareNext(r)
	case a.Equal:
		s.stats.ComparedBytes += int64(r.to - r.from)
		s.compareNext(r)
	case a.Inside:
		s.Fork(r.from, "a record begins there, inside one of the master at "+master)
	case len(a.records) == 0:
		s.compareLater(r)
	default:
		partial := a.Damaged
		op := storage.Op{Lane: storage.LaneMeta, Kind: storage.OpRepair, Off: r.from, Blob: bytes.Clone(a.records), Dispatched: r.to}
		s.disk(op, func(res *storage.Result) {
			if res.Offset > 0 {
				s.noteRepaired(r.from, res.Offset, master)
			}
			switch fork, forked := errors.AsType[*storage.ForkError](res.Err); {
			case forked:
				s.Fork(fork.At, "the master at "+master+" has another valid record there")
			case errors.Is(res.Err, storage.ErrFailed):
				s.diskFailed(res)
			case partial || res.Err != nil:
				s.compareLater(r)
			default: // they differ by skipped records, or by damage that is repaired now
				s.compareNext(r)
			}
		})
	}
}

func (s *Service) compareLater(r digested) {
	c := &s.compared
	if c.tries++; c.tries == maxTries {
		s.compareNext(r)
	}
	c.busy, c.next = false, s.env.Now.Mono.Add(comparePause)
}

func (s *Service) compareNext(r digested) {
	c := &s.compared
	if c.busy, c.tries, c.next = false, 0, s.env.Now.Mono.Add(askPause); len(c.ranges) > 0 && c.ranges[0] == r {
		c.ranges = slices.Delete(c.ranges, 0, 1)
	}
}

// Fork ends a follower whose confirmed log contradicts its master's. Its queue offsets mean
// other messages, so it stops serving at once, and a mark keeps it from starting again.
func (s *Service) Fork(at ha.LogOffset, evidence string) {
	if s.fork != "" {
		return
	}
	s.fork = fmt.Sprintf("this log has forked from its master's at offset %d: %s", at, evidence)
	s.env.Changed()
	s.env.Emit(event.Event{Kind: event.LogForked, Broker: s.store.BrokerID(), Epoch: s.role.Epoch(), Off: at, Text: evidence})
	s.disk(storage.Op{Lane: storage.LaneMeta, Kind: storage.OpSave, Name: storage.NameFork, Blob: storage.EncodeFork(s.fork)}, func(*storage.Result) {
		s.exit = &node.Exit{Code: node.ExitRefused, Reason: s.fork + ". " + storage.ForkRemedy} // without the mark, the fork is found again
	})
}
