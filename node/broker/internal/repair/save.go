package repair

import (
	"errors"
	"slices"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/expiry"
	"lockstep/node/broker/internal/recovery"
	"lockstep/node/broker/internal/repair/phase"
	"lockstep/node/broker/internal/role"
	"lockstep/storage"
)

const (
	// savePause is the time before a failed save of the repair state is repeated.
	savePause = time.Second
	// maxHistory bounds the repairs whose times are kept.
	maxHistory = 64
)

// failedSave is zero unless the last save has failed.
type failedSave struct {
	err   error
	retry node.Time
}

// saver owns the content of lockstep/repair. The jobs change it through the setters, and settle writes it.
type saver struct {
	*replica

	content    storage.RepairState
	unsaved    bool
	saving     bool
	failedSave failedSave
}

// open takes what the file holds, with the peers that have proved valid.
func (sv *saver) open(content storage.RepairState, peers []string) {
	content.Peers = peers
	sv.content, sv.unsaved = content, false
}

func (sv *saver) setPeers(addrs []string) { sv.content.Peers, sv.unsaved = addrs, true }

// repairs are the wall times of the newest repairs, in ms.
func (sv *saver) repairs() []int64 { return sv.content.Repairs }

// addRepairs records that so many records have just been repaired.
func (sv *saver) addRepairs(records int64) {
	times := sv.content.Repairs
	for range min(records, maxHistory) {
		times = append(times, sv.env.Now.Wall)
	}
	sv.content.Repairs, sv.unsaved = slices.Clone(times[max(0, len(times)-maxHistory):]), true
}

// address is where the store last ran, or "".
func (sv *saver) address() string { return sv.content.Address }

func (sv *saver) setAddress(addr string) {
	if addr != sv.address() {
		sv.content.Address, sv.unsaved = addr, true
	}
}

// shown is the furthest log that a slave has shown to this classic master since it last led.
func (sv *saver) shown() recovery.Position {
	return recovery.Position{Epoch: sv.content.ShownEpoch, End: sv.content.ShownEnd}
}

func (sv *saver) setShown(p recovery.Position) {
	if p != sv.shown() {
		sv.content.ShownEpoch, sv.content.ShownEnd, sv.unsaved = p.Epoch, p.End, true
	}
}

// gapEnd is the first offset of a log with a gap, or 0. The next start does not wait for the segments in front of it.
func (sv *saver) gapEnd() ha.LogOffset { return sv.content.GapEnd }

func (sv *saver) setGapEnd(end ha.LogOffset) { sv.content.GapEnd, sv.unsaved = end, true }

// gapEndWrite is setGapEnd for a caller that has to order the write among its own. The caller issues it.
func (sv *saver) gapEndWrite(end ha.LogOffset) storage.Op {
	sv.content.GapEnd = end
	return sv.write()
}

func (sv *saver) setExpiry(m expiry.Memory) {
	sv.content.OverrideMillis, sv.content.PeerFileMillis = m.Override.Milliseconds(), m.PeerFile.Milliseconds()
	sv.content.Dates, sv.unsaved = m.Dates, true
}

func (sv *saver) write() storage.Op {
	return storage.Op{Lane: storage.LaneMeta, Kind: storage.OpSave, Name: storage.NameRepairState, Blob: sv.content.Encode()}
}

func (sv *saver) saveWanted() bool {
	mayBeCopy := sv.phase.State() == phase.Moved // the old address stays until that is ruled out
	return sv.unsaved && !sv.saving && sv.role.Stop() == role.StopNot && !mayBeCopy
}

func (sv *saver) deadline() node.Time {
	if sv.failedSave.err == nil || !sv.saveWanted() {
		return node.Never
	}
	return sv.failedSave.retry
}

// settle writes the repair state. It counts as unsaved until a write has succeeded, because mayCopy relies on it.
func (sv *saver) settle() {
	if !sv.saveWanted() || sv.env.Now.Mono < sv.failedSave.retry {
		return
	}
	sv.unsaved, sv.saving = false, true
	sv.disk(sv.write(), func(r *storage.Result) {
		sv.saving, sv.failedSave = false, failedSave{}
		if r.Err == nil {
			return
		}
		sv.unsaved, sv.failedSave = true, failedSave{err: r.Err, retry: sv.env.Now.Mono.Add(savePause)}
		if sv.phase.Checking() && errors.Is(r.Err, storage.ErrFailed) { // no write will succeed, and no other part runs to notice
			sv.diskFailed(r)
		}
	})
}

// saved reports that the disk has the present state.
func (sv *saver) saved() bool { return !sv.unsaved && !sv.saving }
