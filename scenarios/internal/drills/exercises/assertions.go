package exercises

import (
	"fmt"
	"time"

	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/scenarios/internal/steps"
)

var nothingLost = harness.Assertion{
	Name: "nothing promised is lost",
	Text: "no acknowledged message is lost, unless the settings allow that",
	Note: lossAllowedBy,
	Check: func(r *harness.Run) string {
		c := r.Judge.Ledger.Counts
		return steps.Unless(c.Lost == c.LossAllowed, fmt.Sprintf("%d lost, %d of them allowed", c.Lost, c.LossAllowed))
	},
}

var oneNewMaster = harness.Assertion{
	Name: "one new master",
	Text: "exactly one other broker becomes master",
	Note: noSpareBroker,
	Check: func(r *harness.Run) string {
		if !steps.SparesOne(&r.Setup) {
			return harness.Moot
		}
		n := r.Failovers(r.Judge.FirstFault)
		return steps.Unless(n == 1, fmt.Sprintf("%d other brokers became master", n))
	},
}

var noSendFails = harness.Assertion{
	Name: "no send fails",
	Text: "every send is acknowledged",
	Check: func(r *harness.Run) string {
		got := r.AfterWarmUp()
		detail := fmt.Sprintf("%v of the %d sends after the warm-up of %v got no SEND_OK", got.Failed, got.Sends, time.Duration(harness.Ready))
		return steps.Unless(got.Measured() && got.Failed == 0, detail)
	},
}

// lastAnswers is how long after a cut a master may still answer what its slaves had confirmed.
const lastAnswers = 200 * time.Millisecond

var loneMasterIsSilent = harness.Assertion{
	Name: "no lone acknowledgement",
	Text: "the cut-off master acknowledges no send that needs a second copy",
	Note: noSecondCopy,
	Check: func(r *harness.Run) string {
		began := r.Stamp(steps.FaultBegan)
		master, served := r.Judge.First(event.Serving, func(e event.Event) bool { return e.Epoch == steps.EpochAtFault(r) })
		if !served || setup.ContractOf(&r.Setup).Holders() < 2 {
			return harness.Moot
		}
		for _, a := range r.Judge.AckLog {
			if a.Node == master.Node && a.At > began+r.Within(steps.Allowing(r, lastAnswers, steps.AnswerTrips)) && a.At < r.Stamp(steps.FaultEnded) {
				return a.Node + " acknowledged one at " + harness.Instant(a.At)
			}
		}
		return ""
	},
}

var allRejoin = harness.Assertion{
	Name:  steps.AllRejoin.Name,
	Text:  "in the end every broker has the whole log and is in sync",
	Check: steps.AllRejoin.Check,
}

var makesRoom = harness.Assertion{
	Name: "forced cleaning makes room",
	Text: "the broker makes room by deleting its oldest segments, read or not, if, and only if, its file says so",
	Note: forcedCleaning,
	Check: func(r *harness.Run) string {
		if !steps.CleansForcibly(r) {
			return steps.Unless(!steps.DeletedByForce(r), r.VictimNode+" deleted some")
		}
		return steps.Unless(steps.DeletedByForce(r), r.VictimNode+" deleted none")
	},
}

// Assertions that several exercises take from their drills.
var (
	reportsState = harness.Assertion{Name: "the group reports its state", Text: "monitoring shows the fault while it lasts, and a healthy group afterwards"}
	asPredicted  = harness.Assertion{Name: "writable as predicted", Text: "writes resume before the repair if, and only if, a master, any lease that it needs, and enough replicas remain"}
	masterGoesOn = harness.Assertion{Name: "the master goes on", Text: "writes go on if, and only if, enough replicas remain"}
	backIn3s     = harness.Assertion{Name: "back within seconds", Text: "with the defaults, a master takes writes again within 3 s", Note: notTheDefaults}
	noCircling   = harness.Assertion{Name: "one failover at most", Text: "the master changes once at most"}
)
