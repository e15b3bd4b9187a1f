package broker

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// Percent is a disk watermark, 1 to 100. 0 switches it off.
type Percent int

// UnmarshalText reads "85", or "0.85" as RocketMQ's system properties spell it.
func (p *Percent) UnmarshalText(text []byte) error {
	digits := string(text)
	if fraction, ok := strings.CutPrefix(digits, "0."); ok && strings.Trim(fraction, "0123456789") == "" {
		digits = (fraction + "00")[:2]
	}
	v, err := strconv.Atoi(digits)
	if err != nil || v < 0 || v > 100 {
		return errors.New("write a percentage from 1 to 100, or 0 for none")
	}
	*p = Percent(v)
	return nil
}

// usageInterval is the time between two measurements of the disk.
const usageInterval = time.Second

// diskSpace is the measured use of the store's disk.
type diskSpace struct {
	usage    vfs.Usage // zero until measured
	current  bool      // no segment was created or deleted since the measurement
	refusing bool      // above diskSpaceWarningLevelRatio
	op       uint64    // outstanding OpUsage
	next     node.Time
}

// above reports whether the watermark is set and exceeded.
func (d *diskSpace) above(p Percent) bool {
	return p > 0 && d.usage.Total-d.usage.Free > d.usage.Total/100*int64(p)+d.usage.Total%100
}

// lacks reports whether less than so many bytes are known to be free.
func (d *diskSpace) lacks(bytes int64) bool { return d.usage.Total > 0 && d.usage.Free < bytes }

// invalidate asks for a new measurement, and discards one that is under way.
func (d *diskSpace) invalidate() { d.current, d.op, d.next = false, 0, 0 }

// measured records a measurement. Sends resume one point below the warning level, so
// that a disk right at it does not flap.
func (d *diskSpace) measured(u vfs.Usage, warning Percent) {
	d.usage, d.current = u, true
	d.refusing = d.above(warning) || d.refusing && d.above(warning-1)
}

// measureDisk starts a measurement.
func (b *Broker) measureDisk() {
	b.space.next = b.now.Mono.Add(usageInterval)
	if b.space.op == 0 && !b.sealed() {
		b.space.op = b.disk(&storage.Op{Lane: storage.LaneRead, Kind: storage.OpUsage}, ownerUsage)
	}
}

// usageDone applies the watermarks. After an error the last measurement stays in force.
func (b *Broker) usageDone(r *storage.Result) {
	d := &b.space
	if r.Op.ID != d.op {
		return
	}
	d.op = 0
	if r.Err != nil {
		return
	}
	was := b.outOfSpace()
	d.measured(r.Usage, b.o.DiskSpaceWarningLevelRatio)
	switch is := b.outOfSpace(); {
	case is && !was:
		b.emit(event.Event{Kind: event.DiskFull, Text: b.watermarkDetail()})
	case was && !is:
		b.emit(event.Event{Kind: event.DiskRoom})
	}
	if b.cleansForcibly() {
		b.retention.next = b.now.Mono
	}
}

func (b *Broker) watermarkDetail() string {
	return fmt.Sprintf("the used share of the disk is %.3f and diskSpaceWarningLevelRatio is %d%%: free space, shorten fileReservedTime or raise the ratio",
		b.space.usage.Ratio(), b.o.DiskSpaceWarningLevelRatio)
}

// outOfSpace reports whether a write found no room or the warning level is exceeded.
func (b *Broker) outOfSpace() bool { return b.log.full || b.space.refusing }

// cleansForcibly reports whether the oldest segment is deleted before it expires.
func (b *Broker) cleansForcibly() bool {
	d := &b.space
	return b.o.CleanFileForciblyEnable && d.current &&
		(d.above(b.o.DiskSpaceCleanForciblyRatio) || d.refusing || b.log.full && d.lacks(b.o.MappedFileSizeCommitLog))
}

// tooFullToFollow reports whether this slave stays disconnected, which takes it out of
// the SyncStateSet. While its log has room it stays if the group cannot write without it.
func (b *Broker) tooFullToFollow() bool {
	l := &b.log
	switch {
	case l.starved.has(ownerWrite), l.cramped() && l.end > l.ready:
		return true
	case l.cramped(), l.starved.has(ownerQueues), b.space.refusing:
		return len(b.view.set.Without(b.id.Broker)) >= max(b.floor(), b.policy.Count)
	}
	return false
}
