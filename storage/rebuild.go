package storage

import (
	"errors"
	"fmt"

	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/keyindex"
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
	out := Rebuilt{Records: report.Records, QueueFileBytes: queues.FileSize()}
	out.QueueEntries, err = (&consumequeue.Puller{Queues: queues, Reader: o.reader}).Rebuild(int64(report.EndOffset))
	if err = errors.Join(err, queues.Close()); err != nil {
		return out, fmt.Errorf("rebuild the consume queues: %w", err)
	}
	if out.IndexFiles, err = keyindex.Rebuild(o.fsys, o.reader, int64(report.EndOffset)); err != nil {
		return out, fmt.Errorf("rebuild the key index: %w", err)
	}
	return out, nil
}
