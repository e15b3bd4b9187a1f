package env

import (
	"testing"
	"time"

	"lockstep/node"
)

func TestASmallWriteDoesNotHideASlowOne(t *testing.T) {
	const ms, small = time.Millisecond, 80 * time.Millisecond
	for name, c := range map[string]struct {
		before []time.Duration // writes before the small one
		idle   time.Duration   // after it
		want   time.Duration
	}{
		"a throttled disk":     {[]time.Duration{1600 * ms}, 0, slowTrace},
		"a shorter second one": {[]time.Duration{3000 * ms, 2990 * ms}, 0, slowTrace},
		"a hiccup":             {[]time.Duration{900 * ms}, 0, small},
		"a long hang":          {[]time.Duration{time.Minute}, 0, slowTrace},
		"soon after it":        {[]time.Duration{time.Minute}, slowTraceLasts, 0},
	} {
		var en Env
		now := node.Time(1)
		for _, took := range append(c.before, small) {
			en.delays[OwnerWrite].begin(now)
			now = now.Add(took)
			en.delays[OwnerWrite].end(now)
		}
		if got := en.DelayOf(now, OwnerWrite); got != small {
			t.Errorf("%s: the disk accuses itself with %v", name, got)
		}
		if got := en.DiskDelay(now.Add(c.idle)); got != c.want {
			t.Errorf("%s: others are compared with %v, want %v", name, got, c.want)
		}
	}
}
