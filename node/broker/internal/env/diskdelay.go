package env

import (
	"time"

	"lockstep/internal/metric"
	"lockstep/node"
)

// delayMemory is the least time for which a finished operation describes the disk.
const delayMemory = time.Second

// Of equally throttled disks, one may have finished a small write after a large one, and look far faster than the others.
// So after an operation of slowOperation, a disk's delay is at least slowTrace for slowTraceLasts. All three are
// modest, because a real hand-over or drop can wait meanwhile.
const (
	slowOperation  = time.Second
	slowTrace      = 500 * time.Millisecond
	slowTraceLasts = 3 * time.Second
)

// diskDelay times the operations of one owner, which finish in order.
type diskDelay struct {
	open     int
	since    node.Time // the oldest unfinished one got its turn
	took     time.Duration
	finished node.Time
	traced   node.Time // until then it has a slowTrace
}

func (d *diskDelay) begin(now node.Time) {
	d.open++
	if d.open == 1 {
		d.since = now
	}
}

func (d *diskDelay) end(now node.Time) {
	if d.open == 0 {
		return
	}
	d.open, d.took, d.finished, d.since = d.open-1, now.Sub(d.since), now, now
	if d.took >= slowOperation {
		d.traced = now.Add(slowTraceLasts)
	}
}

// at remembers a slow operation for twice its duration, so that equally slow disks look
// alike whenever they are compared.
func (d *diskDelay) at(now node.Time) (delay time.Duration) {
	if d.open > 0 {
		delay = now.Sub(d.since)
	}
	if now < d.finished.Add(max(delayMemory, 2*d.took)) {
		delay = max(delay, d.took)
	}
	return delay
}

// DelayOf is the longest that the newest operations of these owners took, or have taken so far.
func (en *Env) DelayOf(now node.Time, owners ...DiskOwner) (delay time.Duration) {
	for _, owner := range owners {
		delay = max(delay, en.delays[owner].at(now))
	}
	return delay
}

// DiskDelay is what other disks are compared with: DelayOf the small writes and syncs, or the log's slowTrace. A checkpoint
// follows the last append, so a disk that hangs shows it even if no further message arrives.
func (en *Env) DiskDelay(now node.Time) time.Duration {
	delay := en.DelayOf(now, OwnerWrite, OwnerSync, OwnerSave, OwnerCheckpoint)
	if now < max(en.delays[OwnerWrite].traced, en.delays[OwnerSync].traced) {
		return max(delay, slowTrace)
	}
	return delay
}

// SyncTimes counts the syncs of the commit log by how long they took.
func (en *Env) SyncTimes() metric.Histogram { return en.syncTimes }
