package judge

import (
	"testing"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/controller"
)

func TestOlderEpochIsInForceOnlyAfterAFork(t *testing.T) {
	for name, c := range map[string]struct {
		majority bool
		granted  ha.MasterEpoch
		inForce  bool
	}{
		"a majority serves the replaced master": {true, 4, true},
		"a majority serves the newest master":   {true, 5, false},
		"one controller was rolled back":        {false, 4, false},
	} {
		h := newHistory(t)
		g := h.truth.Group(group)
		g.last = &controller.Record{Master: 2, Epoch: 5, SetEpoch: 8}
		h.ControllersRolledBack()
		if c.majority {
			MajorityRolledBack(h.Judge)
		}
		h.noteFork(event.Event{Kind: event.LeaseGranted, Node: "c1", Group: group, Epoch: c.granted, At: h.now()})
		if got := !g.outranks(&controller.Record{Master: 1, Epoch: 4, SetEpoch: 7, Set: ha.NewIDs(1, 2)}); got != c.inForce {
			t.Errorf("%s: in force is %v", name, got)
		}
	}
}
