package controller

import (
	"testing"
	"time"
)

// TestIdleTicks: while a leader is heard nobody wakes for ticks that only count; once it
// is gone, or a controller stood still, everything happens at the tick it always did.
func TestIdleTicks(t *testing.T) {
	b := newBench(t, 3, nil).startAll()
	lead := b.needLeader()
	b.run(3 * time.Second)
	var follower *life
	for _, n := range b.names {
		if l := b.nodes[n]; l != lead {
			follower = l
		}
	}
	tick := follower.o.Tick
	for range 2000 {
		b.run(grain)
		if d := follower.c.Deadline(); d <= b.now.Add(tick) {
			t.Fatalf("a follower that hears its leader is due in %v", d.Sub(b.now))
		}
	}

	o := follower.o
	lead.crash()
	from := b.now
	b.until("another leader", 10*time.Second, func() bool { return b.leader() != nil && b.leader() != lead })
	if took := b.now.Sub(from); took < time.Duration(o.ElectionTicks-o.HeartbeatTicks-1)*tick || took > o.ElectionTimeout()+tick {
		t.Errorf("the election took %v, at most %v are said", took, o.ElectionTimeout())
	}
}
