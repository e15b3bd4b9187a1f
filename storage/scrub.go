package storage

import (
	"errors"
	"fmt"
	"strconv"

	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/consumequeue"
)

// ScrubResult is what an OpScrub found.
type ScrubResult struct {
	// Repaired counts the consume queue entries that were rewritten and the key index files
	// that were dropped to be built again. FirstRepair describes one of them.
	Repaired    int
	FirstRepair string
	// Damage is the read that fails, with Result.Err as its cause; "" for none.
	Damage Probe
}

func (r *ScrubResult) repaired(what string) {
	r.Repaired++
	if r.Repaired == 1 {
		r.FirstRepair = what
	}
}

// scrub performs an OpScrub. It never writes to the log.
func (s *Store) scrub(res *Result) error {
	out, reader := &ScrubResult{}, s.puller.Reader
	lo, end, cuts := s.log.Bounds()
	from := max(int64(res.Op.Off), lo)
	stop := min(end, int64(res.Op.Dispatched), from-from%s.o.Segment+s.o.Segment)
	enough := min(stop, from+int64(res.Op.Max))
	res.Scrub, res.Offset = out, from
	if err := errors.Join(s.writable(), s.log.DropCache(from, enough)); err != nil {
		return err
	}
	var queueErr error
	units := consumequeue.UnitChecker{Puller: s.puller}
	next, err := reader.Walk(from, stop, commitlog.WindowBytes, func(f *Found, at int64) bool {
		res.Digest = res.Digest.add(&f.Record)
		switch bad := units.Check(f); {
		case bad == nil || bad.Queue == nil:
		case s.puller.RewriteUnit(bad.Queue, f.Record.QueueOffset, bad.Want):
			out.repaired(bad.Place())
		case queueErr == nil && commitlog.Unreadable(bad.Cause):
			queueErr, out.Damage = bad.Cause, Probe(fmt.Sprintf("%s/%d/%d", f.Record.Topic, f.Record.QueueID, f.Record.QueueOffset))
		}
		return at+int64(f.Size) < enough
	})
	if commitlog.Unreadable(err) {
		out.Damage, next = Probe(strconv.FormatInt(next, 10)), reader.SkipDamage(next, stop)
	}
	s.keys.Scrub(from, next, out.repaired)
	res.Offset = next
	return reader.Overtaken(cuts, errors.Join(err, queueErr))
}
