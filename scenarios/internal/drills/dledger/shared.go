package dledger

import (
	"fmt"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
)

// group pins one lightly loaded DLedger group.
func group(s *harness.Setup, members int) {
	s.Mode, s.Groups, s.Replicas, s.Namesrvs, s.Throttle = broker.ModeDLedger, 1, members, 1, 0
	s.Rate, s.Queues, s.Clients = 20, 2, 4
	s.HeartbeatTimeout, s.ScanInterval, s.SlaveTimeout = 3*time.Second, time.Second, time.Second
}

func needsThree(s *harness.Setup) string {
	if s.Replicas < 3 {
		return "three members or more: a smaller group has no majority without one of them"
	}
	return ""
}

// servingAfter is the first master that began to serve after an instant.
func servingAfter(r *harness.Run, at int64) (event.Event, bool) {
	return r.Judge.First(event.Serving, func(e event.Event) bool { return e.At > at && e.Group == harness.GroupName(0) })
}

// during makes assertions moot unless the plan has one of the stages.
func during(stages []string, list ...harness.Assertion) []harness.Assertion {
	out := slices.Clone(list)
	for i, a := range list {
		out[i].Check = func(r *harness.Run) string {
			if !slices.ContainsFunc(stages, func(stage string) bool { return steps.Planned(r, stage) }) {
				return harness.Moot
			}
			return a.Check(r)
		}
	}
	return out
}

var noLoss = harness.Assertion{Name: harness.NoLoss, Text: "every message that was acknowledged or delivered is in the log of every later leader", Check: func(r *harness.Run) string {
	if c := r.Judge.Ledger.Counts; c.Lost+c.SeenLost > 0 {
		return fmt.Sprintf("%d acknowledged and %d delivered messages are lost", c.Lost, c.SeenLost)
	}
	return ""
}}
