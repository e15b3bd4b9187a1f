package liveness

import (
	"math"
	"testing"
	"time"
)

// TestHeartbeatTimeouts: a time-out is bounded before it is multiplied.
func TestHeartbeatTimeouts(t *testing.T) {
	for _, c := range []struct {
		millis int64
		want   time.Duration
	}{{0, 0}, {-1, 0}, {math.MinInt64, 0}, {5000, 5 * time.Second}, {math.MaxInt64, maxHeartbeatTimeout}, {math.MaxInt64 / 1_000_000, maxHeartbeatTimeout}, {1 << 45, maxHeartbeatTimeout}} {
		if got := Millis(c.millis); got != c.want {
			t.Errorf("%d ms: %v, want %v", c.millis, got, c.want)
		}
	}
}
