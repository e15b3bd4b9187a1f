package replication

import (
	"fmt"
	"time"

	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

const (
	deadSlavesLast = 7 * time.Second
	// graceMargin allows for the network's delay and for a drifting clock.
	graceMargin = 300 * time.Millisecond
)

var _ = harness.Register(theme, steps.Fixed(steps.Scripted(deadSlavesLast, killSlaves, harness.Drill{
	ID: "M-dead-slaves", Name: "dead-slaves", Brief: "Both slaves exit at once",
	Economy: harness.Frugal,
	Story: "Both slaves exit, and one stays in the SyncStateSet because of minInSyncReplicas. For 2 s the master stores sends, which time out. " +
		"From then on it refuses them at once, until a slave is back.",
	Variants: []harness.Variant{"all", "count"},
	Begin:    steps.RecordResponses,
	Assertions: []harness.Assertion{
		steps.Assert("a short break costs no refusal", "no send is refused for lack of replicas in the first 2 s", func(r *harness.Run) string {
			return sendsArriving(r, 0, steps.ReconnectGrace-graceMargin, func(x steps.Response) bool { return !steps.BelowFloor(x) })
		}),
		steps.Assert("then sends are refused", "each later send is refused before it is stored", func(r *harness.Run) string {
			return sendsArriving(r, steps.ReconnectGrace+graceMargin, deadSlavesLast, steps.BelowFloor)
		}),
		steps.AllRejoin, steps.NoLoss,
	},
}), func(s *harness.Setup) {
	s.All, s.Count, s.Min = s.Is("all"), 2, 2
	s.NotCatchup = 15 * time.Second
}))

func killSlaves(r *harness.Run, lasts time.Duration) {
	r.Strike(sim.CrashExit, lasts, r.Resolve("@slaves/a")...)
}

// sendsArriving checks the answers to the sends that reached a broker in an interval, measured from the fault's start.
func sendsArriving(r *harness.Run, from, to time.Duration, ok func(steps.Response) bool) string {
	verdict := "no send arrived"
	for _, x := range steps.Responses(r) {
		arrived := time.Duration(x.At-r.Stamp(steps.FaultBegan)) - x.Took
		if x.Pull || arrived < from || arrived > to {
			continue
		}
		if !ok(x) {
			return fmt.Sprintf("a send that arrived after %v got code %d %q", arrived, x.Code, x.Remark)
		}
		verdict = ""
	}
	return verdict
}
