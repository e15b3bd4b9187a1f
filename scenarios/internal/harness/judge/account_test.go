package judge

import (
	"testing"
	"time"

	"lockstep/internal/event"
	"lockstep/node/broker"
)

func TestOutrunEndsInEveryMode(t *testing.T) {
	rebuild := func(h *history) { h.OnEvent(event.Event{Kind: event.RebuildNeeded, Node: "a2"}) }
	follow := func(h *history) { h.OnEvent(event.Event{Kind: event.Following, Node: "a2"}) }
	join := func(h *history) { h.truth.accountOf("a2").rejoined = true }
	type steps []func(*history)
	for name, c := range map[string]struct {
		mode  broker.Mode
		steps steps
		lasts bool
	}{
		"a slave outside the set":              {broker.ModeController, steps{rebuild, follow}, true},
		"a slave back in the set":              {broker.ModeController, steps{rebuild, follow, join}, false},
		"a classic slave that is yet to empty": {broker.ModeClassic, steps{follow, rebuild}, true},
		"a classic slave that follows again":   {broker.ModeClassic, steps{rebuild, follow}, false},
		"a DLedger member that votes again":    {broker.ModeDLedger, steps{rebuild}, false},
	} {
		h := newHistory(t)
		h.truth.mode, h.setup.Reserved = c.mode, time.Second
		h.truth.Group(group).expired = 1
		for _, step := range c.steps {
			step(h)
		}
		h.truth.EndOutrun("a2")
		if outrun, atRisk := h.truth.Outrun("a2"), h.truth.AtRisk("a2"); outrun != c.lasts || atRisk != c.lasts {
			t.Errorf("%s: outrun is %v, at risk is %v", name, outrun, atRisk)
		}
	}
}
