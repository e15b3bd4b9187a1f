package commitlog

import (
	"cmp"
	"slices"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/storage"
)

// arrival is the moment at which the first record of a segment entered this log.
type arrival struct {
	offset       ha.LogOffset
	at           node.Time
	storedMillis int64
	// live says that the record was new then: this broker wrote it, or had caught up with its master.
	live bool
}

// Arrivals measures the age of segments by the monotonic clock, which no operator or time server steps.
type Arrivals struct {
	list []arrival // ascending
	// opened is when the segments of the recovered log were first seen, or 0.
	opened node.Time
	// starts has the store times of segments' first records, ascending by offset. They are read only when a ruling needs them.
	starts []storage.SegmentDate
}

func (cl *Log) noteArrival(offset ha.LogOffset, storedMillis int64) {
	if offset > 0 && int64(offset)%cl.o.MappedFileSizeCommitLog == 0 {
		if offset == cl.marks.min {
			cl.retention.first, cl.retention.firstRead = storage.SegmentDate{Offset: offset, Millis: storedMillis}, true
		}
		live := cl.role.Master() || cl.Expiry.CaughtUp()
		cl.Arrivals.list = append(cl.Arrivals.list, arrival{offset, cl.env.Now.Mono, storedMillis, live})
	}
}

// keep forgets the records outside [first, end).
func (as *Arrivals) keep(first, end ha.LogOffset) {
	as.list = slices.DeleteFunc(as.list, func(a arrival) bool { return a.offset < first || a.offset >= end })
	as.starts = slices.DeleteFunc(as.starts, func(d storage.SegmentDate) bool { return d.Offset < first || d.Offset >= end })
}

// Held is how long this process has had the record that begins a segment. The log must hold that record.
func (as *Arrivals) Held(offset ha.LogOffset, now node.Time) time.Duration {
	since := cmp.Or(as.opened, now)
	for _, a := range as.list {
		if a.offset > offset {
			break
		}
		since = a.at
	}
	return now.Sub(since)
}

// AtMost bounds the age of the record that begins a segment, by the last record that this process saw
// being written at or in front of it. It is 0 if there is none.
func (as *Arrivals) AtMost(offset ha.LogOffset, now node.Time) (age time.Duration) {
	for _, a := range as.list {
		if a.offset > offset {
			break
		}
		if a.live {
			age = max(now.Sub(a.at), 1)
		}
	}
	return age
}

// Misdated adds to a list the segments that are younger than their store times say, by the clock as it is now.
// A record that arrived in a catch-up is no older than the last new one in front of it.
func (as *Arrivals) Misdated(list storage.SegmentDates, now node.Now, tolerance time.Duration) storage.SegmentDates {
	var earliestMillis int64
	for _, a := range as.list {
		if a.live {
			earliestMillis = now.Wall - now.Mono.Sub(a.at).Milliseconds()
		}
		if earliestMillis-a.storedMillis > tolerance.Milliseconds() {
			list = list.With(storage.SegmentDate{Offset: a.offset, Millis: earliestMillis})
		}
	}
	return list
}
