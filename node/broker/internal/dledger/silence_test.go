package dledger_test

import (
	"slices"
	"testing"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

// n2 is down, so n0 commits nothing until n1 has fetched one large entry.
func TestLeaderFallsSilentOnlyIfDamagedAndStalled(t *testing.T) {
	for name, c := range map[string]struct {
		gap            ha.LogOffset
		bytesPerSecond int64
		silent         bool
	}{
		"whole log, stuck follower": {0, 1, false},
		"gap, stuck follower":       {8 << 20, 1, true},
		"gap, slow follower":        {8 << 20, 64 << 10, false},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGroup(t, 1).start(0, 1, 2)
			g.crash(1)
			g.send("orders", wire.CodeSuccess, slices.Repeat([][]byte{make([]byte, 500<<10)}, 12)...)
			g.crash(0)
			g.crash(2)
			g.members[0].gap = c.gap
			g.members[1].options.MaxHATransferByteInSecond = c.bytesPerSecond
			g.start(0, 1)

			leaderless := func(c node.Condition) bool { return c.Detail == "no leader is known" }
			silent := false
			for range 30 {
				g.run(time.Second)
				silent = silent || slices.ContainsFunc(g.members[1].broker.Conditions(), leaderless)
			}
			if g.leader() >= 0 {
				t.Fatal("the follower has caught up too early")
			}
			if silent != c.silent {
				t.Errorf("the follower lost its leader: %v, want %v", silent, c.silent)
			}
		})
	}
}
