package authority

import (
	"testing"
	"time"

	"lockstep/node"
	"lockstep/storage"
)

func TestOnlyLastingLatenessProlongsRequests(t *testing.T) {
	type beat struct{ sent, answered time.Duration }
	const s = time.Second
	for name, c := range map[string]struct {
		beats []beat
		want  time.Duration
	}{
		"slow, but in time":  {[]beat{{0, 2 * s}, {3 * s, 5 * s}, {6 * s, 8 * s}}, 3 * s},
		"one stall":          {[]beat{{0, 20 * s}, {1 * s, 20 * s}, {15 * s, 20 * s}}, 3 * s},
		"two stalls":         {[]beat{{0, 5 * s}, {5 * s, 5 * s}, {6 * s, 12 * s}}, 3 * s},
		"always late":        {[]beat{{0, 3 * s}, {1 * s, 4 * s}, {3 * s, 6 * s}}, 6 * s},
		"late, then in time": {[]beat{{0, 3 * s}, {3 * s, 6 * s}, {6 * s, 7 * s}}, 3 * s},
	} {
		ln := newLink(storage.Identity{Broker: 1, Store: "aa", Boot: 1})
		start := node.Time(time.Second)
		for _, b := range c.beats {
			ln.reg.lead.late.note(start.Add(b.sent), start.Add(b.answered), ln.o.ControllerRequestTimeout)
		}
		if got := ln.RequestTimeout(); got != c.want || (len(ln.Troubles()) > 0) != (c.want > 3*s) {
			t.Errorf("%s: time-out %v, troubles %v", name, got, ln.Troubles())
		}
	}
}
