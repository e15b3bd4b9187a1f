package judge

import (
	"bytes"
	"path"
	"strconv"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// logDir holds a broker's segments.
const logDir = "commitlog"

// Logs is the truth with each log as its broker has written it, whatever faults have done to it since.
type Logs struct{ *Truth }

var _ checker.Disks = Logs{}

// Written returns that view of a truth.
func Written(t *Truth) Logs { return Logs{t} }

// Cached is what the broker has written.
func (l Logs) Cached(group string, b ha.BrokerID, off ha.LogOffset, n int) []byte {
	return l.log(group, b, off, n, (*vfs.Mem).WrittenAt)
}

// Durable is what the broker has written and may take for synced.
func (l Logs) Durable(group string, b ha.BrokerID, off ha.LogOffset, n int) []byte {
	return l.log(group, b, off, n, (*vfs.Mem).SyncedAt)
}

// CachedIs compares what Cached returns. It reads page by page, which copies nothing.
func (l Logs) CachedIs(group string, b ha.BrokerID, off ha.LogOffset, want []byte) bool {
	for len(want) > 0 {
		n := min(len(want), l.restOfPage(off))
		if !bytes.Equal(l.Cached(group, b, off, n), want[:n]) {
			return false
		}
		off, want = off+ha.LogOffset(n), want[n:]
	}
	return true
}

// AppendCached appends what Cached returns to a buffer. It appends nothing if a part is missing.
func (l Logs) AppendCached(buffer []byte, group string, b ha.BrokerID, off ha.LogOffset, n int) []byte {
	out := buffer
	for end := off + ha.LogOffset(n); off < end; {
		piece := l.Cached(group, b, off, min(int(end-off), l.restOfPage(off)))
		if len(piece) == 0 {
			return buffer
		}
		off, out = off+ha.LogOffset(len(piece)), append(out, piece...)
	}
	return out
}

func (l Logs) restOfPage(off ha.LogOffset) int {
	return vfs.PageSize - int(int64(off)%l.setup.SegmentBytes%vfs.PageSize)
}

// DurableIs compares what Durable returns.
func (l Logs) DurableIs(group string, b ha.BrokerID, off ha.LogOffset, want []byte) bool {
	if disk := l.seat(group, b).disk; disk != nil && disk.Sound() {
		file, at := l.place(off)
		return disk.DurableEqual(file, at, want)
	}
	return bytes.Equal(l.Durable(group, b, off, len(want)), want)
}

// Scan decodes what the broker has written.
func (l Logs) Scan(group string, b ha.BrokerID, off ha.LogOffset, see func(rec *checker.Record)) ha.LogOffset {
	return l.scan(group, b, off, (*vfs.Mem).WrittenAt, nil, see)
}

// Actual is what the broker would read.
func (l Logs) Actual(group string, b ha.BrokerID, off ha.LogOffset, n int) []byte {
	return l.Truth.Cached(group, b, off, n)
}

// Disk names a disk by its node. The ledger hears when a node gets another.
func (l Logs) Disk(group string, b ha.BrokerID) checker.DiskID {
	return checker.DiskID(l.Node(group, b))
}

// Harm names the fault that has damaged a range, or has taken bytes in front of it. The log may end there.
func (l Logs) Harm(group string, b ha.BrokerID, off ha.LogOffset, n int) string {
	disk := l.seat(group, b).disk
	if disk == nil || disk.Sound() {
		return ""
	}
	file, at := l.place(off)
	if s, damaged := disk.ScarAt(file, at, n); damaged {
		return string(s.Cause)
	}
	for _, s := range disk.Scars(logDir) {
		if s.Lost && OffsetOf(s) < off {
			return string(s.Cause)
		}
	}
	return ""
}

// Scars lists the damage of a node's log. A running broker with retention need not bring a missing segment back.
func (l Logs) Scars(node string) []vfs.Scar {
	disk := l.disk(node)
	for _, s := range disk.Scars(logDir) {
		if _, exists := disk.DurableSize(s.File); !exists && l.deletesSegments(setup.GroupOf(node)) && l.up(node) {
			disk.Abandon(s.File, 0)
		}
	}
	return disk.Scars(logDir)
}

// OffsetOf is the log offset of a scar in a segment.
func OffsetOf(s vfs.Scar) ha.LogOffset {
	start, _ := strconv.ParseInt(path.Base(s.File), 10, 64) // any other file counts as the first
	return ha.LogOffset(start + s.Off)
}

// endLog believes a broker that its log ends at an offset, and forgets the damage behind it. A broker gains
// nothing by a wrong claim: what a fault has taken there now counts as never written.
func (t *Truth) endLog(node string, end ha.LogOffset) {
	disk := t.disk(node)
	for _, s := range disk.Scars(logDir) {
		disk.Abandon(s.File, s.Off+int64(end-OffsetOf(s)))
	}
}

// ChecksumRule says whether a record without the property CRC is a damaged one.
func (l Logs) ChecksumRule() storage.PropCRCRule { return l.setup.View().ChecksumRule() }
