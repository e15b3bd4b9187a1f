package maelstrom

import (
	"testing"
	"time"
)

func TestFirstPartitionComesEarly(t *testing.T) {
	o := Defaults()
	o.NodeCount, o.TimeLimit, o.Nemesis = 5, 10*time.Second, []string{"partition"}
	for o.Seed = range uint64(100) {
		if acts := Plan(&o); len(acts) == 0 || !acts[0].Start || acts[0].At > 500*time.Millisecond {
			t.Fatalf("seed %d: %v", o.Seed, acts)
		}
	}
}
