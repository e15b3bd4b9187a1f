package election

import (
	"testing"
	"time"

	"lockstep/node"
)

func TestScansPerSecond(t *testing.T) {
	for groups, want := range map[int]int{9: 10_000, 20: 500, 200: 50, 1000: 10} {
		var p scanPace
		scans := 0
		for now := node.Time(time.Second); now < node.Time(2*time.Second); now = now.Add(100 * time.Microsecond) {
			allowed := p.allows(now, groups)
			if allowed {
				scans++
			}
			if p.allows(now, groups) != allowed || (p.deferred > now) == allowed {
				t.Fatalf("%d groups at %d: allowed %v, then %+v", groups, now, allowed, p)
			}
		}
		if scans != want {
			t.Errorf("%d groups: %d scans, want %d", groups, scans, want)
		}
	}
}
