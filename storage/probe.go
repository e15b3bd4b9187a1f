package storage

import (
	"fmt"
	"strconv"
	"strings"

	"lockstep/internal/ha"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/vfs"
)

// ProbeBytes is the most that a Probe reads.
const ProbeBytes = 512 << 10

// Probe names a read in terms that hold on every replica: "OFFSET" in the commit log,
// or "TOPIC/QUEUE/OFFSET" in a queue. The empty Probe names none.
type Probe string

// ProbeOf names the place at which an OpRead, OpPull or OpScrub found unreadable data. It is
// empty for other operations, and for errors that say nothing about the data.
func ProbeOf(r *Result) Probe {
	switch {
	case !commitlog.Unreadable(r.Err):
		return ""
	case r.Scrub != nil:
		return r.Scrub.Damage
	case r.Op.Kind == OpRead:
		return Probe(strconv.FormatInt(int64(r.Op.Off), 10))
	case r.Op.Kind == OpPull:
		return Probe(fmt.Sprintf("%s/%d/%d", r.Op.Pull.Topic, r.Op.Pull.Queue, r.Pull.Next))
	}
	return ""
}

// Op returns the read, limited to records that begin below end. ok is false when p is
// malformed or names a log offset at or above end.
func (p Probe) Op(end ha.LogOffset) (op Op, ok bool) {
	parts := strings.SplitN(string(p), "/", 3)
	off, err := strconv.ParseUint(parts[len(parts)-1], 10, 63)
	if err != nil || len(parts) == 2 {
		return Op{}, false
	}
	if len(parts) == 1 {
		return Op{Lane: LaneRead, Kind: OpRead, Off: ha.LogOffset(off), Max: ProbeBytes}, ha.LogOffset(off) < end
	}
	queue, err := strconv.ParseUint(parts[1], 10, 31)
	args := PullArgs{Topic: parts[0], Queue: int32(queue), Offset: int64(off), MaxMsgs: consumequeue.PullChunk, MaxBytes: ProbeBytes, Limit: end}
	return Op{Lane: LaneRead, Kind: OpPull, Pull: args}, err == nil && SafeTopic(args.Topic)
}

// EncodeDamage returns the content of NameDamage, nil for the empty Probe.
func EncodeDamage(p Probe) []byte {
	if p == "" {
		return nil
	}
	return sidefile.Encode("damage", sidefile.Field("read", string(p)))
}

// readDamage returns the recorded Probe. An unreadable record counts as none: the next
// reader finds the damage again.
func readDamage(fsys vfs.FS) Probe {
	s, _, err := sidefile.Read(fsys, NameDamage, "damage")
	if err != nil {
		return ""
	}
	return Probe(s.Get("read"))
}
