package commitlog

import (
	"fmt"

	"lockstep/internal/ha"
)

// expiredBytes counts the log that retention has deleted, and the part of it that the scrub never read.
// scrubbed is all that the scrub has read meanwhile.
type expiredBytes struct{ all, unread, scrubbed ha.LogOffset }

// coverage tells whether the scrub reads the log before retention deletes it.
type coverage struct {
	reached ha.LogOffset // the highest offset to which any pass has read
	// current counts since the end of the last pass, and previous from the end of the one before to then.
	previous, current expiredBytes
}

// expired notes the deletion of [from, to), and reports whether any of it was never read.
func (c *coverage) expired(from, to ha.LogOffset) (unread bool) {
	missed := max(to-max(from, c.reached), 0)
	c.current.all += to - from
	c.current.unread += missed
	return missed > 0
}

func (c *coverage) passEnded() { c.previous, c.current = c.current, expiredBytes{} }

// Warnings says so if the scrub does not keep up with the writes.
func (s *Scrubber) Warnings() []string {
	c := &s.coverage
	all, unread := c.previous.all+c.current.all, c.previous.unread+c.current.unread
	// A replica that was stopped or rebuilt misses some segments, although its rate is high enough.
	shortfall := all - c.previous.scrubbed - c.current.scrubbed
	keepsUp := min(unread, shortfall) <= ha.LogOffset(s.log.o.MappedFileSizeCommitLog)
	if keepsUp || s.log.o.ScrubBytesPerSecond == 0 {
		return nil
	}
	return []string{fmt.Sprintf("the scrub cannot keep up: it has read %d%% of the log that expired lately, so damage may go unnoticed. "+
		"Raise scrubBytesPerSecond above the rate of writes, and keep scrubIntervalMillis well below fileReservedTime", 100*(all-unread)/all)}
}
