package disks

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

// sickFor is how long the faults of these drills last.
const sickFor = 30 * time.Second

// healthDrill completes a drill of three replicas whose only stage is fault.
func healthDrill(d harness.Drill, fault func(r *harness.Run)) *harness.Drill {
	pin := d.Pin
	d.Pin = func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 3)
		s.SegmentBytes, s.Rate, s.BodyBytes, s.NotCatchup = 64<<10, 50, 512, 15*time.Second
		if pin != nil {
			pin(rnd, s)
		}
	}
	d.Broker = steps.SmallTail
	d.Begin = func(r *harness.Run) {
		steps.AddLateReader(r)
		r.Stage(d.Name, func(*sim.Fault) {
			r.Note("sick")
			fault(r)
		})
	}
	d.Faults = func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage(d.Name, c.Between(8*time.Second, 10*time.Second), sickFor, 0)}
	}
	d.Chaos, d.Least = int64(55*time.Second), checker.Activity{Before: 20, After: 20}
	d.Assertions = append(d.Assertions, harness.Assertion{Name: harness.NoLoss, Text: "no acknowledged message is lost, under any policy", Check: func(r *harness.Run) string {
		if lost := r.Judge.Ledger.Counts.Lost; lost > 0 {
			return fmt.Sprintf("%d lost", lost)
		}
		return ""
	}})
	return &d
}

var successorWrites = harness.Assertion{Name: "a successor takes writes", Text: "another broker is writable within 15 s of the fault", Check: func(r *harness.Run) string {
	e, ok := r.Judge.First(event.Writable, func(e event.Event) bool { return e.At > r.Stamp("sick") && e.Broker != r.Victim })
	if !ok || e.At > r.Stamp("sick")+r.Within(15*time.Second) {
		return "no other broker became writable in time"
	}
	return ""
}}

var victimRejoins = harness.Assertion{Name: "rejoins the set", Text: "the broker is back in the set once it has room", Check: func(r *harness.Run) string {
	if r.Judge.Count(event.SetAltered, func(e event.Event) bool { return e.At >= r.Stamp("sick")+int64(sickFor) && e.Set.Has(r.Victim) }) == 0 {
		return "no later set names it"
	}
	return ""
}}

func electionsAfterFault(want int) harness.Assertion {
	return harness.Assertion{Name: "mastership does not circle", Text: fmt.Sprintf("the number of elections after the fault is %d", want), Check: func(r *harness.Run) string {
		first, ok := steps.ElectionAfter(r, r.Stamp("sick"))
		got := 0
		if last, _ := r.Truth.Newest(harness.GroupName(0)); ok {
			got = int(last-first.Epoch) + 1
		}
		if got != want {
			return fmt.Sprintf("%d elections", got)
		}
		return ""
	}}
}
