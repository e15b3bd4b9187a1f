package judge

import (
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness/setup"
)

// Exemption names a check that a judge has left out for a reason inside the fault model. Unlike an
// excuse, a strict world may have one. A report counts each among its marks.
type Exemption string

// The exemptions. Package checker's comment has the rule of each.
const (
	StaleRecordRead Exemption = "exempt: read of a rolled-back record"
	LostCheckpoint  Exemption = "exempt: tables without a checkpoint"
	InterruptedCopy Exemption = "exempt: doubt after an interrupted copy"
	UnknownEpoch    Exemption = "exempt: reuse of an epoch that no broker knew"
	PullNotHeld     Exemption = "exempt: long poll that the settings do not hold"
	ReplacedMaster  Exemption = "exempt: move back at a replaced master"
	LostRetry       Exemption = "exempt: move back of a C++ member that has reconnected"
	RestartedMaster Exemption = "exempt: move back at a restarted master"
	ExpiredEpoch    Exemption = "exempt: route to an earlier master after an expiry"
)

// exemptsFrom has the check that each exemption skips.
var exemptsFrom = map[Exemption]checker.Check{
	StaleRecordRead: checker.RecordRead,
	LostCheckpoint:  checker.Tables,
	InterruptedCopy: checker.DoubtCause,
	UnknownEpoch:    checker.NewEpoch,
	PullNotHeld:     checker.PullSpin,
	ReplacedMaster:  checker.MoveBack,
	LostRetry:       checker.MoveBack,
	RestartedMaster: checker.MoveBack,
	ExpiredEpoch:    checker.RouteEpoch,
}

// Exempt counts one use of an exemption, and its check as skipped.
func Exempt(j *Judge, x Exemption) {
	j.Marks[string(x)]++
	j.Checks.Skips(exemptsFrom[x], true)
}

// FearsRevert reports a master that has a predecessor, and that has had no time since its start to catch up with another master.
func FearsRevert(j *Judge, master string) bool {
	return metNoMaster(j.Events, j.Struck, master) && j.Answering(master) > 1
}

// catchUpTime is how long a new master must serve undisturbed before its slaves must have caught up with it.
const catchUpTime = time.Second

func metNoMaster(events []event.Event, faults []Struck, master string) (fears bool) {
	endsAtOnce := func(serving event.Event) bool {
		soon := func(at int64) bool { return at >= serving.At && at < serving.At+int64(catchUpTime) }
		demoted := func(e event.Event) bool { return e.Kind == event.Demoted && e.Node == serving.Node && soon(e.At) }
		return slices.ContainsFunc(events, demoted) || slices.ContainsFunc(faults, func(s Struck) bool {
			named := slices.Concat(append([][]string{s.Fault.Nodes}, s.Fault.Sides...)...)
			return soon(s.At) && slices.Contains(named, serving.Node)
		})
	}
	// Only the masters before its own promotion count. One that is cut off hears nothing of its successor.
	var met, leads bool
	for _, e := range events {
		switch {
		case e.Kind == event.Started && e.Node == master:
			fears = true
			met, leads = false, false
		case e.Kind == event.Serving && e.Node == master:
			fears, leads = fears && !met, true
		case e.Kind == event.Serving && e.Node != master && setup.GroupOf(e.Node) == setup.GroupOf(master) && !endsAtOnce(e):
			met = true
		}
	}
	return fears && (leads || !met)
}
