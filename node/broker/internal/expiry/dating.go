package expiry

import (
	"cmp"
	"slices"
	"time"

	"lockstep/storage"
)

// Dating picks the store time by which a segment is judged, from records behind it. A master's clock may
// have been wrong for any of them.
type Dating struct {
	// FirstMillis is the store time of the segment's own first record, or 0.
	FirstMillis int64
	// Stored is the best choice so far, or zero.
	Stored storage.SegmentDate
}

// Offer takes the store time of a later record, and reports whether the search can end.
func (d *Dating) Offer(stored storage.SegmentDate, nowMillis int64) (done bool) {
	tolerance := ClockTolerance.Milliseconds()
	future := func(millis int64) bool { return millis > nowMillis+tolerance }
	switch {
	case stored.Millis < d.FirstMillis-tolerance && !future(d.FirstMillis):
		return false
	case future(stored.Millis): // it is kept, because this broker's clock may be the wrong one
		d.Stored = cmp.Or(d.Stored, stored)
		return false
	}
	d.Stored = stored
	return true
}

// longestPause is the longest of the intervals into which some store times divide the time between two instants.
// It leaves out a store time that is out of order, which a wrong clock gave. That only makes the result longer.
func longestPause(fromMillis int64, between []storage.SegmentDate, toMillis int64) time.Duration {
	longest, next := int64(0), toMillis
	for _, d := range slices.Backward(between) {
		if fromMillis <= d.Millis && d.Millis <= next {
			longest, next = max(longest, next-d.Millis), d.Millis
		}
	}
	return max(milliseconds(longest), Opinion{ClockMillis: next}.since(fromMillis))
}
