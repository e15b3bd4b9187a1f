package dledger_test

import (
	"strings"
	"testing"
	"time"

	"lockstep/node/wire"
)

// n2 returns after the retention, and hears of entries that only n0 holds.
func TestMemberThatCopiesTheLogAnewOutlastsItsLeader(t *testing.T) {
	for name, restarts := range map[string]bool{"it runs on": false, "it restarts": true} {
		t.Run(name, func(t *testing.T) {
			g := expiringGroup(t, time.Second)
			g.send("orders", wire.CodeSuccess, body)
			g.crash(2)
			g.fillSegments()
			g.run(2 * reservedTime)
			g.fillSegments()
			g.members[1].stalled = true // it answers heartbeats, and stores nothing
			g.send("orders", wire.CodeSystemError, body)

			copier := g.members[2]
			copier.options.MaxHATransferByteInSecond = 1
			if g.start(2); copier.broker.Status().Min == 0 {
				t.Fatal("n2 has not discarded its log")
			}
			g.crash(0)
			g.crash(1)
			g.members[1].stalled = false
			if restarts {
				g.crash(2)
				copier.options.MaxHATransferByteInSecond = 0
				g.boot(2)
			}
			g.boot(1)
			leads := func() bool { return strings.HasPrefix(g.members[1].broker.Status().Role, "master") }
			if g.run(25 * time.Second); leads() {
				t.Fatal("n1 leads at once, although n2 may have been rolled back")
			}
			if g.run(15 * time.Second); !leads() {
				t.Errorf("n1 is %+v, want the leader", g.members[1].broker.Status())
			}
		})
	}
}
