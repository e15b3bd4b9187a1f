package authority

import (
	"math"
	"testing"
)

func TestWirePriorityKeepsOrderAndSkipsZero(t *testing.T) {
	last := wirePriority(math.MinInt32)
	for _, configured := range []int32{-2, -1, 0, 1, math.MaxInt32} {
		got := wirePriority(configured)
		if got == 0 || got <= last {
			t.Errorf("priority %d is sent as %d, after %d", configured, got, last)
		}
		last = got
	}
}
