package controller

import (
	"testing"
	"time"

	"lockstep/internal/ha"
)

func TestLeadershipFollowsTheBrokers(t *testing.T) {
	for _, x := range []struct {
		name      string
		cut       int // brokers that lose the leader
		down      bool
		transfers uint64
	}{
		{"no broker reaches the leader", 3, false, 1},
		{"one broker reaches it", 2, false, 1},
		{"one broker does not", 1, false, 1},
		{"all brokers stop and return", 0, true, 0},
	} {
		t.Run(x.name, func(t *testing.T) {
			b := newBench(t, 3, nil).startAll()
			brokers := b.group()
			b.run(15 * time.Second)
			old := b.needLeader()
			term := old.c.raft.CurrentTerm()
			for _, br := range brokers[:x.cut] {
				br.unseen[old.name] = true
			}
			if x.down {
				for _, br := range brokers {
					br.crash()
				}
				b.run(time.Minute)
				for _, br := range brokers {
					br.boot(ha.ClaimHolds)
				}
			}
			b.run(time.Minute)
			if got := b.needLeader().c.raft.CurrentTerm() - term; got != x.transfers {
				t.Errorf("%d changes of leader, want %d", got, x.transfers)
			}
			if b.master().lease <= b.now {
				t.Error("the master has no lease")
			}
		})
	}
}
