package storage

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strconv"

	"lockstep/storage/vfs"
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
	if r.Repaired++; r.Repaired == 1 {
		r.FirstRepair = what
	}
}

// scrub performs an OpScrub. It never writes to the log.
func (s *Store) scrub(res *Result) error {
	out, reader := &ScrubResult{}, s.puller.reader
	lo, end, cuts := s.log.bounds()
	from := max(int64(res.Op.Off), lo)
	stop := min(end, int64(res.Op.Dispatched), from-from%s.o.Segment+s.o.Segment)
	enough := min(stop, from+int64(res.Op.Max))
	res.Scrub, res.Offset = out, from
	if err := errors.Join(s.writable(), s.log.dropCache(from, enough)); err != nil {
		return err
	}
	var queueErr error
	units := unitChecker{puller: s.puller}
	next, err := reader.walk(from, stop, windowBytes, func(f *Found, at int64) bool {
		switch bad := units.check(f); {
		case bad == nil || bad.queue == nil:
		case s.puller.rewriteUnit(bad.queue, f.Record.QueueOffset, bad.want):
			out.repaired(bad.place())
		case queueErr == nil && unreadable(bad.cause):
			queueErr, out.Damage = bad.cause, Probe(fmt.Sprintf("%s/%d/%d", f.Record.Topic, f.Record.QueueID, f.Record.QueueOffset))
		}
		return at+int64(f.Size) < enough
	})
	if unreadable(err) {
		out.Damage, next = Probe(strconv.FormatInt(next, 10)), reader.skipDamage(next, stop)
	}
	s.keys.scrub(from, next, out)
	res.Offset = next
	return reader.overtaken(cuts, errors.Join(err, queueErr))
}

// dropCache makes the next read of [from, to), which lies in one segment, reach the device.
func (l *commitLog) dropCache(from, to int64) error {
	seg, _ := l.acquire(from) // the read reports a segment that cannot be opened
	if seg == nil {
		return nil
	}
	start := (from - seg.base) / vfs.PageSize * vfs.PageSize // only whole pages are dropped
	return errors.Join(seg.file.DropCache(start, to-seg.base-start+vfs.PageSize), l.release(seg))
}

// scrub drops the damaged runs that begin in [from, to).
func (x *keyIndex) scrub(from, to int64, out *ScrubResult) {
	x.mu.Lock()
	defer x.mu.Unlock()
	first, _ := x.find(from)
	end, _ := x.find(to)
	for i := end - 1; i >= first; i-- {
		run := x.ranges[i]
		if run.skipped {
			continue
		}
		err := run.withFile(x.fsys, func(f io.ReaderAt) error {
			if cached, ok := f.(vfs.File); ok {
				_ = cached.DropCache(0, run.entryPosition(run.keys)) // best effort
			}
			return run.verify(f)
		})
		if errors.Is(err, ErrCorrupt) || errors.Is(err, fs.ErrNotExist) {
			x.drop(run.from)
			out.repaired(run.fileName())
		}
	}
}
