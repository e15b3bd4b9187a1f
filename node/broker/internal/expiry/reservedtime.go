package expiry

import (
	"cmp"
	"time"

	"lockstep/internal/ha"
	"lockstep/node/broker/internal/config"
)

// reservedTime follows fileReservedTime through the log. A longer value counts at once. A shorter one
// counts only once it is confirmed, because a truncation cannot bring back what it has deleted.
type reservedTime struct {
	// file is the value in the configuration file, and override the one that counts in its place, or 0.
	file, override time.Duration

	// latest is the override at the log's end, as parsed from text. Its record lies in front of writtenBy.
	latest    time.Duration
	text      config.Overrides
	writtenBy ha.LogOffset
}

func (t *reservedTime) value() time.Duration { return cmp.Or(t.override, t.file) }

// follow takes the overrides at the log's end, and reports whether another value counts now.
func (t *reservedTime) follow(text config.Overrides, end, confirm ha.LogOffset) (changed bool) {
	if text != t.text || t.writtenBy == 0 {
		t.text, t.latest, t.writtenBy = text, text.ReservedTime(), max(end, 1)
	}
	unconfirmed := confirm < min(t.writtenBy, end)
	shorter := cmp.Or(t.latest, t.file) < t.value()
	if t.latest == t.override || (shorter && unconfirmed) {
		return false
	}
	t.override = t.latest
	return true
}
