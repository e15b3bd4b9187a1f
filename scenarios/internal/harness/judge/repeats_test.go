package judge

import (
	"testing"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/sim"
)

func TestWindowPromisesOneCopyOnlyInside(t *testing.T) {
	restart := func(h *history) { h.OnLife(sim.LifeChange{Node: "a1", Phase: sim.Up, Ordinal: 2}) }
	step := func(h *history) { h.fault(sim.WallStep, "a1", time.Hour.Milliseconds(), nil) }
	failover := func(h *history) {
		h.Events = append(h.Events, event.Event{Kind: event.Serving, Node: "a2", At: h.now()})
	}
	firstTry := func(h *history) {
		h.setup.Groups = 1
		h.setup.SetKey("deduplicationWindowMillis", "10s")
		h.wait(time.Second)
	}
	retry := func(h *history) {
		h.noteTry("k")
		ops := []checker.Op{{Kind: checker.Send, Key: "k", Status: checker.Done, Invoke: int64(time.Minute), Return: h.now(), UnknownTries: 1}}
		h.AllowOneCopy(ops)
		if ops[0].UnknownTries == 0 {
			h.failed = append(h.failed, "duplicated")
		}
	}
	histories{
		"inside the window":         {"duplicated", func(h *history) { h.wait(7 * time.Second) }},
		"after it":                  {"", func(h *history) { h.wait(9 * time.Second) }},
		"after a restart":           {"duplicated", restart},
		"after a step of the clock": {"duplicated", step},
		"after both":                {"", func(h *history) { step(h); restart(h) }},
		"after a failover":          {"duplicated", failover},
		"after a step and that":     {"", func(h *history) { step(h); failover(h) }},
		"with room for one message": {"", func(h *history) { h.setup.SetKey("deduplicationMaxMessages", "1") }},
		"with room for all":         {"duplicated", func(h *history) { h.setup.SetKey("deduplicationMaxMessages", "10000") }},
	}.run(t, firstTry, retry)
}
