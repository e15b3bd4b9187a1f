package failover

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

// loseMasterInFlight is the plan of A3 and A4.
func loseMasterInFlight(c *harness.Cast) []*sim.Fault {
	return []*sim.Fault{steps.MasterInFlight(c.Rnd, c.Between(2*time.Second, 8*time.Second), c.Outage(30*time.Second, 45*time.Second))}
}

// stageRecovery prepares a run for that plan and for recoveryAssertions.
func stageRecovery(r *harness.Run) {
	steps.StageInFlight(r)
	r.AwaitMembers()
}

// recoveryAssertions are shared by the drills in which the master crashes with a send in flight.
var recoveryAssertions = []harness.Assertion{
	{
		Name:  "old master returns fenced and follows",
		Text:  "its first role after the restart is slave, unless it is elected anew",
		Check: returnsAsFollower,
	},
	{
		Name:  "old master re-enters",
		Text:  "it cuts what it alone has, catches up and is named by a set again",
		Check: returnsToTheSet,
	},
	{
		Name:  "in-flight sends are sorted",
		Text:  "what was in flight at the crash is refused and nowhere, acknowledged and stored, or unknown",
		Check: inFlightSorted,
	},
	{
		Name: "not before the heartbeat time-out",
		Text: "no election before the last heartbeat is older than the time-out, unless the process exited under all-in-sync",
		Check: func(r *harness.Run) string {
			e, ok := steps.ElectedAfterFault(r)
			if !ok {
				return "nobody was elected after the fault"
			}
			if exitedVisibly(r) {
				return harness.Moot
			}
			restarts := func(s event.Event) bool {
				return s.Node == steps.FirstDown(r) && s.At > r.Judge.FirstFault && s.At < e.At
			}
			if _, back := r.Judge.First(event.Started, restarts); back {
				return harness.Moot // the new incarnation tells the controllers that the old one has ended
			}
			least := r.Setup.Silence()
			if e.At-r.Judge.FirstFault < int64(least-1500*time.Millisecond) {
				return fmt.Sprintf("elected %.1fs after the fault, the time-out is %v", float64(e.At-r.Judge.FirstFault)/1e9, least)
			}
			return ""
		},
	},
	{
		Name: "set of the new epoch is its master",
		Text: "the first committed set of the new epoch is {new}",
		Check: func(r *harness.Run) string {
			e, ok := steps.ElectedAfterFault(r)
			if ok && len(e.Set) != 1 {
				return fmt.Sprintf("elected with set %v", e.Set)
			}
			return ""
		},
	},
	{
		Name: "elected when due",
		Text: "the election follows a process exit under all-in-sync at once, and otherwise the time-out or the old lease",
		Check: func(r *harness.Run) string {
			return stageWithin(r, checker.Elect, 2*time.Second)
		},
	},
	{
		Name: "role and route in their windows",
		Text: "the new master serves at most 3 s after the election was due, and the route names it after at most 5 s",
		Check: func(r *harness.Run) string {
			if late := stageWithin(r, checker.ApplyRole, 3*time.Second); late != "" {
				return late
			}
			return stageWithin(r, checker.Route, 5*time.Second)
		},
	},
	{
		Name: "clients succeed again",
		Text: "sends are acknowledged in the new epoch",
		Check: func(r *harness.Run) string {
			e, ok := steps.ElectedAfterFault(r)
			if ok && !steps.AcknowledgedIn(r, e.Epoch) {
				return fmt.Sprintf("no send was acknowledged in epoch %d", e.Epoch)
			}
			return ""
		},
	},
}

// exitedVisibly reports whether the first fault calls for an early election.
func exitedVisibly(r *harness.Run) bool {
	return r.Setup.ElectsEarly() && len(r.Judge.Struck) > 0 && r.Judge.Struck[0].Fault.Kind == sim.CrashExit
}

// stageWithin demands that a stage of group a's recovery comes at most allowed after the election is due. That is
// at the heartbeat's time-out or the end of the old lease. An early election is due at the fault itself.
func stageWithin(r *harness.Run, stage checker.Stage, allowed time.Duration) string {
	rec := r.Judge.Recoveries[harness.GroupName(0)]
	if rec == nil {
		return "no fault"
	}
	if r.Setup.Replicas == 1 { // the group has to wait for its only broker
		return harness.Moot
	}
	allowed = steps.Allowing(r, allowed, steps.FailoverTrips)
	due := r.Setup.Replaced() + allowed
	if stage == checker.FirstSend || stage == checker.FirstConsume {
		due += r.Setup.ClientDelay()
	} else {
		due -= r.Setup.ScanInterval
		if exitedVisibly(r) {
			due = time.Duration(r.Within(allowed))
		}
	}
	ms, ok := rec.Millis()[stage]
	if !ok || ms > due.Milliseconds() {
		return fmt.Sprintf("%s after %d ms (reached: %v), at most %v is allowed", stage, ms, ok, due)
	}
	return ""
}

