package worlds

import (
	"testing"

	"lockstep/internal/event"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/setup"
)

func TestOnlyDivergedSlavesOfAnOpenWorldExcuseStarvation(t *testing.T) {
	s := harness.StandardSetup()
	s.Mode, s.Controllers = broker.ModeClassic, 0
	s.Dense = true
	model := setup.ModelOf(&s)
	diverged := func(node string) event.Event {
		return event.Event{Kind: event.RebuildNeeded, Node: node, Text: wire.RemarkDiverged}
	}
	for name, c := range map[string]struct {
		strict bool
		events []event.Event
		live   bool
	}{
		"both have diverged":     {false, []event.Event{diverged("a2"), diverged("a3")}, false},
		"one is enough to write": {false, []event.Event{diverged("a2")}, true},
		"one has started since":  {false, []event.Event{diverged("a2"), diverged("a3"), {Kind: event.Started, Node: "a3"}}, true},
		"one has another reason": {false, []event.Event{diverged("a2"), {Kind: event.RebuildNeeded, Node: "a3"}}, true},
		"the world is strict":    {true, []event.Event{diverged("a2"), diverged("a3")}, true},
	} {
		s.Strict = c.strict
		state := &faultmodel.State{
			Groups: []faultmodel.Group{{Replicas: []faultmodel.Replica{{Name: "a1", Up: true}, {Name: "a2"}, {Name: "a3"}}}},
			Front:  []string{"p1"},
		}
		if got := faultmodel.Live(model, withoutDiverged(&s, state, c.events)); got != c.live {
			t.Errorf("%s: writes are demanded: %v, want %v", name, got, c.live)
		}
	}
}
