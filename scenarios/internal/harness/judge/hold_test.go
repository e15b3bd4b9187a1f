package judge

import (
	"testing"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/faultmodel"
)

func TestRejoinAfterARollback(t *testing.T) {
	set := ha.NewIDs(1, 2)
	oldLife, newLife := ha.Incarnation{Broker: 2, Store: "s", Boot: 1}, ha.Incarnation{Broker: 2, Store: "s", Boot: 2}
	restart := func(h *history) {
		h.Restored("a2")
		h.OnEvent(event.Event{Kind: event.Started, Node: "a2", Broker: 2})
		h.OnEvent(event.Event{Kind: event.BrokerRegistered, Node: "c1", Group: group, Broker: 2, Text: newLife.String()})
	}
	follow := func(h *history) { h.OnEvent(event.Event{Kind: event.Following, Node: "a2"}) }
	proposes := func(life ha.Incarnation) func(*history) {
		return func(h *history) {
			h.offered(event.Event{Group: group, Broker: 1, Epoch: 1, SetEpoch: 1, Set: set})
			request := wire.AlterSyncStateSetRequest{BrokerName: group, MasterBrokerID: 1, MasterEpoch: 1, Members: wire.Members{life}}
			h.OnSend("a1", 1, new(wire.NewRequest(wire.ReqAlterSyncStateSet, 1, &request, nil)))
		}
	}
	propose := proposes(newLife)
	rot := func(h *history) { h.truth.lose("a2", faultmodel.RecordLoss) }
	type steps []func(*history)
	for name, c := range map[string]struct {
		steps steps
		want  bool
	}{
		"proposed only before it follows":  {steps{restart, propose, propose, follow}, false},
		"the same ids are proposed again":  {steps{restart, propose, follow, propose}, true},
		"a repeat names the old life":      {steps{proposes(oldLife), restart, follow, proposes(oldLife)}, false},
		"a record rots after the proposal": {steps{restart, follow, propose, rot}, true},
		"a rollback after the proposal":    {steps{restart, follow, propose, restart, follow}, false},
	} {
		h := newHistory(t)
		h.truth.up = func(string) bool { return true }
		for _, step := range c.steps {
			step(h)
		}
		h.entered(event.Event{Kind: event.SetAltered, Group: group, Broker: 1, Epoch: 1, SetEpoch: 2, Set: set})
		if got := h.truth.Rejoined("a2"); got != c.want {
			t.Errorf("%s: rejoined is %v", name, got)
		}
	}
}

func TestALaggingControllerBringsNoOlderLifeBack(t *testing.T) {
	h := newHistory(t)
	older, newer := ha.Incarnation{Broker: 2, Store: "s", Boot: 3}, ha.Incarnation{Broker: 2, Store: "s", Boot: 4}
	apply := func(controller string, index int64, life ha.Incarnation) {
		h.OnEvent(event.Event{Kind: event.BrokerRegistered, Node: controller, Group: group, Broker: 2, Count: index, Text: life.String()})
	}
	apply("c1", 62, older)
	apply("c1", 69, newer)
	apply("c2", 62, older)
	h.entered(event.Event{Kind: event.Elected, Group: group, Broker: 2, Epoch: 2, SetEpoch: 2, Set: ha.NewIDs(2)})
	if !h.InSet(group, newer) || h.InSet(group, older) {
		t.Errorf("the set names %v, want %v", h.holding.lives[group], newer)
	}
}
