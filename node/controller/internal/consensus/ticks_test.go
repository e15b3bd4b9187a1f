package consensus

import (
	"testing"
	"time"

	"lockstep/node"
	"lockstep/node/controller/internal/config"
)

// TestTicksOfLeader: a leader that sleeps over idle ticks speaks, and asks itself for its
// quorum, at the same ticks as one that wakes for each.
func TestTicksOfLeader(t *testing.T) {
	c := &Raft{o: new(config.DefaultOptions()), lead: &leadership{}}
	c.NextTick = node.Time(c.o.Tick)
	var woken []int
	for c.lead.ticks < 30 {
		now := c.NextTick.Add(time.Duration(c.IdleTicks()) * c.o.Tick)
		c.Tick(now)
		if at := int(now / node.Time(c.o.Tick)); at != c.lead.ticks {
			t.Fatalf("%d ticks counted at tick %d", c.lead.ticks, at)
		}
		woken = append(woken, c.lead.ticks)
	}
	want := []int{3, 6, 9, 10, 12, 15, 18, 20, 21, 24, 27, 30}
	if len(woken) != len(want) {
		t.Fatalf("woken at %v, want %v", woken, want)
	}
	for i := range want {
		if woken[i] != want[i] {
			t.Fatalf("woken at %v, want %v", woken, want)
		}
	}
}

// A pause is no silence: whatever its length, it counts for less than an election.
func TestPauseCountsFewTicks(t *testing.T) {
	c := &Raft{o: new(config.DefaultOptions()), Leader: 1}
	c.Tick(node.Time(time.Hour))
	if c.silence < 1 || c.silence >= c.o.ElectionTicks-1 {
		t.Errorf("a pause of an hour counts as %d ticks, an election comes after %d", c.silence, c.o.ElectionTicks)
	}
	if c.NextTick != node.Time(time.Hour+c.o.Tick) {
		t.Errorf("the next tick comes at %v", time.Duration(c.NextTick))
	}
}
