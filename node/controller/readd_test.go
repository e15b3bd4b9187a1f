package controller

import (
	"slices"
	"testing"
	"time"

	"lockstep/internal/event"
)

// A controller that was down while another was re-added votes for that member and follows
// it, whether it catches up from the log or from a snapshot.
func TestMissedReadd(t *testing.T) {
	for _, c := range []struct{ readds, keep int }{{1, 1000}, {1, 0}, {2, 1000}} {
		b := newBench(t, 5, func(o *Options) { o.KeepEntries = c.keep }).startAll()
		b.needLeader()
		b.run(2 * time.Second)
		absent, readded := b.nodes["n4"], b.nodes["n1"]
		absent.crash()
		for range c.readds {
			readded.crash()
			readded.wipe()
			readded.o.Rejoin = true
			readded.start()
			b.until("n1 votes again", 30*time.Second, func() bool { return slices.Contains(readded.c.raft.Conf.GetVoters(), readded.c.mesh.Local.RaftID) })
			b.run(time.Second)
		}
		// Only n1 can win now, and it needs the vote of n4.
		for _, name := range []string{"n0", "n1", "n2", "n3"} {
			b.nodes[name].crash()
		}
		b.cut["n2>n4"], b.cut["n4>n2"] = true, true
		for _, name := range []string{"n1", "n2", "n4"} {
			b.nodes[name].start()
		}
		rejected := b.count(event.FrameRejected, "")
		b.until("n4 follows n1", 30*time.Second, func() bool {
			return b.leader() == readded && absent.c.Leader() == "n1" && absent.c.Applied() == readded.c.Applied()
		})
		if b.count(event.FrameRejected, "") != rejected {
			t.Errorf("%+v: messages for the replaced member reached its successor:\n%s", c, b.tail(20))
		}
	}
}
