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
	"lockstep/node/broker/internal/ack"
	"lockstep/node/broker/internal/config"
	"lockstep/node/wire"
	"lockstep/storage"
)

// A store can be whole and still be the wrong one: emptied, rolled back or copied. Where no
// election would notice that, the broker asks its peers before it takes a role (R12).

const (
	// slavesWait is how long a classic master waits for slaves that do not answer.
	slavesWait = 5 * time.Second
	// originWait is how long a broker that has moved waits for an answer from its old address.
	originWait = 2 * time.Second
	// callPause is the time before a peer is asked again.
	callPause = 250 * time.Millisecond
)

// rollCall is a recovered store whose broker has not started yet. End grows as records are fetched.
type rollCall struct {
	storage.Recovered
	since    node.Time // 0 before the first Settle
	next     node.Time // of the next question to a peer that has not answered
	asking   []string
	answered []string
	origin   string     // where the store last ran, if that has to be asked
	longer   *longerLog // nil until a peer shows one
	busy     bool       // a copy is on its way, or being written
	extended bool       // the log has grown, and has to be recovered again
	closing  bool       // that is under way
	gapTold  bool
}

// gap reports a log that the longer one continues only behind its own retention.
func (c *rollCall) gap() bool {
	return c.longer != nil && c.longer.MasterEpoch == 0 && c.Min < c.End && c.End < c.longer.Min
}

// longerLog is a peer's log that continues this one.
type longerLog struct {
	addr string
	wire.ReadLogResponse
}

// begin starts the other parts on a recovered store, or first a roll call.
func (s *Service) begin(r storage.Recovered) error {
	before := s.call
	s.call = nil
	// A DLedger store names its member, so a copy does not open.
	if s.ranAt != "" && s.ranAt != s.o.Address && s.o.Mode != config.ModeDLedger {
		s.call = &rollCall{Recovered: r, origin: s.ranAt}
		return nil
	}
	s.unsaved = s.unsaved || s.ranAt != s.o.Address
	s.ranAt = s.o.Address
	mayLead := r.Suspect == "" && r.Identity.Broker <= 0 // a store of controller mode is refused
	if !s.leadsUnelected() || !mayLead || len(s.peers.list)+len(s.o.NamesrvAddr) == 0 {
		return s.start(r)
	}
	s.call = &rollCall{Recovered: r}
	if before != nil && before.extended { // its slaves have had their time
		s.call.since = before.since
	}
	s.lookUpSoon(0)
	return nil
}

// leadsUnelected reports a classic master.
func (s *Service) leadsUnelected() bool { return s.o.Mode == config.ModeClassic && s.o.BrokerID == 0 }

// unanswered lists the brokers that the roll call waits for.
func (s *Service) unanswered() []string {
	all := s.peers.addresses()
	if s.call.origin != "" {
		all = []string{s.call.origin}
	}
	return slices.DeleteFunc(all, func(addr string) bool { return slices.Contains(s.call.answered, addr) })
}

func (c *rollCall) limit() node.Time {
	if c.origin != "" {
		return c.since.Add(originWait)
	}
	return c.since.Add(slavesWait)
}

func (s *Service) rollCallDeadline() node.Time {
	switch c := s.call; {
	case c == nil || c.busy || c.closing:
		return node.Never
	case c.longer != nil:
		return c.next
	default:
		return min(c.next, c.limit())
	}
}

func (s *Service) settleRollCall() {
	c, now := s.call, s.env.Now.Mono
	if c == nil || c.busy || s.exit != nil {
		return
	}
	if c.since == 0 {
		c.since = max(now, 1)
	}
	if c.gap() && !c.gapTold {
		c.gapTold = true
		s.env.Emit(event.Event{Kind: event.RebuildNeeded, Off: c.End, Text: s.rollCallWhy()})
	}
	heardAll := len(s.unanswered()) == 0 && (c.origin != "" || len(s.peers.asking) == 0 && !s.missesSlaves())
	switch {
	case c.longer != nil:
		if now >= c.next {
			c.next = now.Add(callPause)
			s.askUnanswered()
			s.fetch(c.longer)
		}
	case c.extended:
		s.recoverExtended()
	case heardAll || now >= c.limit():
		s.endRollCall()
	case now >= c.next:
		c.next = now.Add(callPause)
		s.askUnanswered()
		if c.origin == "" { // a slave may have started, or moved, since the last lookup
			s.peers.next = min(s.peers.next, c.next)
		}
	}
}

