package host

import (
	"testing"
	"time"

	"lockstep/node"
)

func TestBothClocksAreReadAtOneInstant(t *testing.T) {
	for pausedAt := range 6 {
		var elapsed time.Duration
		reads := 0
		read := func() time.Duration {
			if reads == pausedAt {
				elapsed += 12 * time.Millisecond
			}
			reads++
			return elapsed
		}
		now := readTogether(func() node.Time { return node.Time(read()) }, func() time.Time { return time.Unix(0, int64(read())) })
		if time.Duration(now.Mono).Milliseconds() != now.Wall {
			t.Errorf("a pause before reading %d gives %+v", pausedAt, now)
		}
	}
}
