package suspicion

import (
	"testing"
	"time"

	"lockstep/node"
)

const limit = 1500 * time.Millisecond

func TestTrendNeedsDistanceAndTime(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		name      string
		own, peer time.Duration
		slowAfter time.Duration // 0: never
	}{
		{"a slow link", 400 * ms, 3 * ms, 3 * limit},
		{"50 ms further away", 53 * ms, 3 * ms, 0},
		{"equally slow", 9000 * ms, 5000 * ms, 0},
	} {
		var trend Trend
		var got time.Duration
		for at := time.Duration(0); at < time.Minute && got == 0; at += 250 * ms {
			if trend.Add(node.Time(at), c.own, c.peer, limit) {
				got = at
			}
		}
		if got != c.slowAfter {
			t.Errorf("%s: slow after %v, want %v", c.name, got, c.slowAfter)
		}
	}
}

func TestBackoffDoublesAndFades(t *testing.T) {
	var b Backoff
	for _, want := range []time.Duration{limit, 2 * limit, 4 * limit, 10 * time.Second} {
		if got := b.Scale(0, limit, 10*time.Second); got != want {
			t.Errorf("%v, want %v", got, want)
		}
		b.Strike(0)
	}
	if got := b.Scale(node.Time(3*Memory), limit, time.Hour); got != 2*limit {
		t.Errorf("three of four strikes have faded: %v", got)
	}
	if got := b.Scale(0, limit, 0); got != limit {
		t.Errorf("without room to grow: %v", got)
	}
}
