package expiry

import (
	"cmp"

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
