package bench

import (
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"lockstep/storage"
	"lockstep/storage/vfs"
)

// ManyQueuesName is the row of ManyQueues.
const ManyQueuesName = "recovery-queues"

const (
	queuesPerTopic = 80
	manyQueuesAim  = 2.0 // seconds
)

// ManyQueues writes to each of so many queues and stops cleanly. It then spreads so many more
// bytes over all of them, ends without a clean stop, and measures how long the next start takes.
func ManyQueues(dir string, count int, bytes int64) (Row, error) {
	o := storage.Options{Cluster: "bench", Group: "bench", RequirePropCRC: true, Entropy: rand.Reader}
	keys := make([]queueKey, count)
	for i := range keys {
		keys[i] = queueKey{fmt.Sprintf("%s%05d", topic, i/queuesPerTopic), int32(i % queuesPerTopic)}
	}
	f, err := newFiller(keys)
	if err == nil {
		err = f.fill(dir, o, int64(count*f.records[0].Size()), true)
	}
	if err == nil {
		err = f.fill(dir, o, f.end+bytes, false)
	}
	if err != nil {
		return Row{}, fmt.Errorf("write to %d queues: %w", count, err)
	}
	row := Row{Name: ManyQueuesName, What: fmt.Sprintf("start with %d queues and %d MiB of new log after an unclean stop", count, bytes>>20), Aim: manyQueuesAim}
	rec, err := timeStart(dir, o, f.end, &row)
	if err == nil && len(rec.Queues) != count {
		err = fmt.Errorf("recovered %d of %d queues", len(rec.Queues), count)
	}
	return row, err
}

// timeStart completes a row with the time that it takes to open a crashed store whose log ends at end.
func timeStart(dir string, o storage.Options, end int64, row *Row) (storage.Recovered, error) {
	machine, err := ReadMachine()
	if err != nil {
		return storage.Recovered{}, err
	}
	began := time.Now()
	s, rec, err := storage.Open(vfs.OS(dir), o)
	took := time.Since(began)
	if err != nil {
		return rec, err
	}
	now, err := ReadMachine()
	if err := errors.Join(err, s.Close()); err != nil {
		return rec, err
	}
	row.Timing = true
	row.Unit, row.Measured, row.Less, row.Busy = "s", took.Seconds(), true, now.Busy(machine)
	if rec.Clean || rec.Suspect != "" || int64(rec.End) < end {
		return rec, fmt.Errorf("recovered clean %v, suspect %q, %d of %d bytes", rec.Clean, rec.Suspect, rec.End, end)
	}
	return rec, nil
}
