package steps

import (
	"testing"

	"lockstep/internal/event"
	"lockstep/internal/ha"
)

func TestLatencyIsJudgedFromWhenTheSlaveIsOutsideTheSet(t *testing.T) {
	const slave, lagEnded = 2, 100
	in := func(at int64) event.Event {
		return event.Event{Kind: event.SetAdopted, Node: "a1", At: at, Set: ha.IDs{1, slave, 3}}
	}
	out := func(at int64) event.Event {
		return event.Event{Kind: event.SetAdopted, Node: "a1", At: at, Set: ha.IDs{1, 3}}
	}
	for name, c := range map[string]struct {
		events []event.Event
		from   int64
		judged bool
	}{
		"a mode without sets":           {nil, lagEnded, true},
		"out until it has caught up":    {[]event.Event{in(1), out(50), in(150)}, lagEnded, true},
		"dropped again after its join":  {[]event.Event{in(1), out(50), in(150), out(160)}, lagEnded, true},
		"back early, and dropped again": {[]event.Event{in(1), out(50), in(90), out(110), in(150)}, 110, true},
		"back early for good":           {[]event.Event{in(1), out(50), in(90)}, lagEnded, false},
	} {
		if from, judged := firstOutsideSet(c.events, slave, lagEnded); from != c.from || judged != c.judged {
			t.Errorf("%s: from %d, judged %t", name, from, judged)
		}
	}
}
