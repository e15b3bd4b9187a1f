package histories

import (
	"testing"
	"time"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

func watcherPull() wire.Frame {
	return request(wire.ReqPull, wire.PullRequest{ConsumerGroup: setup.WatchGroup, Topic: setup.Topic})
}

func TestLongPolls(t *testing.T) {
	// The judge looks at a held pull with each SEND_OK.
	heldBehindMessage := func(d time.Duration, connected bool) func(*history) {
		return func(h *history) {
			b := h.startMaster()
			h.ask("a1", watcherPull())
			h.send("a1", b.do(sendRequest(setup.Topic, "first")))
			h.wait(d)
			h.world.host("a1").hungUp = !connected
			h.send("a1", b.do(sendRequest(setup.Topic, "second")))
		}
	}
	heldBehindUnsent := func(beyondShare int64) func(*history) {
		return func(h *history) {
			h.world.host("a1").unsent = h.Setup.View().Broker("a1").MaxUnsentBytes/8 + beyondShare
			heldBehindMessage(2*time.Second, true)(h)
		}
	}
	demoted := func(answers bool) func(*history) {
		return func(h *history) {
			h.emit("a1", event.Serving, 1)
			answer := h.ask("a1", watcherPull())
			h.emit("a1", event.Demoted, 1)
			if answers {
				answer(response(wire.CodePullNotFound))
			}
			h.wait(2 * time.Second)
			h.send("a1", success())
		}
	}
	toldEnd := func(end int64) func(*history) {
		return func(h *history) {
			h.startMaster().do(sendRequest(setup.Topic, "confirmed"))
			h.store("a1", record{topic: setup.Topic, offset: 1})
			h.ask("a1", watcherPull())(successWith(wire.PullResponse{MaxOffset: end}))
		}
	}
	judgeAll(t, classic, []testCase{
		{"held for a second", accepted, heldBehindMessage(time.Second, true)},
		{"held for longer", "pull-not-woken", heldBehindMessage(time.Second+1, true)},
		{"its consumer has gone", accepted, heldBehindMessage(time.Second+1, false)},
		{"its connection is clogged", accepted, heldBehindUnsent(0)},
		{"its connection has room", "pull-not-woken", heldBehindUnsent(-1)},
		{"a former master answers", accepted, demoted(true)},
		{"a former master holds on", "pull-stranded", demoted(false)},
		{"the end covers what is confirmed", accepted, toldEnd(1)},
		{"the end covers more", "end-unconfirmed", toldEnd(2)},
	})
}

func TestStepBudget(t *testing.T) {
	step := func(name string, work node.Work, pulledBytes ...int) func(*history) {
		return func(h *history) {
			h.startMaster()
			var fx node.Effects
			for _, size := range pulledBytes {
				fx.Send(session, withBody(successWith(wire.PullResponse{}), make([]byte, size)))
			}
			for _, o := range h.world.observers {
				if steps, ok := o.(sim.StepObserver); ok {
					steps.OnStep(name, work, &fx)
				}
			}
		}
	}
	judgeAll(t, classic, []testCase{
		{"the last job overruns", accepted, step("a1", node.Work{Limit: 100, Spent: 179, Largest: 80})},
		{"a job begins too late", "step-over-budget", step("a1", node.Work{Limit: 100, Spent: 180, Largest: 80})},
		{"uncounted answers fit", accepted, step("a1", node.Work{Limit: 100}, 60, 60)},
		{"uncounted answers do not fit", "step-over-budget", step("a1", node.Work{Limit: 100}, 60, 60, 60)},
		{"a proxy only relays them", accepted, step("proxy1", node.Work{Limit: 100}, 60, 60, 60)},
	})
}
