package overload

import (
	"cmp"
	"fmt"
	"time"

	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

// This file compares a run with the same run under refuseOverload=false. trial.go draws what happens in both.

var _ = harness.Register(theme, guard)

const (
	refuseKey = "refuseOverload"
	// A group that answers every send within harmlessLatency is not overloaded. Stock clients wait 3 s.
	harmlessLatency = 2800 * time.Millisecond
	// allowedPoints is how many more sends in a hundred may fail under flow control, if some fail without it.
	allowedPoints = 5
)

var guard = withIdleRate(steps.Scripted(20*time.Second, runTrial, harness.Drill{
	ID: "A24", Name: "no-harm", Brief: "Flow control does no harm to loaders and bursts",
	Story: "A loader or a burst, with or without one-way senders, meets a stall, a planned switch, a long link or slow syncs. " +
		"The run is made twice, with refuseOverload on and off, and must not go worse with it on.",
	Variants: []harness.Variant{undisturbed, withStall, withSwitch, withLongLink, withSlowSyncs},
	Modes:    allModes,
	Rare:     []string{switched, harness.OneWayJudged},
	Pin:      pinTrial,
	Waits:    noRoutePoll,
	Needs: func(s *harness.Setup) string {
		canSwitch := !s.Is(withSwitch) || s.Mode != broker.ModeClassic
		return cmp.Or(needsOneGroup(s), steps.Unless(canSwitch, "a mode in which an operator can move the master"))
	},
	Assertions: []harness.Assertion{{
		Name: "flow control does no harm",
		Text: "if every send succeeds within 2.8 s with refuseOverload=false, none fails; " +
			"otherwise at least a quarter as many succeed, and it is a miss if the share that fails is over five points higher",
		Check:   countSends,
		Recheck: compareWithoutFlowControl,
	},
		steps.Assert("one-way sends keep their order", "under one master, a producer's one-way sends are stored in their order", checkOneWayOrder),
		steps.PromisedLoss,
	},
}))

// withIdleRate fits the least activity to the few sends before and after a trial.
func withIdleRate(d *harness.Drill) *harness.Drill {
	d.Least.Before, d.Least.After = 4, 4
	return d
}

// tally is how the sends of a trial have ended. A one-way send has failed if it is lost, and has no latency.
type tally struct {
	sends, failed int
	slowest       time.Duration // of the acknowledged ones
}

func (t *tally) count(failed bool) {
	t.sends++
	if failed {
		t.failed++
	}
}

func (t *tally) failedPercent() float64 { return 100 * float64(t.failed) / float64(max(t.sends, 1)) }

func (t *tally) harmless() bool { return t.failed == 0 && t.slowest <= harmlessLatency }

func (t *tally) String() string {
	return fmt.Sprintf("%d of %d failed (%.1f%%), slowest %.2fs", t.failed, t.sends, t.failedPercent(), t.slowest.Seconds())
}

// comparison has both halves of a trial.
type comparison struct{ on, off tally }

// violation says which rule flow control has broken, or is "".
func (c comparison) violation() string {
	switch {
	case c.off.harmless() && c.on.failed > 0:
		return c.with("sends fail that would all have succeeded in time")
	case collapsed(100-c.on.failedPercent(), 100-c.off.failedPercent()):
		return c.with("a collapse, in which under a quarter as many sends succeed")
	}
	return ""
}

// miss says that flow control has exceeded allowedPoints, or is "".
func (c comparison) miss() string {
	within := c.on.failedPercent() <= c.off.failedPercent()+allowedPoints
	return steps.Unless(within, c.with(fmt.Sprintf("the share that fails is over %d points higher", allowedPoints)))
}

func (c comparison) with(harm string) string {
	return fmt.Sprintf("%s: %v; with %s=false %v", harm, &c.on, refuseKey, &c.off)
}

func tallyOf(r *harness.Run) (t tally) {
	for _, s := range r.Queue.Sends {
		if s.Op.Invoke < r.Stamp(steps.FaultBegan) {
			continue
		}
		t.count(s.Failed())
		if !s.Failed() && !s.Op.OneWay {
			t.slowest = max(t.slowest, time.Duration(s.Op.Return-s.Op.Invoke))
		}
	}
	return t
}

// hasSecondHalf is false for a run that is one itself, and for one in real time, which cannot be repeated.
func hasSecondHalf(r *harness.Run) bool {
	refuses := r.Setup.View().Broker(harness.BrokerNode(0, 0)).RefuseOverload
	return refuses && r.World.Host() == "sim" && r.Stamp(steps.FaultEnded) != 0
}

func countSends(r *harness.Run) string {
	own := tallyOf(r)
	r.Figure("trialSends", int64(own.sends))
	r.Figure("failedSends", int64(own.failed))
	r.Figure("slowestMillis", own.slowest.Milliseconds())
	if !hasSecondHalf(r) {
		return harness.Moot
	}
	return ""
}

func compareWithoutFlowControl(r *harness.Run) string {
	if !hasSecondHalf(r) {
		return ""
	}
	plan, err := sim.ParsePlan(r.Plan.Format())
	if err != nil {
		return err.Error()
	}
	off := []harness.Option{{Name: refuseKey, Value: "false"}}
	again, rep, err := harness.Execute(r.Drill, r.Seed, harness.RunOptions{Plan: plan, Settings: off})
	if err != nil {
		return err.Error()
	}
	both := harness.State[comparison](r)
	*both = comparison{on: tallyOf(r), off: tallyOf(again)}
	if rep.Breach() {
		return fmt.Sprintf("with %s=false: %s", refuseKey, rep.Reason)
	}
	r.Bound("overload", "five-points", both.miss())
	return both.violation()
}

// checkOneWayOrder covers what the judge of a connection's order cannot see, because it reads the answers.
func checkOneWayOrder(r *harness.Run) string {
	if r.Setup.OneWayClients == 0 || r.Setup.Queues != 1 || r.Failovers(harness.Ready) > 0 {
		return harness.Moot
	}
	places := map[string]int64{}
	for _, e := range r.Final[r.Load.QueueName(harness.GroupName(0), harness.Topic, 0)] {
		places[e.Key] = e.Offset
	}
	previous := map[int]string{} // by producer
	for _, s := range r.Queue.Sends {
		if !s.Op.OneWay || s.Copies != 1 || s.Op.Invoke < harness.Ready {
			continue
		}
		if before, exists := previous[s.Op.Client]; exists && places[before] > places[s.Op.Key] {
			return fmt.Sprintf("%s is at offset %d, and the later %s at %d", before, places[before], s.Op.Key, places[s.Op.Key])
		}
		previous[s.Op.Client] = s.Op.Key
	}
	return ""
}
