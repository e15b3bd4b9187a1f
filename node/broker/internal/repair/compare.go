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
	*replica
	history *history
	peers   *peers

	// generation is that of the log to which the ranges belong.
	generation uint32

	ranges  []digested
	busy    bool
	next    node.Time
	tries   int
	checked ha.MasterEpoch // see checkLeader
}

func (c *comparison) scrubbed(r *storage.Result) {
	to := ha.LogOffset(r.Offset)
	c.followLog()
	hasRecords := r.Op.Off < to && r.Digest != 0 // padding behind damage may be another segment's
	if c.role.Following() && r.Op.Gen == c.generation && hasRecords && len(c.ranges) < maxRanges {
		c.ranges = append(c.ranges, digested{r.Op.Off, to, r.Digest})
	}
}

// joined reports whether this log claims to be a prefix of the master's: it has that master's barrier.
func (c *comparison) joined() bool {
	return c.role.Following() && !c.log.Cutting() && c.log.Epochs().Last().Epoch == c.role.Epoch()
}

func (c *comparison) deadline() node.Time {
	if c.busy || len(c.peers.list) == 0 {
		return node.Never
	}
	// Unconfirmed records may differ without a fork.
	rangeDue := len(c.ranges) > 0 && c.joined() && c.ranges[0].to <= c.log.Confirm()
	if !c.leaderUnchecked() && !rangeDue {
		return node.Never
	}
	return c.next
}

func (c *comparison) settle() {
	if c.env.Now.Mono < c.deadline() {
		return
	}
	addr, generation := c.peers.master, c.generation
	if addr == "" {
		addr = c.peers.list[c.tries%len(c.peers.list)].addr
	}
	c.busy = true
	if c.leaderUnchecked() {
		c.checkLeader(addr)
		return
	}
	r := c.ranges[0]
	request := wire.ReadLogRequest{Offset: r.from, Bytes: int32(min(r.to-r.from, storage.MaxCopyBytes)), Compare: true, Digest: int64(r.digest)}
	c.peers.read(addr, request, func(a *answer) {
		last := c.log.Epochs().Last()
		// The digest then no longer describes this log.
		ownLogChanged := !c.usable() || !c.joined() || generation != c.log.Generation()
		switch {
		case a == nil || a.MasterEpoch != last.Epoch || a.MasterStart != last.Start:
			c.peers.master = ""
			c.compareLater(r)
		case ownLogChanged || !recovery.SameName(a.Log, c.parts.LogName()) || a.End < r.to:
			c.compareLater(r)
		default:
			c.peers.master = addr
			c.judge(r, addr, a)
		}
	})
}

// leaderUnchecked reports a DLedger follower that does not have its leader's barrier. Raft has
// no handshake that would notice why.
func (c *comparison) leaderUnchecked() bool {
	lacksBarrier := c.o.Mode == config.ModeDLedger && c.role.Following() && !c.joined()
	return lacksBarrier && c.checked != c.role.Epoch() && c.log.Confirm() > c.log.Min()
}

// checkLeader asks which epoch the leader has at the last confirmed byte.
func (c *comparison) checkLeader(addr string) {
	at := c.log.Confirm() - 1
	c.peers.read(addr, wire.ReadLogRequest{Offset: at}, func(a *answer) {
		c.busy, c.next = false, c.env.Now.Mono.Add(comparePause)
		if a == nil || a.MasterEpoch != c.role.Epoch() || !c.usable() || at >= c.log.Confirm() {
			c.peers.master, c.tries = "", (c.tries+1)%maxTries
			return
		}
		c.checked = a.MasterEpoch
		if own := c.describe(at); at >= max(a.Min, own.Min) && min(own.Epoch, a.Epoch) > 0 && (own.Epoch != a.Epoch || own.EpochStart != a.EpochStart) {
			c.forked(max(own.EpochStart, a.EpochStart), fmt.Sprintf("this member has committed term %d there, and the leader at %s has term %d", own.Epoch, addr, a.Epoch))
		}
	})
}

// judge takes the master's answer. Damage on either side is repaired first, and only valid
// records count as a fork.
func (c *comparison) judge(r digested, master string, a *answer) {
	switch {
	case r.from < max(a.Min, c.log.Min()):
		c.compareNext(r)
	case a.Equal:
		c.stats.ComparedBytes += int64(r.to - r.from)
		c.compareNext(r)
	case a.Inside:
		c.forked(r.from, "a record begins there, inside one of the master at "+master)
	case len(a.records) == 0:
		c.compareLater(r)
	default:
		partial := a.Damaged
		op := storage.Op{Lane: storage.LaneMeta, Kind: storage.OpRepair, Off: r.from, Blob: bytes.Clone(a.records), Dispatched: r.to}
		c.disk(op, func(res *storage.Result) {
			if res.Offset > 0 {
				c.history.noteRepaired(r.from, res.Offset, master)
			}
			switch fork, forked := errors.AsType[*storage.ForkError](res.Err); {
			case forked:
				c.forked(fork.At, "the master at "+master+" has another valid record there")
			case errors.Is(res.Err, storage.ErrFailed):
				c.diskFailed(res)
			case partial || res.Err != nil:
				c.compareLater(r)
			default: // they differ by skipped records, or by damage that is repaired now
				c.compareNext(r)
			}
		})
	}
}

func (c *comparison) compareLater(r digested) {
	c.tries++
	if c.tries == maxTries {
		c.compareNext(r)
	}
	c.busy, c.next = false, c.env.Now.Mono.Add(comparePause)
}

func (c *comparison) compareNext(r digested) {
	c.busy, c.tries, c.next = false, 0, c.env.Now.Mono.Add(askPause)
	if len(c.ranges) > 0 && c.ranges[0] == r {
		c.ranges = slices.Delete(c.ranges, 0, 1)
	}
}

// forked ends a follower whose confirmed log contradicts its master's. Its queue offsets mean
// other messages, so it stops serving at once, and a mark keeps it from starting again.
func (c *comparison) forked(at ha.LogOffset, evidence string) {
	reason := fmt.Sprintf("this log has forked from its master's at offset %d: %s", at, evidence)
	if !c.phase.Fork(reason) {
		return
	}
	c.env.Changed()
	c.env.Emit(event.Event{Kind: event.LogForked, Broker: c.store.BrokerID(), Epoch: c.role.Epoch(), Off: at, Text: evidence})
	c.disk(storage.Op{Lane: storage.LaneMeta, Kind: storage.OpSave, Name: storage.NameFork, Blob: storage.EncodeFork(reason)}, func(*storage.Result) {
		c.phase.End(node.Exit{Code: node.ExitRefused, Reason: reason + ". " + storage.ForkRemedy}) // without the mark, the fork is found again
	})
}

// followLog drops the digests of a log that was cut. One that began inside a new record would pass for a fork.
func (c *comparison) followLog() {
	if gen := c.log.Generation(); gen != c.generation {
		c.generation, c.ranges = gen, nil
	}
}
