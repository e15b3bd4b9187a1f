package dledger

import (
	"testing"
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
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

func TestWhatEndsACatchUp(t *testing.T) {
	for name, c := range map[string]struct {
		follower            follower
		fetched, catchingUp bool
	}{
		"it has all that the leader named":     {follower{matched: 3, fetch: fetch{heard: true, target: 3, stated: 3}}, true, false},
		"no heartbeat yet":                     {follower{matched: 3}, false, false},
		"only entries of an earlier term":      {follower{matched: 2, fetch: fetch{heard: true}}, false, false},
		"the leader's hello named more":        {follower{matched: 3, fetch: fetch{heard: true, stated: 4}}, false, false},
		"a heartbeat named more":               {follower{matched: 3, fetch: fetch{heard: true, target: 4}}, false, true},
		"an append named more":                 {follower{matched: 3, fetch: fetch{heard: true}, lag: lag{goal: 4}}, false, true},
		"an append before the first heartbeat": {follower{matched: 3, lag: lag{goal: 4}}, false, true},
	} {
		m := &Member{follower: c.follower}
		m.log, m.follower.replica = new(commitlog.Log), &m.replica
		m.window.reset(entry{Index: 2, Term: 1}, entry{Index: 3, Term: 2})
		m.window.vote.Term = 2
		if fetched, catchingUp := m.follower.fetched(), m.CatchingUp(); fetched != c.fetched || catchingUp != c.catchingUp {
			t.Errorf("%s: fetched %t and catching up %t, want %t and %t", name, fetched, catchingUp, c.fetched, c.catchingUp)
		}
	}
}
