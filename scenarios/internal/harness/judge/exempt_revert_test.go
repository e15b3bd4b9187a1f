package judge

import (
	"testing"
	"time"

	"lockstep/internal/event"
	"lockstep/sim"
)

func TestOnlyAMasterThatIsStruckAtOnceLeavesTheFearOfARevert(t *testing.T) {
	events := []event.Event{{Kind: event.Started, Node: "a3"}, {Kind: event.Serving, Node: "a2", At: int64(8 * time.Second)}}
	for _, c := range []struct {
		why  string
		node string
		at   time.Duration
		want bool
	}{
		{"a fault in its first second", "a2", 8040 * time.Millisecond, true},
		{"a later fault", "a2", 9 * time.Second, false},
		{"an earlier fault", "a2", 7 * time.Second, false},
		{"a fault at another broker", "a1", 8040 * time.Millisecond, false},
	} {
		faults := []Struck{{At: int64(c.at), Fault: &sim.Fault{Nodes: []string{c.node}}}}
		if got := metNoMaster(events, faults, "a3"); got != c.want {
			t.Errorf("%s: fears = %t, want %t", c.why, got, c.want)
		}
	}
}
