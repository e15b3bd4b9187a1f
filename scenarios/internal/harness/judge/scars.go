package judge

import (
	"encoding/binary"
	"path"
	"slices"
	"strconv"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/storage/vfs"
)

// In a strict world the judges read a log as it was written. A broker that has lost some bytes of it, and
// whose peers hold them, must answer as if it had them, so it needs no excuse.

// Scars are the bytes of one log that faults have destroyed, and that are not back on its disk.
type Scars []scar

type scar struct {
	at  ha.LogOffset
	was []byte
}

func (s scar) end() ha.LogOffset { return s.at + ha.LogOffset(len(s.was)) }

// keepsScars reports whether the truth keeps what a fault destroys.
func (t *Truth) keepsScars(f *sim.Fault, node string) bool {
	return t.setup.Strict && setup.IsBroker(node) && (f.Kind == sim.DiskRot || f.Kind == sim.DiskBad || f.Kind == sim.DiskDamage)
}

// NoteScars asks a node's disk what the fault that has just struck it has destroyed.
func (t *Truth) NoteScars(node string) {
	before := t.unscarred[node]
	if before == nil {
		return
	}
	delete(t.unscarred, node)
	a := t.accountOf(node)
	for _, x := range t.disk(node).Destroyed(before) {
		start, err := strconv.ParseInt(path.Base(x.File), 10, 64)
		if err == nil && x.File == t.Segment(start) {
			at := ha.LogOffset(start + x.Off)
			a.scars.paint(x.Was, at) // an earlier fault may have struck there
			a.scars = append(a.scars, scar{at, x.Was})
		}
	}
}

// ScarsOf returns a copy of a node's scars, without those that it has repaired or that have expired.
func (t *Truth) ScarsOf(node string) Scars {
	a, disk := t.accountOf(node), t.disk(node)
	a.scars = slices.DeleteFunc(a.scars, func(s scar) bool {
		start := t.start(s.at)
		_, exists := disk.DurableSize(t.Segment(start))
		expired := !exists && t.setup.Reserved > 0 && t.up(node)
		return expired || disk.DurableEqual(t.Segment(start), int64(s.at)-start, s.was)
	})
	return slices.Clone(a.scars)
}

// RestoreScars follows a disk that has gone back to an image.
func (t *Truth) RestoreScars(node string, scars Scars) { t.accountOf(node).scars = slices.Clone(scars) }

// cutScars follows a log that now ends at an offset.
func (t *Truth) cutScars(node string, end ha.LogOffset) {
	a := t.accountOf(node)
	a.scars = a.scars.without(end, ha.MaxLogOffset)
}

// noteRepair ends the scars in records that a broker says it has copied, so that the judges read what its disk has.
// A scar alone would not end if a power loss had taken its bytes before the damage did.
func (t *Truth) noteRepair(e event.Event) {
	a, end := t.accountOf(e.Node), e.Off
	if len(a.scars) == 0 {
		return
	}
	for range e.Count {
		size := t.logOn(t.disk(e.Node), end, 4, (*vfs.Mem).CachedAt)
		if size == nil {
			break
		}
		end += ha.LogOffset(binary.BigEndian.Uint32(size))
	}
	a.scars = a.scars.without(e.Off, end)
}

// without returns the parts of the scars that lie outside a range.
func (all Scars) without(from, to ha.LogOffset) (rest Scars) {
	for _, s := range all {
		if s.at < from {
			rest = append(rest, scar{s.at, s.was[:min(s.end(), from)-s.at]})
		}
		if at := max(s.at, to); at < s.end() {
			rest = append(rest, scar{at, s.was[at-s.at:]})
		}
	}
	return rest
}

// paint writes the scars' bytes into a piece of the log, and reports which bytes it wrote; nil for none.
func (all Scars) paint(piece []byte, at ha.LogOffset) (painted []bool) {
	for _, s := range all {
		from, to := max(s.at, at), min(s.end(), at+ha.LogOffset(len(piece)))
		if from < to && painted == nil {
			painted = make([]bool, len(piece))
		}
		for off := from; off < to; off++ {
			piece[off-at], painted[off-at] = s.was[off-s.at], true
		}
	}
	return painted
}

// asWritten returns n bytes of the log. It takes from read what no scar covers.
func (all Scars) asWritten(at ha.LogOffset, n int, read func(at ha.LogOffset, n int) []byte) []byte {
	piece := make([]byte, n)
	painted := all.paint(piece, at)
	if painted == nil {
		return read(at, n)
	}
	for from := 0; from < n; from++ {
		if painted[from] {
			continue
		}
		length := slices.Index(painted[from:], true)
		if length < 0 {
			length = n - from
		}
		rest := read(at+ha.LogOffset(from), length)
		if rest == nil {
			return nil
		}
		from += copy(piece[from:], rest)
	}
	return piece
}
