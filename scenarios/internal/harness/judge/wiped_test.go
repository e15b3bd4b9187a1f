package judge

import (
	"slices"
	"testing"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/controller"
	"lockstep/sim"
)

func TestWipedControllersMayReuseOnlyAnUnknownEpoch(t *testing.T) {
	elect := func(h *history, winner ha.BrokerID, setEpoch ha.SetEpoch) {
		h.wait(1)
		h.OnEvent(event.Event{Kind: event.Elected, At: h.now(), Node: "c1", Group: group, Broker: winner, Epoch: 3, SetEpoch: setEpoch, Set: ha.NewIDs(winner)})
	}
	hear := func(h *history) {
		h.OnEvent(event.Event{Kind: event.RoleApplied, Node: "a1", Broker: 3, Epoch: 3, Text: "slave"})
	}
	exit := func(h *history, node string) { h.OnLife(sim.LifeChange{Node: node, Phase: sim.Down}) }
	begin := func(h *history) { h.OnEvent(event.Event{Kind: event.PromotionBegun, Node: "a3", Broker: 3, Epoch: 3}) }
	for name, c := range map[string]struct {
		between func(*history)
		passes  bool
	}{
		"no broker has heard of it":     {func(h *history) { h.ControllersWiped() }, true},
		"a slave has heard, and exited": {func(h *history) { hear(h); exit(h, "a1"); h.ControllersWiped() }, true},
		"a running slave has heard":     {func(h *history) { h.ControllersWiped(); hear(h) }, false},
		"its master has begun":          {func(h *history) { begin(h); exit(h, "a3"); h.ControllersWiped() }, false},
		"the controllers have the disk": {func(*history) {}, false},
	} {
		h := newHistory(t)
		elect(h, 3, 5)
		h.truth.Group(group).last = &controller.Record{Master: 3, Epoch: 3, SetEpoch: 5, Set: ha.NewIDs(3)}
		c.between(h)
		elect(h, 2, 1)
		epochDown := slices.ContainsFunc(h.Invariants.Findings(), func(f checker.Finding) bool { return f.Name == "epoch-down" })
		linearizable := len(checker.CheckRegister(group, h.Records.Of(group, true), 0)) == 0
		inForce := !h.truth.Group(group).outranks(&controller.Record{Master: 2, Epoch: 3, SetEpoch: 1})
		if epochDown == c.passes || linearizable != c.passes || inForce != c.passes {
			t.Errorf("%s: %v; linearizable: %v, in force: %v", name, h.Invariants.Findings(), linearizable, inForce)
		}
	}
}
