package replication

import (
	"testing"

	"lockstep/internal/event"
	"lockstep/internal/ha"
)

func TestOnlyALaggardThatIsBackInTheSetMayBeElected(t *testing.T) {
	const laggard = 2
	var events []event.Event
	for at, set := range []ha.IDs{{1, 3}, {1, 2, 3}, {1, 3}, {1, 2, 3}, {1, 3}} {
		events = append(events, event.Event{Kind: event.SetAltered, At: int64(at), Set: set})
	}
	for at, want := range []bool{false, false, false, false, true, false} {
		if got := rejoinedBefore(events, laggard, int64(at)); got != want {
			t.Errorf("after %d sets: rejoined = %v, want %v", at, got, want)
		}
	}
}
