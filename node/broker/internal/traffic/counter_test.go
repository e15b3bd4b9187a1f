package traffic

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"lockstep/node"
)

func TestSumCountsWhatItsWindowCovers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var c Counter
		var now node.Time
		var added []node.Time
		for _, pause := range rapid.SliceOf(rapid.IntRange(0, 200_000)).Draw(t, "pauses") {
			if now = now.Add(time.Duration(pause) * time.Second); rapid.Bool().Draw(t, "add") {
				c.Add(now, 3, 700)
				added = append(added, now)
				continue
			}
			for w := range Day + 1 {
				got, covered := c.Sum(now, w)
				var want Count
				for _, at := range added {
					if now.Sub(at) <= covered {
						want.add(Count{3, 700, 1})
					}
				}
				if got != want {
					t.Fatalf("window %d: %v, want %v", w, got, want)
				}
			}
		}
	})
}
