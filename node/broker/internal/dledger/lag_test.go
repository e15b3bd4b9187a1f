package dledger

import (
	"testing"
	"time"

	"lockstep/node"
)

func TestOnlyALastingLagIsACatchUp(t *testing.T) {
	var l lag
	for _, step := range []struct {
		name                  string
		at                    time.Duration
		matched, commit, goal index
	}{
		{"it starts behind", 0, 5, 20, 20},
		{"the leader goes on", time.Second, 15, 22, 22},
		{"it has caught up", 2 * time.Second, 22, 22, 0},
		{"the group was idle", time.Hour, 23, 23, 0},
		{"another follower is faster", time.Hour + time.Second, 24, 30, 0},
		{"it was cut off", 2 * time.Hour, 30, 90, 90},
	} {
		l.note(step.matched, step.commit, node.Time(step.at), 3*time.Second)
		if l.goal != step.goal {
			t.Errorf("%s: the goal is %d, want %d", step.name, l.goal, step.goal)
		}
	}
}
