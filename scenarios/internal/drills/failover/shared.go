package failover

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

// loseMasterInFlight is the plan of A3 and A4.
func loseMasterInFlight(c *harness.Cast) []*sim.Fault {
	return []*sim.Fault{steps.MasterInFlight(c.Rnd, c.Between(2*time.Second, 8*time.Second), c.Outage(30*time.Second, 45*time.Second))}
}

// recovery are the clauses every lost master shares.
var recovery = []harness.Assertion{
	{Name: "old master returns fenced and follows", Text: "its first role after the restart is slave, unless it is elected anew", Check: returnsAsFollower},
	{Name: "old master re-enters", Text: "it cuts what it alone has, catches up and is named by a set again", Check: returnsToTheSet},
	{Name: "in-flight sends are sorted", Text: "what was in flight at the crash is refused and nowhere, acknowledged and stored, or unknown", Check: inFlightSorted},
	{Name: "not before the heartbeat time-out", Text: "no election before the last heartbeat is older than the time-out, unless the process exited under all-in-sync", Check: func(r *harness.Run) string {
		e, ok := steps.ElectedAfterFault(r)
		if !ok {
			return "nobody was elected after the fault"
		}
		if exitedVisibly(r) {
			return harness.Moot
		}
		if _, back := r.Judge.First(event.Started, func(s event.Event) bool {
			return s.Node == steps.FirstDown(r) && s.At > r.Judge.FirstFault && s.At < e.At
		}); back {
			return harness.Moot // its new life says itself that the old one is over
		}
		if least := r.Setup.Silence(); e.At-r.Judge.FirstFault < int64(least-1500*time.Millisecond) {
			return fmt.Sprintf("elected %.1fs after the fault, the time-out is %v", float64(e.At-r.Judge.FirstFault)/1e9, least)
		}
		return ""
	}},
	{Name: "set of the new epoch is its master", Text: "the first committed set of the new epoch is {new}", Check: func(r *harness.Run) string {
		e, ok := steps.ElectedAfterFault(r)
		if ok && len(e.Set) != 1 {
			return fmt.Sprintf("elected with set %v", e.Set)
		}
		return ""
	}},
	{Name: "elected when due", Text: "the election follows a process exit under all-in-sync at once, and otherwise the time-out or the old lease", Check: func(r *harness.Run) string {
		return stageWithin(r, checker.Elect, 2*time.Second)
	}},
	{Name: "role and route in their windows", Text: "the new master applies its role and the route names it within seconds: by T+18 and T+20 under the chapter's figures", Check: func(r *harness.Run) string {
		if late := stageWithin(r, checker.ApplyRole, 3*time.Second); late != "" {
			return late
		}
		return stageWithin(r, checker.Route, 5*time.Second)
	}},
	{Name: "clients succeed again", Text: "sends are acknowledged in the new epoch", Check: func(r *harness.Run) string {
		e, ok := steps.ElectedAfterFault(r)
		if ok && !steps.AcknowledgedIn(r, e.Epoch) {
			return fmt.Sprintf("no send was acknowledged in epoch %d", e.Epoch)
		}
		return ""
	}},
}

// exitedVisibly reports whether the first fault calls for an early election.
func exitedVisibly(r *harness.Run) bool {
	return r.Setup.ElectsEarly() && len(r.Judge.Struck) > 0 && r.Judge.Struck[0].Fault.Kind == sim.CrashExit
}

// stageWithin says which stage of group a's recovery came later than allowed after
// the instant at which an election is due: the time-out of the heartbeat, or the end
// of the old lease, or the fault itself where the election is early.
func stageWithin(r *harness.Run, stage checker.Stage, allowed time.Duration) string {
	rec := r.Judge.Recoveries[harness.GroupName(0)]
	if rec == nil {
		return "no fault"
	}
	if r.Setup.Replicas == 1 { // it waits for itself
		return harness.Moot
	}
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

// returnsToTheSet looks for a set that names the old master after its restart, or for
// its own election, and where it began to follow before that.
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
		if op.Kind != checker.Send || op.Invoke > r.Judge.FirstFault || op.Status != checker.Unknown && op.Return <= r.Judge.FirstFault {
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

// returnsAsFollower checks the next life of the node that was lost: it is fenced until it
// has learned a role, leads only what it was elected for since it is back, and follows
// whoever else leads.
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
	if role.Text != "slave" {
		if _, ok := r.Judge.First(event.Elected, func(e event.Event) bool {
			return steps.GroupIs(e, harness.GroupIndex(harness.GroupOf(node))) && e.Epoch == role.Epoch && e.Broker == r.IDOf(node) && e.At > started.At
		}); !ok {
			return fmt.Sprintf("%s came back as %s of epoch %d, for which it was not elected since", node, role.Text, role.Epoch)
		}
		return ""
	}
	if _, ok := r.Judge.First(event.Following, mine); !ok {
		return fmt.Sprintf("%s is a slave of epoch %d and follows nobody", node, role.Epoch)
	}
	return ""
}

// longerLogCut follows the isolated master until it is a member again.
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
			return fmt.Sprintf("%s follows from %d on at %s, epoch %d began at %d: it keeps what it appended alone", node, x.Off, harness.Instant(x.At), e.Epoch, start.Off)
		default:
			return ""
		}
	}
	return node + " never followed the new master"
}

// absentHolder is a drill in which a fault takes away the only slave that holds the newest
// acknowledged messages, just before the master dies.
func absentHolder(id, name string, fault sim.FaultKind, story string) *harness.Drill {
	return &harness.Drill{
		ID: id, Name: name, Story: story,
		Economy: harness.Frugal,
		Pin: func(rnd *prng.Source, s *harness.Setup) {
			steps.Trio(rnd, s, 3)
			s.All, s.Count, s.Min, s.Unclean = false, 2, harness.Pick(rnd, 1, 2), false
			s.NotCatchup = 15 * time.Second
		},
		Begin: func(r *harness.Run) {
			r.Stage(name, func(f *sim.Fault) {
				master, laggard, holder := r.One("@master/a"), r.One("@slave/a/0"), r.Aim(r.One("@slave/a/1"))
				r.Sever(sim.Cut, 5*time.Second, []string{laggard}, []string{master})
				r.After(time.Second, func() { r.Strike(fault, time.Duration(f.For), holder) })
				r.After(2*time.Second, func() {
					r.Mark("only the laggard is left")
					r.Strike(sim.CrashExit, time.Duration(f.For)+5*time.Second, master)
				})
			})
		},
		Faults: func(c *harness.Cast) []*sim.Fault {
			return []*sim.Fault{harness.Stage(name, c.Between(2*time.Second, 5*time.Second), c.Drawn(28*time.Second, 32*time.Second), 0)}
		},
		Chaos: int64(50 * time.Second),
		Least: checker.Activity{Before: 20, After: 20, Marks: []string{"only the laggard is left"}},
		Assertions: []harness.Assertion{
			{Name: "waits for the holder", Text: "the controllers say that they wait for the slave that holds the messages", Check: func(r *harness.Run) string {
				named := func(e event.Event) bool { return e.Set.Has(r.Victim) }
				if r.Judge.Count(event.ElectionFailed, named) == 0 {
					return fmt.Sprintf("no election waited for broker %d", r.Victim)
				}
				return ""
			}},
			steps.NoLoss,
		},
	}
}