// missesSlaves reports a master that acknowledges only with a slave, and knows of none. Its store
// may be wiped while they restart.
func (s *Service) missesSlaves() bool {
	return len(s.peers.list) == 0 && s.o.TotalReplicas > 1 && s.o.Policy().Kind != ack.LocalDurable
}

func (s *Service) endRollCall() {
	c, next := s.call, s.start
	if c.origin != "" {
		s.ranAt, next = "", s.begin
	}
	s.call = nil
	if err := next(c.Recovered); err != nil {
		s.call, s.exit = c, &node.Exit{Code: node.ExitRefused, Reason: err.Error()}
	}
	s.env.Turns++ // the parts have yet to be settled, or the exit is due
}

func (s *Service) askUnanswered() {
	c := s.call
	for _, addr := range s.unanswered() {
		if slices.Contains(c.asking, addr) {
			continue
		}
		c.asking = append(c.asking, addr)
		last := max(c.End-1, 0)
		s.read(addr, wire.ReadLogRequest{Offset: last}, func(a *answer) {
			c.asking = slices.DeleteFunc(c.asking, func(x string) bool { return x == addr })
			if s.call != c || c.closing || a == nil && c.origin == "" {
				return
			}
			c.answered = append(c.answered, addr)
			if c.origin != "" {
				s.checkOrigin(a)
			} else if !c.extended {
				s.compareEnds(addr, last, a)
			}
		})
	}
}

// checkOrigin ends a broker whose store is a copy of one that still runs. It would take that broker's place (P18).
func (s *Service) checkOrigin(a *answer) {
	if own := s.call.Identity; a != nil && a.Store == own.Store && a.Nonce != nonceOf(own) {
		s.exit = &node.Exit{Code: node.ExitRefused, Reason: fmt.Sprintf("storePathRootDir is a copy of the store of the broker that runs at %s (lockstep/store names %s): "+
			"move it away and start empty, or stop that broker first", s.call.origin, own.Store)}
	}
}

func nonceOf(id storage.Identity) int64 { return int64(id.Nonce >> 1) }

// compareEnds notes a peer whose log continues this one, which has its last byte at an offset.
func (s *Service) compareEnds(addr string, last ha.LogOffset, a *answer) {
	c, own := s.call, s.describe(last)
	continues := c.Min == c.End || own.Epoch == a.Epoch && own.EpochStart == a.EpochStart
	if a.End <= max(c.End, a.Min) || !continues || !sameName(own.Log, a.Log) {
		return
	}
	if c.longer == nil || a.End > c.longer.End {
		c.longer, c.next = &longerLog{addr, a.ReadLogResponse}, 0
	}
}

// rollCallWhy says what the roll call waits for.
func (s *Service) rollCallWhy() string {
	switch c := s.call; {
	case c.origin != "":
		return "this store last ran at " + c.origin + ": asking whether it still does"
	case c.longer == nil:
		return "asking the slaves whether their log is longer"
	case c.longer.MasterEpoch != 0:
		return fmt.Sprintf("another master with a longer log runs at %s: correct brokerId or storePathRootDir, or stop that master", c.longer.addr)
	case c.gap():
		return fmt.Sprintf("commitlog ends at %d, and the newer log of the slave at %s begins at %d: move storePathRootDir away and start empty", c.End, c.longer.addr, c.longer.Min)
	default:
		return fmt.Sprintf("commitlog ends at %d, and is being copied up to %d from the slave at %s: keep it running, "+
			"or restart this broker while it is down to lead without those records", c.End, c.longer.End, c.longer.addr)
	}
}