// returnsToTheSet demands that the old master truncates what only it has, and that a set or an election names it
// after its restart.
func returnsToTheSet(r *harness.Run) string {
	if why := longerLogCut(r); why != "" && why != harness.Moot {
		return why
	}
	node := steps.FirstDown(r)
	started, ok := r.Judge.First(event.Started, func(e event.Event) bool { return e.Node == node && e.At > r.Judge.FirstFault })
	if !ok {
		return node + " never came back"
	}
	id := r.IDOf(node)
	for i := range r.Judge.Events {
		e := &r.Judge.Events[i]
		if (e.Kind == event.SetAltered || e.Kind == event.Elected) && e.Group == harness.GroupName(0) && e.At > started.At && e.Set.Has(id) {
			return ""
		}
	}
	return fmt.Sprintf("no set names broker %d after it started at %s", id, harness.Instant(started.At))
}

// inFlightSorted compares how the sends that were open at the first fault ended with
// what the last masters' logs hold.
func inFlightSorted(r *harness.Run) string {
	stored := map[string]bool{}
	for _, entries := range r.Final { // tidy:unordered a set is made
		for _, e := range entries {
			stored[e.Key] = true
		}
	}
	n := 0
	for i := range r.Load.Ops {
		op := &r.Load.Ops[i]
		endedBefore := op.Status != checker.Unknown && op.Return <= r.Judge.FirstFault
		if op.Kind != checker.Send || op.Invoke > r.Judge.FirstFault || endedBefore {
			continue
		}
		n++
		switch {
		case op.Status == checker.Refused && stored[op.Key]:
			return op.Key + " was refused and is stored"
		case op.Status == checker.Done && !stored[op.Key] && !r.Judge.Ledger.LossAllowed(op.Key):
			return op.Key + " was acknowledged and is not stored"
		}
	}
	if n == 0 {
		return harness.Moot
	}
	return ""
}

// returnsAsFollower checks the next incarnation of the crashed master. It must serve nothing until it has learned
// a role. It may lead only if it was elected after its restart, and must follow the master otherwise.
func returnsAsFollower(r *harness.Run) string {
	node := steps.FirstDown(r)
	if node == "" {
		return "no broker went down"
	}
	started, ok := r.Judge.First(event.Started, func(e event.Event) bool { return e.Node == node && e.At > r.Judge.FirstFault })
	if !ok {
		return node + " never came back"
	}
	mine := func(e event.Event) bool { return e.Node == node && e.At >= started.At }
	role, ok := r.Judge.First(event.RoleApplied, mine)
	if !ok {
		return node + " never learned a role after its restart"
	}
	if serving, ok := r.Judge.First(event.Serving, mine); ok && serving.At < role.At {
		return fmt.Sprintf("%s served epoch %d before it learned a role", node, serving.Epoch)
	}
	if role.Text != event.RoleSlave {
		electsIt := func(e event.Event) bool {
			ofItsGroup := steps.GroupIs(e, harness.GroupIndex(harness.GroupOf(node)))
			return ofItsGroup && e.Epoch == role.Epoch && e.Broker == r.IDOf(node) && e.At > started.At
		}
		if _, ok := r.Judge.First(event.Elected, electsIt); !ok {
			return fmt.Sprintf("%s came back as %s of epoch %d, for which it was not elected since", node, role.Text, role.Epoch)
		}
		return ""
	}
	if _, ok := r.Judge.First(event.Following, mine); !ok {
		return fmt.Sprintf("%s is a slave of epoch %d and follows nobody", node, role.Epoch)
	}
	return ""
}

// longerLogCut demands that the old master follows its successor before a set or an election names it again. It must
// follow from where the new epoch began, or from below: what it appended alone has to be truncated.
func longerLogCut(r *harness.Run) string {
	e, ok := steps.ElectedAfterFault(r)
	if !ok {
		return harness.Moot
	}
	old := steps.MasterAtFault(r)
	node := r.Truth.Node(harness.GroupName(0), old)
	start, ok := r.Judge.First(event.BarrierAppended, func(x event.Event) bool { return steps.GroupIs(x, 0) && x.Epoch == e.Epoch })
	if !ok || e.Broker == old {
		return harness.Moot // the epoch never began, or the isolated one itself was chosen
	}
	for i := range r.Judge.Events {
		x := &r.Judge.Events[i]
		switch {
		case x.At < e.At || !steps.GroupIs(*x, 0):
		case x.Kind == event.SetAltered && x.Set.Has(old):
			return fmt.Sprintf("set %v names the isolated master at %s, before it followed anybody", x.Set, harness.Instant(x.At))
		case x.Kind == event.Elected && x.Broker == old:
			return fmt.Sprintf("the isolated master is elected in epoch %d at %s, before it followed anybody", x.Epoch, harness.Instant(x.At))
		case x.Kind != event.Following || x.Node != node || x.Epoch < e.Epoch:
		case x.Off > start.Off:
			return fmt.Sprintf("%s follows from %d on at %s, epoch %d began at %d: it keeps what it appended alone",
				node, x.Off, harness.Instant(x.At), e.Epoch, start.Off)
		default:
			return ""
		}
	}
	return node + " never followed the new master"
}
