package harness

import (
	"testing"
	"time"

	"lockstep/internal/event"
)

func TestOnlyARecentChangeOfTheLeaderPutsOffTheLastFailover(t *testing.T) {
	for _, c := range []struct {
		why  string
		node string
		at   time.Duration
		want bool
	}{
		{"a new leader", "c1", 9 * time.Second, true},
		{"one that has heard every broker", "c1", 8 * time.Second, false},
		{"a broker that finds the leader", "a1", 9 * time.Second, false},
	} {
		events := []event.Event{{Kind: event.LeaderChanged, Node: c.node, At: int64(c.at)}}
		if got := hasNewLeader(events, int64(10*time.Second), 4*time.Second); got != c.want {
			t.Errorf("%s: %t, want %t", c.why, got, c.want)
		}
	}
}
