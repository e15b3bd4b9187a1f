package starts

import (
	"errors"
	"fmt"

	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// maxReopens bounds the recoveries of one start.
const maxReopens = 64

// start opens a store, and closes its holes as a broker would.
type start struct {
	truth *truth
	// alone says that no replica answers.
	alone bool

	store *storage.Store
	ops   uint64
	// reports has the result of each recovery. The last one counts.
	reports []storage.Recovered
	// refusal is the error of Open, and err that of a later step.
	refusal, err error
	// gaveUp is the first hole that was cut although the replica has its record, or nil.
	gaveUp *storage.Hole
	// toldToCut says that some recovery was told to cut or clear the log.
	toldToCut bool
}

func (s *start) report() *storage.Recovered { return &s.reports[len(s.reports)-1] }

func (s *start) do(op storage.Op) storage.Result {
	s.ops++
	op.ID = s.ops
	return storage.Do(s.store, op)
}

// run starts the store. seed keys the ids that it draws.
func (s *start) run(m *vfs.Mem, o storage.Options, seed uint64) {
	o.Entropy = prng.New(seed)
	store, rec, err := storage.Open(m, o)
	if err != nil {
		s.refusal = err
		return
	}
	s.store, s.reports = store, append(s.reports, rec)
	how := storage.ReopenStrict
	for s.err == nil && s.report().Hole != nil {
		h := s.report().Hole
		if len(s.reports) > maxReopens {
			s.err = fmt.Errorf("after %d recoveries: %w", maxReopens, h.Damage)
			return
		}
		if s.alone {
			how = withoutCopy(h, how)
		} else {
			how = s.askReplica(h)
		}
		s.toldToCut = s.toldToCut || how == storage.ReopenCutting || how == storage.ReopenClearing
		res := s.do(storage.Op{Kind: storage.OpReopen, Name: string(how)})
		s.err = res.Err
		if res.Err == nil {
			s.reports = append(s.reports, *res.Recovered)
		}
	}
}

// withoutCopy goes on behind a hole if it can, and otherwise gives it up.
func withoutCopy(h *storage.Hole, last storage.Reopen) storage.Reopen {
	switch {
	case h.Oldest:
		return storage.ReopenWithGap
	case h.Stale:
		return storage.ReopenClearing
	case !last.Passes():
		return storage.ReopenPassing
	}
	return storage.ReopenCutting
}

// askReplica repairs a hole from the group's log, and returns how to go on.
func (s *start) askReplica(h *storage.Hole) storage.Reopen {
	at := h.Damage.Log
	switch {
	case at < s.truth.first && h.Oldest:
		return storage.ReopenDropping
	case at < s.truth.first && h.Stale:
		return storage.ReopenClearing
	case at < s.truth.first && h.End > s.truth.first:
		return storage.ReopenExpiring
	case !h.Stale && s.inOtherEpoch(at):
		return storage.ReopenCutting
	}
	records := s.truth.copyAt(at)
	op := storage.Op{Kind: storage.OpRepair, Off: at, Blob: records, Dispatched: ha.MaxLogOffset}
	res := s.do(op)
	if errors.Is(res.Err, vfs.ErrIO) {
		op.WholePages = true
		res = s.do(op)
	}
	switch {
	case res.Err == nil && (res.Offset > 0 || h.Stale):
		return storage.ReopenStrict
	case h.Stale:
		return storage.ReopenClearing
	case len(records) > 0 && at < s.truth.acked && s.gaveUp == nil:
		s.gaveUp = h
	}
	return storage.ReopenCutting
}

// inOtherEpoch reports that the store lists an epoch at an offset which the group's log does not have there.
// A broker takes no copy then (R1).
func (s *start) inOtherEpoch(at ha.LogOffset) bool {
	listed, _, known := s.report().Epochs.At(at, 0)
	theirs := s.truth.recordAt(at)
	return known && theirs != nil && theirs.epoch != listed.Epoch
}

// copyAt returns the group's log from a record to the end of its segment, or nil if no record begins there.
func (t *truth) copyAt(at ha.LogOffset) []byte {
	if at < t.first || at >= t.end() {
		return nil
	}
	b := t.image[at:min(t.end(), segmentOf(at)+segment)]
	if kind := storage.Next(b, at, storage.Check{Segment: segment}).Kind; kind != storage.FoundRecord && kind != storage.FoundBlank {
		return nil
	}
	return b
}