// fetch asks for the next part of a longer log. A running master's is not taken: two would lead.
func (s *Service) fetch(from *longerLog) {
	c := s.call
	at := c.End
	if c.Min == c.End {
		at = from.Min
	}
	c.busy = true
	s.read(from.addr, wire.ReadLogRequest{Offset: at, Bytes: storage.MaxCopyBytes}, func(a *answer) {
		c.busy = false
		if a == nil || !sameName(from.Log, a.Log) {
			return
		}
		from.Min, from.End, from.MasterEpoch = a.Min, a.End, a.MasterEpoch
		if a.End <= at && c.longer == from { // its own recovery has found less than it thought
			c.longer, c.answered = nil, nil
		}
		if records, plain := s.validRecords(at, a.records); len(records) > 0 && a.MasterEpoch == 0 {
			c.next = s.afterCopy(len(records))
			s.appendCopy(from, ha.EpochStart{Epoch: a.Epoch, Start: a.EpochStart}, at, bytes.Clone(records), plain)
		}
	})
}

// validRecords returns the whole records with which a copy begins. plain says that one has no property CRC.
func (s *Service) validRecords(at ha.LogOffset, b []byte) (records []byte, plain bool) {
	n := 0
	for {
		f := storage.Next(b[n:], at+ha.LogOffset(n), storage.Check{MaxRecord: len(b), Segment: s.o.MappedFileSizeCommitLog})
		if f.Kind != storage.FoundRecord && f.Kind != storage.FoundBlank || n+f.Size > len(b) {
			return b[:n], plain
		}
		n, plain = n+f.Size, plain || f.Kind == storage.FoundRecord && !f.Record.HasPropCRC()
	}
}

// appendCopy writes fetched records. An empty log first takes the other's name and beginning, and the
// epoch there, whose barrier may have expired.
func (s *Service) appendCopy(from *longerLog, epoch ha.EpochStart, at ha.LogOffset, records []byte, plain bool) {
	c := s.call
	var ops []storage.Op
	if c.Min == c.End {
		ops = append(ops, storage.Op{Lane: storage.LaneMeta, Kind: storage.OpSave, Name: storage.NameHighestEpoch, Blob: storage.EncodeHighestEpoch(c.HighestEpoch, from.Log)},
			storage.Op{Lane: storage.LaneLog, Kind: storage.OpReset, Off: at})
		if epoch.Epoch > 0 && epoch.Start < at {
			ops = append(ops, storage.Op{Lane: storage.LaneMeta, Kind: storage.OpSave, Name: storage.NameEpochFile, Blob: storage.EncodeEpochFile(ha.Epochs{epoch})})
		}
		c.Min, c.End = at, at
	}
	ops = append(ops, storage.Op{Lane: storage.LaneLog, Kind: storage.OpAppend, Off: at, Data: [][]byte{records}, Plain: plain, Sync: true})
	c.busy = true
	s.diskInTurn(ops, func(r *storage.Result) {
		if c.busy = false; r.Err != nil {
			s.quit(r)
			return
		}
		c.End, c.extended = at+ha.LogOffset(len(records)), true
		if c.End >= from.End {
			c.longer = nil
			s.env.Emit(event.Event{Kind: event.DamageRepaired, Off: c.End, Text: "the end of the log, from the longer one of the slave at " + from.addr})
		}
	})
}

// diskInTurn performs operations one after the other, until one fails.
func (s *Service) diskInTurn(ops []storage.Op, done func(*storage.Result)) {
	s.disk(ops[0], func(r *storage.Result) {
		if r.Err != nil || len(ops) == 1 {
			done(r)
		} else {
			s.diskInTurn(ops[1:], done)
		}
	})
}

// recoverExtended recovers the store again, which derives queues and tables from the new records.
func (s *Service) recoverExtended() {
	c := s.call
	if c.closing = true; len(s.ops) > 0 {
		return
	}
	c.busy = true
	s.disk(storage.Op{Lane: storage.LaneMeta, Kind: storage.OpReopen, Name: string(storage.ReopenExtended)}, s.reopened)
}

// quit ends a broker that has not started because a disk operation has failed.
func (s *Service) quit(r *storage.Result) {
	switch {
	case errors.Is(r.Err, storage.ErrFailed):
		s.diskFailed(r)
	case errors.Is(r.Err, storage.ErrDiskFull):
		s.exit = &node.Exit{Code: node.ExitFailed, Reason: r.Err.Error()}
	default:
		s.exit = &node.Exit{Code: node.ExitRefused, Reason: r.Err.Error()}
	}
}
