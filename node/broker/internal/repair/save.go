package repair

import (
	"errors"
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/repair/phase"
	"lockstep/node/broker/internal/role"
	"lockstep/storage"
)

// savePause is the time before a failed save of the repair state is repeated.
const savePause = time.Second

// failedSave is zero unless the last save has failed.
type failedSave struct {
	err   error
	retry node.Time
}

// saver keeps lockstep/repair up to date. A job sets unsaved when its share of the state changes.
type saver struct {
	*replica

	state      func() storage.RepairState
	unsaved    bool
	saving     bool
	failedSave failedSave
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
	op := storage.Op{Lane: storage.LaneMeta, Kind: storage.OpSave, Name: storage.NameRepairState, Blob: sv.state().Encode()}
	sv.disk(op, func(r *storage.Result) {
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
