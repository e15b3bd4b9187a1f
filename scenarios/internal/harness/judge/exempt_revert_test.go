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
		for _, f := range []*sim.Fault{{Nodes: []string{c.node}}, {Sides: [][]string{{c.node}, {"a3"}}}} {
			if got := metNoMaster(events, []Struck{{At: int64(c.at), Fault: f}}, "a3"); got != c.want {
				t.Errorf("%s, %+v: fears = %t, want %t", c.why, f, got, c.want)
			}
		}
	}
}

func TestOnlyAPredecessorEndsTheFearOfARevert(t *testing.T) {
	for _, c := range []struct {
		why     string
		masters []string
		want    bool
	}{
		{"a successor", []string{"a3", "a1"}, true},
		{"a predecessor", []string{"a1", "a3"}, false},
		{"a master between its two turns", []string{"a3", "a1", "a3"}, false},
	} {
		events := []event.Event{{Kind: event.Started, Node: "a3"}}
		for _, name := range c.masters {
			events = append(events, event.Event{Kind: event.Serving, Node: name})
		}
		if got := metNoMaster(events, nil, "a3"); got != c.want {
			t.Errorf("%s: fears = %t, want %t", c.why, got, c.want)
		}
	}
}

// A master that is elected while it stops hands over at once, without a further fault.
func TestOnlyAnEarlyDemotionCutsAMastershipShort(t *testing.T) {
	for after, want := range map[time.Duration]bool{40 * time.Millisecond: true, 2 * time.Second: false} {
		events := []event.Event{
			{Kind: event.Started, Node: "a1"},
			{Kind: event.Serving, Node: "a2", At: int64(time.Second)},
			{Kind: event.Demoted, Node: "a2", At: int64(time.Second + after)},
			{Kind: event.Serving, Node: "a1", At: int64(4 * time.Second)},
		}
		if got := metNoMaster(events, nil, "a1"); got != want {
			t.Errorf("demoted after %v: %t, want %t", after, got, want)
		}
	}
}
