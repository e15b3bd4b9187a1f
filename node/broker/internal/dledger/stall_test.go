package dledger

import (
	"testing"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
)

func TestProgressRestartsTheStall(t *testing.T) {
	var s stall
	var now node.Time
	follower := &peer{}
	for _, step := range []struct {
		name          string
		commit, match index
		fetchOffset   ha.LogOffset
		want          time.Duration
	}{
		{"the stall begins", 1, 1, 500, 0},
		{"the fetch is repeated", 1, 1, 500, time.Second},
		{"the match index advances", 1, 2, 500, 0},
		{"the fetch offset advances", 1, 2, 600, 0},
		{"the commit index advances", 2, 2, 600, 0},
		{"the follower is wiped", 2, 2, 0, time.Second},
		{"it copies the log again", 2, 2, 100, 0},
	} {
		now = now.Add(time.Second)
		follower.match, follower.fetchOffset = step.match, step.fetchOffset
		if got := s.observe(now, step.commit, []*peer{{}, follower}); got != step.want {
			t.Errorf("%s: stalled for %v, want %v", step.name, got, step.want)
		}
	}
}
