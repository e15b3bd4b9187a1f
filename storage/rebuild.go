package storage

import (
	"errors"
	"fmt"

	"lockstep/storage/vfs"
)

// Rebuilt is the outcome of Offline.Rebuild.
type Rebuilt struct {
	Records int64 `json:"records"`
	// QueueEntries counts the entries that were wrong or missing.
	QueueEntries   int64 `json:"queueEntries"`
	QueueFileBytes int64 `json:"queueFileBytes"`
	IndexFiles     int   `json:"indexFiles"`
}

// Rebuild makes the consume queues and the key index agree with the log. It can be
// interrupted and repeated. A damaged log is refused with ErrCorrupt, and nothing is changed.
func (o *Offline) Rebuild() (Rebuilt, error) {
	report, err := o.Verify()
	if err != nil {
		return Rebuilt{}, err
	}
	for _, f := range report.Findings {
		if f.Part == PartLog {
			return Rebuilt{}, &DamageError{File: f.File, Offset: f.Byte, Reason: f.Reason,
				Remedy: "the log cannot be rebuilt and nothing was changed: copy this segment from another replica"}
		}
	}
	queues, err := o.loadQueues()
	if err != nil {
		return Rebuilt{}, err
	}
	out := Rebuilt{Records: report.Records, QueueFileBytes: queues.fileBytes}
	out.QueueEntries, err = o.rebuildQueues(queues, int64(report.EndOffset))
	if err = errors.Join(err, queues.handles.close()); err != nil {
		return out, fmt.Errorf("rebuild the consume queues: %w", err)
	}
	if out.IndexFiles, err = o.rebuildIndex(int64(report.EndOffset)); err != nil {
		return out, fmt.Errorf("rebuild the key index: %w", err)
	}
	return out, nil
}

// rebuildQueues works in place: a queue whose records have all expired keeps its next offset.
func (o *Offline) rebuildQueues(queues *queueSet, end int64) (written int64, err error) {
	for _, q := range queues.snapshot() {
		if err := q.wholeFiles(); err != nil {
			return 0, err
		}
		q.max = (q.files[len(q.files)-1] + queues.fileBytes) / queueUnit
	}
	units, log := unitChecker{puller: &puller{queues: queues, reader: o.reader}}, o.reader.log
	_, walkErr := o.reader.walk(log.min, end, chunkBytes(log.size), func(f *Found, _ int64) bool {
		if bad := units.check(f); bad != nil {
			written++
			err = queues.restore(&f.Record, bad.want)
		}
		return err == nil
	})
	queues.dirty = true
	if err := errors.Join(err, walkErr, queues.sync()); err != nil {
		return written, err
	}
	if _, valid, err := readQueueList(o.fsys); valid || err != nil {
		return written, err
	}
	return written, removeDurably(o.fsys, nameQueues) // the next start writes it
}

// restore writes a record's unit, and fillers over the zeros in front of it.
func (s *queueSet) restore(r *Record, u unit) error {
	q, err := s.ensure(string(r.Topic), r.QueueID)
	if err != nil {
		return err
	}
	at := r.QueueOffset * queueUnit
	if err := q.write(at, u.append(nil)); err != nil {
		return err
	}
	from, filler := at, unit{size: fillerSize}
	for ; from%s.fileBytes > 0; from -= queueUnit {
		before, err := q.unitAt(from/queueUnit - 1)
		if err != nil {
			return err
		}
		if before != (unit{}) {
			filler.log = before.log // log offsets never descend
			break
		}
	}
	return q.fill(from, at, filler)
}

func (o *Offline) rebuildIndex(end int64) (files int, err error) {
	if err := errors.Join(vfs.MkdirAllSync(o.fsys, dirKeyIndex), removeTree(o.fsys, dirKeyIndex, 0)); err != nil {
		return 0, err
	}
	index := keyIndex{fsys: o.fsys, reader: o.reader, lacks: func(int64) bool { return false }}
	for at := o.reader.log.min; at < end && err == nil; {
		at, err = index.advance(end, maxRunBytes)
	}
	return len(index.ranges), err
}
